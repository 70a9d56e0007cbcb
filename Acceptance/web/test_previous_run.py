"""A schedule judges its last run by what it has left."""

import os
import signal

from configured import ConfiguredTest, daily
from peers import Host
from served import eventually

NOTE = "echo $host >> ~/runbooks/acted"
HEALTHY = "check `test -e ~/healthy`"


class PreviousRun(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.nights = 0
        self.hosts = [Host(self.place, name) for name in ("a", "b")]
        self.list_hosts(*(host.port for host in self.hosts))

    def list_hosts(self, *ports):
        rows = "".join(f"{name},127.0.0.1,{port}\n" for name, port in zip("ab", ports, strict=True))
        (self.place.runbooks / "h.csv").write_text("name,address,port\n" + rows)

    def write(self, steps):
        self.place.write("work", 'inventory "h.csv" hosts db where name != ""\n' + steps)

    def night(self, is_at_work=False, more=""):
        """Brings about the next due time. Returns its run or its refusal, once that is at rest."""
        self.nights += 1
        login = "[serve]\nidentity = key\nknown-hosts = known\n"
        self.configure(rest=login + daily("job", "work", "prod", 50 - 5 * self.nights, more))
        known = {run["run"] for run in self.place.runs() + self.not_started()}
        self.serve()
        self.after_downtime(hours=1, schedules=self.nights)
        self.serve()

        def settled():
            runs = self.place.runs() + self.not_started()
            new = [run for run in runs if run["run"] not in known]
            return [run for run in new if (run["state"] == "running") == is_at_work]

        (run,) = eventually(settled)
        self.kill_server()
        return run

    def test_a_broken_rollout_holds_it_until_somebody_decides(self):
        self.write(f"rolling db by 1 {{ step up on db {{ run `{NOTE}` {HEALTHY} rollback `:` }} }}")
        failed = self.night()["run"]
        for _ in range(2):
            self.assertIn(f"{failed} has left a rollout half done", self.night()["reason"])
        self.assertEqual(self.acted(), ["a"])
        (self.place.directory / "healthy").touch()
        self.place.reprise("rollback", failed)
        self.assertEqual(self.night()["state"], "succeeded")

        first, second = reversed(self.not_started())
        told = [message["run"] for message in self.chat.messages]
        self.assertIn(first["run"], told)
        self.assertEqual(second["run"] in told, first["started"][:10] != second["started"][:10])

    def test_so_does_a_temporary_change_and_a_start_by_hand_is_refused(self):
        self.write(
            f"""step drain on db {{ run `{NOTE}` rollback at end `:` }}
            step work on db {{ {HEALTHY} }}"""
        )
        failed = self.night()["run"]
        self.assertRegex(self.night()["reason"], f"{failed} has left drain.* in place")
        said = self.run_in("prod", "work", "--identity=key", "--known-hosts=known", status=76)
        self.assertIn(f"run {failed} of work@prod has left drain", said)

    def test_passing_a_temporary_change_does_not_pass_a_broken_rollout(self):
        self.write(
            f"""rolling db by 1 {{
              step drain on db {{ run `:` rollback at end `:` }}
              step up on db {{ run `{NOTE}` {HEALTHY} rollback `:` }}
            }}"""
        )
        failed = self.night()["run"]
        refusal = self.night(more="override = temporary-change")
        self.assertIn(f"{failed} has left a rollout half done", refusal["reason"])
        self.assertEqual(self.acted(), ["a"])

    def test_so_does_a_canary_that_somebody_else_broke_until_a_run_succeeds(self):
        step = f"{{ unless `test -e ~/$host.v2` run `touch ~/$host.v2` {HEALTHY} rollback `:` }}"
        self.write(
            f'step canary on db where name == "a" {step} step rest on db where name == "b" {step}'
        )
        login = ("--identity=key", "--known-hosts=known")
        self.run_in("prod", "work", *login, status=1)
        self.assertIn("half done at canary", self.night()["reason"])
        (self.place.directory / "healthy").touch()
        self.run_in("prod", "work", *login)
        self.assertEqual(self.night()["state"], "succeeded")

    def test_so_does_an_upgrade_that_cannot_be_undone_until_a_like_run_succeeds(self):
        login = ("--identity=key", "--known-hosts=known")
        healthy = self.place.directory / "healthy"
        for number, (policy, rest) in enumerate(
            (("", "; test -e ~/healthy`"), ("on failure rollback", f"` {HEALTHY}"))
        ):
            healthy.unlink(missing_ok=True)
            mark = f"~/$host.v{number}"
            self.write(
                f"""{policy} step look on db {{ check `true` }} rolling db by 1 {{ step up on db {{
                  unless `test -e {mark}` run `touch {mark}{rest} no rollback "an upgrade" }} }}"""
            )
            failed = self.night()["run"]
            for words in (["--only=look"], ["--limit=b"], []):
                self.assertIn(failed, self.place.reprise("schedules"), words)
                if words != ["--only=look"]:
                    healthy.touch()
                said = self.place.reprise(
                    "run", "work", "--environment=prod", *login, *words, warnings=True
                )
                self.assertIn(f"Run {failed} has left a rollout half done", said)
            self.assertNotIn("held", self.place.reprise("schedules"))

    def test_limits_are_compared_by_their_hosts(self):
        self.write(f"rolling db by 1 {{ step up on db {{ run `{NOTE}` {HEALTHY} rollback `:` }} }}")
        self.run_in("prod", "work", "--identity=key", "--known-hosts=known", "--limit=a", status=1)
        self.configure(rest=daily("job", "work", more="limit = a,b"))
        self.assertIn("held by run", self.place.reprise("schedules"))

    def test_a_dump_that_an_outage_has_stopped_is_closed(self):
        self.write(f'rolling db by 1 {{ step dump on db {{ run `{NOTE}` no rollback "a dump" }} }}')
        self.list_hosts(self.hosts[0].port, 1)
        self.assertEqual((self.night()["state"], self.acted()), ("stopped", ["a"]))
        self.list_hosts(*(host.port for host in self.hosts))
        self.assertEqual(self.night()["state"], "succeeded")

    def test_a_failed_job_is_tried_at_its_next_time(self):
        self.write(
            f"""rolling db by 1 {{
              step dump on db {{ run `{NOTE}; test $host = a` no rollback "harmless" }}
            }}"""
        )
        self.assertEqual([self.night()["state"] for _ in range(2)], ["failed"] * 2)

    def test_a_stopped_run_that_has_changed_nothing_is_closed(self):
        self.write("step look on db { check `true` }")
        self.list_hosts(self.hosts[0].port, 1)
        self.assertEqual(self.night()["state"], "stopped")
        self.list_hosts(*(host.port for host in self.hosts))
        self.night()
        self.assertEqual([run["state"] for run in self.place.runs()], ["succeeded", "closed"])

    def test_so_is_one_that_was_killed_during_a_check_but_none_that_a_person_stopped(self):
        self.write("step look on db { check `test -e go` within 5m every 200ms }")
        for end in ("kill", "stop"):
            self.night(is_at_work=True)
            run = self.place.runs()[0]
            if end == "kill":
                os.kill(run["process"], signal.SIGKILL)
            else:
                self.place.reprise("stop", run["run"])
            eventually(lambda: self.place.runs()[0]["state"] != "running")
        self.assertIn("still open", self.night()["reason"])
        self.assertEqual([run["state"] for run in self.place.runs()], ["stopped", "closed"])

    def test_a_run_that_a_shutdown_interrupted_continues(self):
        wait = "until test -e ~/go; do sleep 0.1; done"
        self.write(f'step act on db where name == "a" {{ run `{NOTE}; {wait}` rollback `:` }}')
        go = self.place.directory / "go"
        for number, end in enumerate((signal.SIGTERM, signal.SIGKILL), 1):
            go.unlink(missing_ok=True)
            run = self.night(is_at_work=True)
            eventually(lambda number=number: len(self.acted()) == number)
            os.kill(run["process"], end)
            eventually(lambda: self.place.runs()[0]["state"] != "running")
            go.touch()
            self.serve()
            self.ada.wait(run, "succeeded")
            self.kill_server()
        self.assertEqual((self.acted(), self.not_started()), (["a", "a"], []))

    def test_the_api_has_the_output_of_an_action_that_was_rolled_back(self):
        self.place.write(
            "work",
            "on failure rollback step s { run `echo did; echo why >&2; false` rollback anytime `echo undid` }",
        )
        self.serve()
        run = self.ada.wait(self.start("work"), "rolledBack")["run"]
        address = f"/api/v1/runs/{run}/output?task=s&attempt=all"
        self.assertEqual(self.ada.send("GET", address).text, "did\nwhy\nundid\n")
        self.assertEqual(self.ada.send("GET", address + "&stream=error").text, "why\n")
