"""Each decision is recorded with its person, and applies only to the state that they saw."""

from concurrent.futures import ThreadPoolExecutor

from served import REPRISE, ServedTest, eventually, free_port

# The action ends with its directory, should the test fail.
SLOW = """step slow {
  run `echo x >>began; while test -e slow.runbook && ! test -e end; do sleep 0.1; done`
  rollback `true`
}"""


class Decisions(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.write("slow", SLOW)
        self.place.serve()
        self.ada = self.place.invite("ada")

    def slow(self):
        run = self.ada.start("slow")
        eventually((self.place.runbooks / "began").exists)
        return self.ada.api(f"/runs/{run['run']}")

    def decisions(self, run):
        found = self.ada.api(f"/runs/{run['run']}/report")["decisions"]
        return [(one["decision"], one["by"].split("@")[0]) for one in found]

    def test_a_stopped_run_reattaches_to_its_action(self):
        running = self.slow()
        self.assertEqual([one["decision"] for one in running["decisions"]], ["stop", "cancel"])
        self.assertEqual(self.ada.decide(running, "close", 409)["error"], "notAvailable")
        self.ada.decide(running, "stop")
        self.ada.decide(self.ada.wait(running, "stopped"), "resume")
        # That was another process's run.
        self.assertEqual(self.ada.decide(running, "cancel", 409)["error"], "stale")
        (self.place.runbooks / "end").touch()
        self.ada.wait(running, "succeeded")
        self.assertEqual((self.place.runbooks / "began").read_text(), "x\n")
        self.assertEqual(self.decisions(running), [("stopped", "ada")])

    def test_cancel_and_close(self):
        run = self.slow()
        self.ada.decide(run, "cancel")
        self.ada.decide(self.ada.wait(run, "cancelled"), "close")
        self.ada.wait(run, "closed")
        self.assertEqual(self.decisions(run), [("cancelled", "ada"), ("closed", "ada")])

    def test_the_command_line_stops_a_run_and_the_api_cancels_it(self):
        process = self.place.spawn(REPRISE, "run", "slow")
        eventually((self.place.runbooks / "began").exists)
        self.assertIn("To resume:", self.place.reprise("stop", "slow"))
        self.assertEqual(process.wait(60), 75)
        self.assertIn("stop requested, by ", self.place.reprise("history", "slow"))
        self.assertIn("No process is running", self.place.reprise("stop", "slow"))
        run = self.ada.wait(self.place.runs()[0], "stopped")
        self.ada.decide(run, "cancel")
        self.ada.wait(run, "cancelled")

    def test_only_one_of_two_conflicting_decisions_applies(self):
        self.place.write("fails", "step a { run `false` rollback `true` }")
        run = self.ada.wait(self.ada.start("fails"), "failed")
        body = f'{{"seen": "{run["revision"]}"}}'

        def decide(name):
            return self.ada.send("POST", f"/api/v1/runs/{run['run']}/{name}", body).status

        with ThreadPoolExecutor() as pool:
            self.assertEqual(sorted(pool.map(decide, ["resume", "rollback"])), [200, 409])
        events = self.ada.items(f"/runs/{run['run']}/events")
        self.assertEqual(sum(event["event"] == "ownerTook" for event in events), 2)

    def test_a_yes_resumes_a_stopped_run(self):
        self.place.write("asks", 'step a { confirm "A?" }\nstep b { confirm "B?" by "dba" }')
        self.place.reprise("run", "asks", status=75)
        run = self.ada.wait(self.place.runs()[0], "stopped")
        self.ada.decide(run, "answer", task="a", answer="yes", resume=True)
        run = self.ada.wait(run, lambda now: now.get("isWaiting") and now["questions"])
        self.assertEqual([(q["task"], q["mayAnswer"]) for q in run["questions"]], [("b", False)])
        refused = self.ada.decide(run, "answer", 403, task="b", answer="yes")
        self.assertEqual(refused["error"], "notApprover")

    def test_rerun_starts_a_task_in_doubt_once_more(self):
        action = "echo x >>began; test -e again || { touch again; kill -KILL $PPID; }"
        self.place.write("lost", f"step a {{ run `{action}` rollback `true` }}")
        run = self.ada.wait(self.ada.start("lost"), "stopped")
        self.assertEqual(self.ada.decide(run, "rerun", 409, task="b")["error"], "notAvailable")
        self.ada.decide(run, "rerun", task="a")
        self.ada.wait(run, "succeeded")
        self.assertEqual((self.place.runbooks / "began").read_text(), "x\nx\n")

    def test_a_stuck_rollback_can_be_skipped(self):
        self.place.write("stuck", "step a { run `true` rollback `false` }")
        run = self.ada.wait(self.ada.start("stuck"), "succeeded")
        self.ada.decide(run, "rollback")
        self.ada.decide(self.ada.wait(run, "rollbackFailed"), "skip-rollback", task="a")
        self.ada.wait(run, "rolledBack")
        self.assertEqual(self.decisions(run), [("rolledBack", "ada"), ("rollbackSkipped", "ada")])
        self.assertIn("not undone: a<", self.ada.send("GET", f"/run/{run['run']}").text)
        self.assertIn("partly rolled back", self.ada.send("GET", "/").text)
        self.assertIn("partly rolled back", self.place.reprise("runs"))
        for command in ("show", "history"):
            title = self.place.reprise(command, "stuck").splitlines()[0]
            self.assertIn("partly rolled back", title)
        self.assertIn("not undone: skipped by ada", self.place.reprise("show", "stuck"))
        self.assertTrue(self.place.runs()[0]["isPartlyRolledBack"])
        self.assertTrue(self.ada.api(f"/runs/{run['run']}")["isPartlyRolledBack"])

    def test_only_an_explicit_resume_ignores_drift(self):
        self.place.write(
            "drifts",
            """step a { run `touch made` check `test -e made` lasting rollback `true` }
            step b { require `test -e ready` }""",
        )
        run = self.ada.wait(self.ada.start("drifts"), "failed")
        (self.place.runbooks / "made").rename(self.place.runbooks / "ready")
        self.ada.decide(run, "resume")
        run = self.ada.wait(run, "stopped")
        offered = {"decision": "resume", "override": ["lasting-check"]}
        self.assertIn(offered, run["decisions"])
        self.ada.decide(run, "resume", 400, ignoreDrift=True)
        self.ada.decide(run, "resume", override=["lasting-check"])
        self.ada.wait(run, "succeeded")
        self.assertIn(("overridden", "ada"), self.decisions(run))

    def test_only_a_forced_rollback_passes_a_point_of_no_return(self):
        self.place.write(
            "crosses",
            """step a { run `touch before` rollback `rm before` }
            step b { run `true` point of no return "a test" }
            step c { run `touch after` rollback `rm after` }""",
        )
        run = self.ada.wait(self.ada.start("crosses"), "succeeded")
        self.ada.decide(run, "rollback")
        run = self.ada.wait(run, "failed")
        before, after = self.place.runbooks / "before", self.place.runbooks / "after"
        self.assertEqual((before.exists(), after.exists()), (True, False))
        self.ada.decide(run, "rollback", pastPointOfNoReturn=True)
        self.ada.wait(run, "rolledBack")
        self.assertFalse(before.exists())
        self.assertIn(("noReturnOverridden", "ada"), self.decisions(run))

    def test_a_limit_stays_until_a_resume_on_all_hosts(self):
        closed = f"ansible_host=127.0.0.1 ansible_port={free_port()}"
        (self.place.runbooks / "hosts.ini").write_text(f"a {closed}\nb {closed}\n")
        self.place.write(
            "two", 'inventory "hosts.ini"\nhosts db where name != ""\nstep s on db { check `true` }'
        )
        self.place.reprise("run", "two", "--reconnect-for=1s", status=69)
        self.place.reprise("resume", "two", "--reconnect-for=1s", "--limit=a", status=69)
        run = self.ada.wait(self.place.runs()[0], "stopped")
        for fields in ({}, {"allHosts": True}):
            self.assertIn({"decision": "resume", "allHosts": True}, run["decisions"])
            self.ada.decide(run, "resume", **fields)
            self.ada.decide(self.ada.wait(run, lambda now: now["state"] == "running"), "stop")
            run = self.ada.wait(run, "stopped")
        events = self.ada.items(f"/runs/{run['run']}/events")
        limits = [event.get("only") for event in events if event["event"] == "ownerTook"]
        self.assertEqual(limits, [None, ["a"], ["a"], None])

    def test_archiving_disturbs_neither_a_run_nor_the_server(self):
        self.place.write("loud", "step a { run `seq 100000` rollback `true` }")
        for _ in range(2):
            self.place.reprise("run", "loud")
        archive = ("archive", "--older-than=0", "--to=old")
        run = self.slow()
        self.ada.decide(run, "stop")
        self.ada.decide(self.ada.wait(run, "stopped"), "resume")
        self.assertIn("will reuse the space", self.place.reprise(*archive))
        self.ada.decide(self.ada.api(f"/runs/{run['run']}"), "cancel")
        self.ada.wait(run, "cancelled")
        self.place.server.kill()
        self.place.server.wait()
        eventually(lambda: "The state now takes" in self.place.reprise(*archive))
