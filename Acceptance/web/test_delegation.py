"""Groups as approvers, guests with a scope, and secrets that are typed into a form."""

import hashlib

from configured import ACT, ASK, ConfiguredTest


class Delegation(ConfiguredTest):
    def test_a_group_is_a_named_approver(self):
        place = self.place
        place.write("drop", 'step go { confirm "Drop?" by "lead", "group dba" }\n' + ACT)
        self.serve("--user-header=127.0.0.1=X-User", "--groups-header=X-Groups")
        place.reprise("invite", "--group", "staff", "--role=approve,operate")
        run = self.asked(self.start("drop"))

        def member(name, groups):
            return place.client(headers={"X-User": name, "X-Groups": groups})

        def answer(guest):
            page = f"/run/{run['run']}"
            fields = {"task": "go", "answer": "yes", "seen": run["revision"]}
            return guest.submit(page + "/answer", page, **fields).headers["Location"]

        member("group dba", "staff").api("/runs", status=401)
        for guest in (member("dba", "staff"), member("eve", "staff, lead")):
            self.assertIn("note=others", answer(guest))
        carol = member("carol", "staff, dba")
        self.assertTrue(carol.api(f"/runs/{run['run']}")["questions"][0]["mayAnswer"])
        self.assertNotIn("note", answer(carol))
        self.ada.wait(run, "succeeded")
        self.assertEqual(self.acted(), ["ada prod"])
        self.assertRegex(place.reprise("history"), r"(?m)confirmed, by carol$")

    def test_a_guest_with_one_environment_or_their_own_runs(self):
        place = self.place
        place.write("work", ASK)
        self.serve()
        eve, own = place.invite("eve", "--environment=staging"), place.invite("own", "--own-runs")
        self.start("work", "prod", 409, by=eve)
        runs = [
            self.start("work", "staging"),
            self.start("work", "staging", by=eve),
            self.start("work", by=own),
        ]
        for guest, seen in ((eve, runs[:2]), (own, runs[2:])):
            self.assertEqual({r["run"] for r in guest.items("/runs")}, {r["run"] for r in seen})
            guest.wait(
                guest.decide(self.asked(seen[0]), "answer", task="go", answer="yes"), "succeeded"
            )
        self.assertEqual(self.acted(), ["ada staging", "own prod"])
        self.assertEqual(
            own.send("GET", f"/start/work?environment=staging&from={runs[0]['run']}").status, 404
        )
        for path in ("/", "/metrics", "/start/work", "/api/v1/runbooks"):
            self.assertNotRegex(eve.send("GET", path).text, r"\bprod\b")
        self.assertEqual(len(place.invite("own", "--role=view").items("/runs")), 1)
        self.assertEqual(len(place.invite("own", "--all-runs").items("/runs")), 3)

    def test_a_typed_secret_reaches_its_step_and_no_file(self):
        place, secret = self.place, "tr0ub4dor-typed"
        place.write(
            "work",
            """secret word from prompt
            step other { run `env > inherited` no rollback "a test" }
            step gate { check `test -e open` }
            step use { run `echo "$word"; printf %s "$word" | sha256sum > acted` no rollback "a test" }""",
        )
        self.serve("--access-log=access.log")
        form, field = "/start/work?environment=prod", {"secret-word": secret}
        preview = self.ada.submit(form, do="plan", **field).text
        self.assertIn('type="password" name="secret-word"', preview)
        self.assertNotIn(secret, preview)
        self.assertIn("was not entered", self.ada.submit(form, do="run").text)
        page = self.ada.submit(form, do="run", **field).headers["Location"]
        run = self.ada.wait({"run": page.split("/")[-1]}, "failed")
        (place.runbooks / "open").touch()
        self.assertIn('name="secret-word"', self.ada.send("GET", page).text)
        self.ada.submit(page + "/resume", seen=run["revision"], **field)
        self.ada.wait(run, "succeeded")
        self.assertEqual(self.acted(), [hashlib.sha256(secret.encode()).hexdigest() + "  -"])
        files = [file for file in place.directory.rglob("*") if file.is_file()]
        self.assertEqual([file for file in files if secret.encode() in file.read_bytes()], [])
