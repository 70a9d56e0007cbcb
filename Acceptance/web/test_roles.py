"""Roles, fixed and reserved inputs, groups, and what a site offers."""

import re

from served import ServedTest

DEPLOY = """
input env = "staging" in ["staging", "qa", "live"]
input size = 2 from 1 to 9
input hook = "" restricted
input debug = "" reserved
step mark { run `echo "$env $size $hook $debug"` point of no return "a test" }
step go { confirm "Go?" }
step fail { check `false` }
"""


class Roles(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.write("deploy", DEPLOY)

    def refused(self, client, status, **inputs):
        return client.api("/runs", {"runbook": "deploy", "inputs": inputs}, status)["error"]

    def test_inputs_are_constrained_reserved_and_fixed(self):
        place = self.place
        place.serve()
        ada, bob = place.invite("ada"), place.invite("bob", "--role=start,force", "--input=env=qa")
        self.assertEqual(self.refused(ada, 409, env="other"), "invalidInput")
        self.assertEqual(self.refused(ada, 409, size=10), "invalidInput")
        self.assertEqual(self.refused(ada, 403, debug="x"), "forbidden")
        for inputs in ({"hook": "x"}, {"env": "live"}, {"env": "staging"}):
            self.assertEqual(self.refused(bob, 403, **inputs), "forbidden")
        self.assertEqual(place.runs(), [])

        form = bob.send("GET", "/start/deploy").text
        self.assertEqual(re.findall(r'<option value="(\w*)"[^>]*>\w', form), ["qa"])
        self.assertEqual(re.findall(r'name="input-(\w+)"', form), ["env", "size"])
        self.assertIn('min="1" max="9"', form)
        again = bob.submit("/start/deploy", do="run", **{"input-size": "77"})
        self.assertRegex(again.text, r'(?s)at most 9.*value="77"')

        own, other = bob.start("deploy"), ada.start("deploy", hook="x")
        self.assertEqual(
            [run["run"] for run in ada.api("/runs?input=env=qa")["items"]], [own["run"]]
        )
        self.assertEqual(bob.api(f"/runs/{other['run']}")["decisions"], [])
        bob.decide(other, "stop", 403)
        bob.decide(bob.wait(own, lambda now: now["questions"]), "stop")

        bob.api("/plans", {"runbook": "deploy", "inputs": {"size": 3}})
        record = (place.directory / "state/previews.log").read_text()
        self.assertIn("bob previewed deploy --input=env=qa --input=size=3", record.replace("'", ""))

    def test_a_list_of_choices_has_boxes(self):
        body = 'input zones = ["b"] in ["a", "b", "c"]\nstep s { check `echo "$zones"` }'
        self.place.write("zoned", body)
        self.place.serve()
        ada = self.place.invite("ada")

        def ticked(page):
            return re.findall(r'value="(\w)" checked', page.text)

        self.assertEqual(ticked(ada.send("GET", "/start/zoned")), ["b"])
        boxes = {"input-zones.boxes": "", "input-zones.0": "a", "input-zones.2": "c"}
        self.assertEqual(ticked(ada.submit("/start/zoned", do="plan", **boxes)), ["a", "c"])
        run = ada.submit("/start/zoned", do="run", **boxes).headers["Location"].split("/")[-1]
        self.assertEqual(ticked(ada.send("GET", f"/start/zoned?from={run}")), ["a", "c"])

    def test_people_see_only_their_own_buttons(self):
        place = self.place
        place.serve()
        people = {
            role: place.invite(role, f"--role={role}")
            for role in ("start", "approve", "operate", "force")
        }
        run = people["start"].wait(people["start"].start("deploy"), lambda now: now["questions"])

        def buttons(role):
            page = people[role].send("GET", f"/run/{run['run']}").text
            return set(re.findall(r">(Approve|Stop|Retry|Force a full rollback|Run again)\b", page))

        self.assertEqual(
            [buttons(role) for role in people], [set(), {"Approve"}, {"Stop"}, {"Stop"}]
        )
        people["approve"].decide(run, "answer", 403, task="go", answer="yes", resume=True)
        people["approve"].decide(run, "answer", task="go", answer="yes")
        run = people["operate"].wait(run, "failed")
        expected = [{"Run again"}, set(), {"Retry"}, {"Retry", "Force a full rollback"}]
        self.assertEqual([buttons(role) for role in people], expected)
        for fields in ({"pastPointOfNoReturn": True}, {"without": ["a"]}):
            people["operate"].decide(run, "rollback", 403, **fields)
        people["operate"].decide(run, "resume", 403, override=["lasting-check"])
        people["force"].decide(run, "rollback", pastPointOfNoReturn=True)
        for path in ("/", f"/run/{run['run']}", f"/run/{run['run']}/history"):
            self.assertNotRegex(people["start"].send("GET", path).text, r"(start|force)@")

    def test_groups_from_a_proxy(self):
        place = self.place
        place.reprise("invite", "--group", "dev", "--role=start:deploy", "--input=env=staging")
        place.reprise("invite", "--group", "qa", "--role=start:deploy", "--input=env=qa")
        place.reprise("invite", "--group", "ops", status=64)
        listed = place.reprise("invite")
        (place.directory / "conf").write_text(
            "[serve]\nuser-header = 127.0.0.1=X-User\ngroups-header = X-Groups\nno-link\n"
            "sign-out-url = /bye\noffer = deploy\n[standby]\nat-most = 1\n"
        )
        place.serve("--config=conf")

        def member(groups, name="zoe@example.org", source="127.0.0.1"):
            return place.client(headers={"X-User": name, "X-Groups": groups}, source=source)

        self.assertIn("has no role", member("others").send("GET", "/").text)
        member("dev", source="127.0.0.2").api("/runs", status=401)
        member("", name="group dev").api("/runs", status=401)
        form = member("dev, qa").send("GET", "/start/deploy").text
        self.assertEqual(re.findall(r'<option value="(\w*)"[^>]*>\w', form), ["qa", "staging"])
        self.assertIn('href="/bye"', form)
        self.assertEqual(
            member("dev").submit("/start/deploy", do="run", **{"input-env": "qa"}).status, 409
        )
        self.assertEqual(
            member("dev, qa").submit("/start/deploy", do="run", **{"input-env": "qa"}).status, 303
        )
        self.assertEqual(len(member("qa").api("/runs?person=zoe@example.org")["items"]), 1)
        # Starting a run has invited nobody.
        self.assertEqual(place.reprise("invite"), listed)
        # An invitation that has expired counts as one that was removed.
        place.invite("zoe@example.org", "--expires=1ms")
        before = member("qa").items("/runbooks")
        place.reprise("invite", "zoe@example.org", "--remove")
        self.assertEqual(member("qa").items("/runbooks"), before)

        ada = place.invite("ada")
        self.assertEqual([one["runbook"] for one in ada.items("/runbooks")], ["deploy"])
        ada.api("/runs", {"runbook": "incident"}, 404)

    def test_signing_out(self):
        self.place.serve()
        left = self.place.invite("audit", "--read-only").submit("/sign-out")
        self.assertRegex(left.headers["Set-Cookie"], r"^reprise-\d+=; .*Max-Age=0")

    def test_an_invitation_keeps_its_roles(self):
        place = self.place
        place.reprise("invite", "ada", "--role=approve", "--runbook=deploy", "--input=env=a=b")
        place.reprise("invite", "ada", "--runbook=incident", "--runbook=team/*")
        self.assertIn("ada  approve:incident  approve:team/*  ", place.reprise("invite"))
        place.reprise("invite", "ada", "--role=view", "--role=force:deploy", "--all-runbooks")
        self.assertRegex(place.reprise("invite"), r"ada  view  operate,force:deploy  '?env=a=b")
        for options in (
            ["--runbook=a"],
            ["--role=boss"],
            ["--role="],
            ["--role=view:"],
            ["--input=a"],
        ):
            place.reprise("invite", "ada", *options, status=64)
        place.reprise("invite", "ada", "--read-write", "--all-runbooks", "--any-inputs")
        self.assertEqual(place.reprise("invite"), "ada\n")

    def test_a_bad_configuration_is_refused(self):
        for text in (
            "lisen = :1",
            "listen =",
            "access-log = ~/log",
            'url = "https://a"',
            "[other]",
            "no-link = no",
            "groups-header = G",
        ):
            (self.place.directory / "conf").write_text(text)
            self.place.reprise("serve", "--config=conf", status=64)
