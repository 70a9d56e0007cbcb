"""An approval binds what then runs, and overrides have names."""

import hashlib
import re

from served import ServedTest, eventually


def asking(run):
    return run["questions"] and ("." in run["revision"] or run["state"] == "stopped")


class Proposal(ServedTest):
    def test_an_editor_is_known_if_the_rollback_will_halt(self):
        place = self.place
        place.write(
            "pay",
            """input amount = 5
            on failure rollback
            step cut { run `true` point of no return "it is cut" }
            step put { write "HERE/conf" { content "$amount" } }
            step edit { run `echo more >> HERE/conf; false` no rollback "a test" }
            step go { confirm "Refund?" by another }""".replace("HERE", str(place.runbooks)),
        )
        place.serve()
        ada = place.invite("ada", "--role=start")
        ada.wait(ada.start("pay"), "stopped")
        self.assertIn("during rollback", place.reprise("resume", "pay", status=75))
        self.assertIn(
            "identify yourself",
            place.reprise("resume", "pay", "--adopt", "--yes", "--input=amount=6", status=64),
        )

    def test_a_corrector_is_not_another(self):
        place = self.place
        place.write(
            "pay",
            """input amount: int from 1 to 100000
            step go { confirm "Refund?" by another }
            step send { run `echo "$amount" > paid` point of no return "it is paid" }""",
        )
        place.serve()
        ada, bob, eve = (
            place.invite(name, "--role=start,approve,operate") for name in ("ada", "bob", "eve")
        )
        first = ada.wait(ada.start("pay", amount=5), asking)
        bob.decide(first, "stop")
        bob.wait(first, "stopped")
        self.assertIn(
            "identify yourself",
            place.reprise("resume", "pay", "--adopt", "--yes", "--input=amount=6", status=64),
        )
        path, fields = f"/run/{first['run']}/inputs", {"input-amount": "90000"}
        seen = re.search(r'name="seen" value="([^"]+)"', bob.submit(path, **fields).text)[1]
        self.assertEqual(bob.submit(path, do="resume", way="0", seen=seen, **fields).status, 303)
        run = bob.wait(first, lambda now: asking(now) and now["proposal"]["edits"])
        self.assertEqual(run["proposal"]["inputs"], {"amount": "90000"})
        self.assertEqual(run["proposal"]["authors"], ["ada", "bob"])
        # Pages share a cache, which may be a moment behind the API.
        eventually(lambda: "amount, by bob@" in eve.send("GET", f"/run/{run['run']}").text, 5)
        yes = {"task": "go", "answer": "yes"}
        self.assertEqual(bob.decide(run, "answer", 403, **yes)["error"], "notApprover")
        self.assertEqual(eve.decide(first, "answer", 409, **yes)["error"], "stale")
        self.assertFalse((place.runbooks / "paid").exists())
        eve.wait(eve.decide(run, "answer", **yes), "succeeded")
        self.assertEqual((place.runbooks / "paid").read_text(), "90000\n")

    def test_a_file_that_changes_during_the_wait_is_approved_again(self):
        place = self.place
        source, target = place.runbooks / "app.conf", place.directory / "app.conf"
        source.write_text("previewed\n")
        target.write_text("old\n")
        place.write(
            "push", f'step go {{ confirm "Push?" }} step put {{ upload "app.conf" to "{target}" }}'
        )
        place.serve()
        ada = place.invite("ada")
        digest = ada.api("/plans", {"runbook": "push"})["digest"]
        run = ada.wait(ada.api("/runs", {"runbook": "push", "digest": digest}, 201), asking)
        self.assertEqual(
            run["proposal"]["files"][0]["sha256"], hashlib.sha256(b"previewed\n").hexdigest()
        )
        self.assertIn(
            "+previewed", ada.api(f"/runs/{run['run']}/diff", {})["items"][0]["difference"]
        )
        self.assertIn("+previewed", ada.submit(f"/run/{run['run']}/diff").text)
        source.write_text("pulled later\n")
        ada.decide(run, "answer", task="go", answer="yes")
        run = ada.wait(run, lambda now: asking(now) and now["proposal"]["edits"])
        self.assertEqual(target.read_text(), "old\n")
        ada.wait(ada.decide(run, "answer", task="go", answer="yes"), "succeeded")
        self.assertEqual(target.read_text(), "pulled later\n")

    def test_a_rollback_beneath_later_runs_needs_force(self):
        place = self.place
        current = place.runbooks / "current"
        current.write_text("0\n")
        place.write(
            "release",
            """input version: int lock "release"
            step switch {
              run `cp current "$reprise_run"; echo "$version" > current` rollback `cp "$reprise_run" current`
            }""",
        )
        place.serve()
        ada, lead = (
            place.invite("ada", "--role=start,operate"),
            place.invite("lead", "--role=force"),
        )
        old, new = (
            ada.wait(ada.start("release", version=number), "succeeded") for number in (1, 2)
        )
        path = f"/run/{old['run']}/rollback"
        for guest in (ada, lead):
            self.assertIn(new["run"], guest.decide(old, "rollback", 409)["message"])
            page = guest.send("GET", path).text
            self.assertIn(f"<b>{new['run']}</b>", page)
            self.assertEqual('name="override" value="later-runs"' in page, guest is lead)
        ada.decide(old, "rollback", 403, override=["later-runs"])
        self.assertEqual(ada.submit(path, seen=old["revision"], override="later-runs").status, 403)
        self.assertEqual(current.read_text(), "2\n")
        lead.submit(path, seen=old["revision"], override="later-runs")
        lead.wait(old, "rolledBack")
        self.assertEqual(current.read_text(), "0\n")
