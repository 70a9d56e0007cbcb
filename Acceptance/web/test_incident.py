"""A script takes a run through a question, a failure, a doubt and a rollback, behind nginx."""

from served import ServedTest


class Incident(ServedTest):
    def test_from_start_to_rollback(self):
        self.place.serve_behind_nginx()
        ada, bob = self.place.invite("ada"), self.place.invite("bob")
        plan = ada.api("/plans", {"runbook": "incident"})["items"]
        self.assertEqual((plan[0]["step"], plan[0]["verdict"]), ("prepare", "wouldRun"))

        run = ada.wait(ada.start("incident", ticket="CHG-7 é"), lambda now: now["questions"])
        path = f"/runs/{run['run']}"
        self.assertEqual(run["questions"][0]["text"], "Restart the service for CHG-7 é?")
        bob.decide(run, "answer", task="go", answer="yes", comment="backup is fresh")

        failed = ada.wait(run, "failed")
        self.assertIn("port is in use", ada.send("GET", f"/api/v1{path}/output?task=restart").text)
        ada.decide(failed, "resume")

        run = ada.wait(run, "stopped")
        self.assertEqual([doubt["task"] for doubt in run["doubts"]], ["migrate"])
        self.assertIn({"decision": "accept", "task": "migrate"}, run["decisions"])
        self.assertEqual(bob.decide(failed, "rollback", 409)["error"], "stale")
        bob.decide(run, "accept", task="migrate")

        run = ada.wait(run, "succeeded")
        self.assertEqual((self.place.runbooks / "migrated").read_text(), "once\n")
        verdicts = {task["step"]: task["verdict"] for task in ada.items(f"{path}/rollback")}
        undone = dict.fromkeys(["prepare", "restart", "migrate"], "wouldUndo")
        self.assertEqual(verdicts, {"announce": "cannotUndo", **undone})
        ada.decide(run, "rollback")

        self.assertEqual(ada.wait(run, "rolledBack")["decisions"], [])
        self.assertEqual(
            [file.name for file in self.place.runbooks.iterdir()], ["incident.runbook"]
        )
        decisions = ada.api(f"{path}/report")["decisions"]
        self.assertEqual(
            [(one["decision"], one["by"].split("@")[0]) for one in decisions],
            [("confirmed", "bob"), ("reopened", "ada"), ("accepted", "bob"), ("rolledBack", "ada")],
        )
        for name in ("tasks", "history", "events", "rollback"):
            self.assertEqual(ada.items(f"{path}/{name}", limit=4), ada.items(f"{path}/{name}"))
