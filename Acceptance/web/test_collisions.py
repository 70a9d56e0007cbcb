"""Runs do not collide, even without a lock."""

import re
import shlex
import signal
from unittest import mock

from peers import Host
from served import REPRISE, ServedTest, eventually

WAIT = "for i in $(seq 900); do test -e $dir/finish && break; sleep 0.1; done"


class Collisions(ServedTest):
    def setUp(self):
        super().setUp()
        self.directory = self.place.directory
        self.addCleanup(self.finish)
        (self.place.runbooks / "site.runbook").write_text(
            'inventory "hosts.csv" hosts web where name != ""'
        )
        (self.place.runbooks / "hosts.csv").write_text(
            "name,reprise_connection\na,local\nb,local\n"
        )

    def write(self, name, body):
        self.place.write(name, body.replace("$dir", str(self.directory)))

    def log(self):
        file = self.directory / "log"
        return file.read_text().splitlines() if file.exists() else []

    def finish(self):
        (self.directory / "finish").touch()

    def write_migration(self, on="", before=""):
        action = f"echo start >> $dir/log; {WAIT}; echo end >> $dir/log"
        self.write("work", f'step migrate {on} {{ {before} run `{action}` no rollback "a test" }}')

    def write_rollout(self, name, lock=""):
        self.write(
            name,
            f"""{lock} rolling web by 1 {{
              step drain on web {{
                run `echo drain $host >> $dir/log`
                rollback at end `test ! -e $dir/stuck && echo undrain $host >> $dir/log`
              }}
              step {name} on web {{ run `test ! -e $dir/broken` rollback `true` }}
            }}""",
        )

    def begin(self, *words):
        """Returns the engine of a new run once its action has started."""
        before = len(self.log())
        engine = self.place.spawn(REPRISE, *(words or ("run", "work")))
        eventually(lambda: len(self.log()) > before)
        return engine

    def interrupt(self, *words, by=signal.SIGTERM):
        engine = self.begin(*words)
        engine.send_signal(by)
        engine.wait(60)
        return self.place.runs()[0]["run"]

    def fail_drained(self, lock=""):
        self.write_rollout("work", lock)
        (self.directory / "broken").touch()
        self.place.reprise("run", "work", status=1)
        (self.directory / "broken").unlink()
        self.assertEqual(self.log(), ["drain a"])
        return self.place.runs()[0]["run"]

    def follow_advice(self, refusal):
        self.place.reprise(*shlex.split(re.search(r"`reprise ([^`]+)`", refusal)[1]))

    def test_the_same_command_does_not_start_an_action_beside_itself(self):
        self.write_migration()
        first = self.interrupt()
        self.place.reprise("run", "work", "--yes", status=76)
        refusal = self.place.reprise("run", "work", status=76)
        self.finish()
        self.follow_advice(refusal)
        self.assertEqual(self.log(), ["start", "end"])
        self.assertEqual(
            [(first, "succeeded")], [(r["run"], r["state"]) for r in self.place.runs()]
        )

    def test_an_action_that_has_ended_since_is_no_obstacle(self):
        self.write_migration('on web where name == "a"')
        self.interrupt(by=signal.SIGKILL)
        self.finish()
        eventually(lambda: "error" not in self.place.reprise("run", "work", status=None))
        self.assertEqual(self.log(), ["start", "end"] * 2)

    def test_an_action_that_still_waits_for_its_requirement_counts(self):
        self.write_migration(before=f"require `echo asked >> $dir/log; {WAIT}`")
        self.interrupt(by=signal.SIGKILL)
        self.place.reprise("run", "work", status=76)
        self.assertEqual(self.log(), ["asked"])

    def test_a_live_run_keeps_only_its_own_hosts(self):
        self.write_migration("on web")
        first = self.begin("run", "work", "--limit=a")
        self.place.reprise("run", "work", status=76)
        second = self.begin("run", "work", "--limit=b")
        third = self.begin("run", "work", "--limit=a", "--override=overlap")
        self.assertEqual(self.log(), ["start"] * 3)
        self.finish()
        self.assertEqual([engine.wait(60) for engine in (first, second, third)], [0] * 3)

    def test_of_simultaneous_starts_exactly_one_works(self):
        self.write("look", "step look { check `true` }")
        self.place.reprise("run", "look")
        self.write_migration()
        engines = [self.place.spawn(REPRISE, "run", "work") for _ in range(6)]
        eventually(lambda: len(self.log()) + sum(e.poll() is not None for e in engines) == 6)
        self.finish()
        self.assertEqual(sorted(engine.wait(60) for engine in engines), [0] + [76] * 5)
        self.assertEqual(self.log(), ["start", "end"])

    def test_an_answer_does_not_start_an_action_beside_another_run(self):
        action = f"echo start >> $dir/log; {WAIT}"
        self.write(
            "work",
            f'step go {{ confirm "Go?" }} step act {{ run `{action}` no rollback "a test" }}',
        )
        waiting = self.place.spawn(REPRISE, "run", "work", "--wait-for-answers")
        eventually(lambda: "Go?" in self.place.reprise("show", "work", status=None))
        (first,) = (run["run"] for run in self.place.runs())
        self.place.reprise("run", "work", status=75)
        second = self.place.runs()[0]["run"]
        self.place.reprise("approve", first, "go")
        eventually(self.log)
        self.place.reprise("resume", second, "--approve=go", "--override=later-runs", status=76)
        self.finish()
        self.assertEqual((waiting.wait(60), self.log()), (0, ["start"]))

    def test_a_waiting_engine_looks_again_after_its_answer(self):
        action = f"echo start >> $dir/log; {WAIT}"
        self.write(
            "work",
            f'step go {{ confirm "Go?" }} step act {{ run `{action}` no rollback "a test" }}',
        )
        self.place.reprise("run", "work", status=75)
        older = self.place.runs()[0]["run"]
        waiting = self.place.spawn(REPRISE, "run", "work", "--wait-for-answers")
        eventually(lambda: len(self.place.runs()) == 2)
        newer = self.place.runs()[0]["run"]
        eventually(lambda: "Go?" in self.place.reprise("show", newer, status=None))
        self.begin("resume", older, "--approve=go")
        self.place.reprise("approve", newer, "go")
        self.assertEqual((waiting.wait(60), self.log()), (75, ["start"]))

    def test_a_queued_run_waits_for_the_action(self):
        self.write_migration()
        self.interrupt()
        self.place.reprise("run", "work", "--queue")
        queued = self.place.runs()[0]["run"]
        self.place.reprise("resume", queued, status=76)
        self.place.spawn(REPRISE, "standby")
        self.finish()
        eventually(lambda: self.place.runs()[0]["state"] == "succeeded")
        self.assertEqual(self.log(), ["start", "end"] * 2)

    def test_exec_collides_only_with_the_same_command(self):
        command = f"echo start >> $dir/log; {WAIT}".replace("$dir", str(self.directory))
        self.interrupt("exec", "a", command)
        self.place.reprise("exec", "a", command, status=76)
        self.place.reprise("exec", "a", "true")
        self.begin("exec", "a", command, "--override=overlap")

    def test_a_host_that_cannot_be_asked_holds_the_runbook_until_the_run_is_closed(self):
        host = Host(self.place, "a")
        (self.place.runbooks / "hosts.csv").write_text(
            f"name,address,port\na,127.0.0.1,{host.port}\n"
        )
        login = ("--identity=key", "--known-hosts=known", "--reconnect-for=1s")
        self.write_migration("on web")
        first = self.interrupt("run", "work", *login)
        self.assertIn("is still running", self.place.reprise("run", "work", *login, status=76))
        host.signal(signal.SIGKILL)
        self.assertIn("may still be running", self.place.reprise("run", "work", *login, status=76))
        self.place.reprise("close", first, *login)
        self.place.reprise("run", "work", *login, status=69)
        host.start()
        # Closing could not end the action, and now the host says so.
        self.assertIn("is still running", self.place.reprise("run", "work", *login, status=76))
        self.assertEqual(self.log(), ["start"])

    def test_an_action_on_a_host_that_was_left_behind_outlasts_later_runs(self):
        host = Host(self.place, "a")
        (self.place.runbooks / "hosts.csv").write_text(
            f"name,address,port,reprise_connection\na,127.0.0.1,{host.port},ssh\nb,127.0.0.1,1,local\n"
        )
        login = ("--identity=key", "--known-hosts=known", "--reconnect-for=1s")
        action = f"test $host = a || exit 0; echo start >> $dir/log; {WAIT}"
        self.write("work", f'step migrate on web {{ run `{action}` no rollback "a test" }}')
        first = self.interrupt("run", "work", *login)
        host.signal(signal.SIGKILL)
        self.place.reprise("resume", first, "--without=a")
        self.place.reprise("run", "work", "--limit=b", *login)
        host.start()
        self.assertIn(first, self.place.reprise("run", "work", "--limit=a", *login, status=76))

    def test_another_account_does_not_take_an_unseen_action_for_ended(self):
        self.write_migration()
        first = self.interrupt()
        home = str(self.directory / "bob")
        with mock.patch.dict(self.place.environment, XDG_STATE_HOME=home):
            self.assertIn(first, self.place.reprise("run", "work", status=76))
            self.place.reprise("resume", first, status=75)
            self.assertIn(first, self.place.reprise("run", "work", status=76))

    def test_a_refusal_names_no_run_that_the_guest_may_not_see(self):
        failed = self.fail_drained()
        self.place.serve()
        for options, is_named in ((["--own-runs"], False), ([], True)):
            guest = self.place.invite(f"guest{len(options)}", "--role=start", *options)
            refusal = guest.api("/runs", {"runbook": "work"}, 409)
            self.assertEqual(
                (refusal["error"], failed in refusal["message"]), ("collision", is_named)
            )

    def test_a_drain_holds_the_runbook_on_all_its_hosts(self):
        self.fail_drained()
        for words in (["--limit=b"], ["--override=overlap"], ["--yes"], []):
            refusal = self.place.reprise("run", "work", *words, status=76)
        self.assertEqual(self.log(), ["drain a"])
        self.follow_advice(refusal)
        self.assertEqual(self.log(), ["drain a", "undrain a", "drain b", "undrain b"])
        self.place.reprise("run", "work")

    def test_a_drain_holds_the_runbooks_with_the_same_lock(self):
        failed = self.fail_drained('lock "fleet"')
        self.write_rollout("restart", 'lock "fleet"')
        self.write("look", 'lock "fleet" step look on web { check `true` }')
        self.write("other", 'step note { run `true` no rollback "a test" }')
        self.assertIn(failed, self.place.reprise("run", "restart", status=76))
        self.place.reprise("run", "look")
        self.place.reprise("run", "other")
        self.assertEqual(self.log(), ["drain a"])
        self.place.reprise("close", failed)
        self.place.reprise("run", "restart")

    def test_a_drain_whose_rollback_has_failed_is_still_in_place(self):
        self.write_rollout("work")
        (self.directory / "stuck").touch()
        self.place.reprise("run", "work", status=1)
        self.place.reprise("run", "work", status=76)

    def test_a_drain_does_not_hold_another_fleet(self):
        self.fail_drained()
        (self.directory / "far.csv").write_text("name,reprise_connection\nc,local\n")
        self.place.reprise("run", "work", "--inventory=far.csv")

    def test_a_drain_that_a_later_success_has_lifted_is_gone(self):
        self.fail_drained()
        self.place.reprise("run", "work", "--override=temporary-change", "--limit=b")
        self.place.reprise("run", "work", status=76)
        self.place.reprise("run", "work", "--override=temporary-change")
        self.place.reprise("run", "work")

    def test_a_success_for_another_host_lifts_no_drain_on_the_balancer(self):
        self.write(
            "work",
            """rolling web by 1 {
              step drain { run `echo drain $web` rollback at end `echo enable $web` }
              step up on web { run `test $host = b` rollback `true` }
            }""",
        )
        self.place.reprise("run", "work", status=1)
        self.place.reprise("run", "work", "--override=temporary-change", "--limit=b")
        self.place.reprise("run", "work", "--limit=b", status=76)

    def test_a_new_run_after_an_ordinary_failure_just_works(self):
        self.write("work", "step act on web { run `test -e $dir/finish` rollback `true` }")
        self.place.reprise("run", "work", status=1)
        self.finish()
        self.place.reprise("run", "work")

    def test_rolling_back_an_older_run_asks_about_the_newer_ones(self):
        self.write(
            "work",
            """input v: int
            step switch on web { run `echo $v > $dir/$host` rollback `rm $dir/$host` }
            step tell { run `true` no rollback "a message" }""",
        )
        for version, host in ((1, "a"), (2, "a"), (3, "b")):
            self.place.reprise("run", "work", f"--input=v={version}", f"--limit={host}")
        apart, newer, older = (run["run"] for run in self.place.runs())
        refusal = self.place.reprise("rollback", older, status=75)
        self.assertEqual((newer in refusal, apart in refusal), (True, False))
        self.assertEqual((self.directory / "a").read_text(), "2\n")
        self.place.reprise("rollback", newer)
        self.assertNotIn("Later runs", self.place.reprise("rollback", older, "--dry-run"))

    def test_it_also_asks_about_one_that_was_killed_during_its_action(self):
        action = f"echo $v >> $dir/log; test $v = 1 || {{ {WAIT}; }}"
        self.write("work", f"input v: int step switch {{ run `{action}` rollback `true` }}")
        self.place.reprise("run", "work", "--input=v=1")
        newer = self.interrupt("run", "work", "--input=v=2", by=signal.SIGKILL)
        self.finish()
        older = self.place.runs()[1]["run"]
        self.assertIn(newer, self.place.reprise("rollback", older, status=75))

    def test_a_guest_needs_force(self):
        self.fail_drained()
        self.place.serve()
        ada, lead = self.place.invite("ada", "--role=start"), self.place.invite("lead")
        self.assertEqual(ada.api("/runs", {"runbook": "work"}, 409)["error"], "collision")
        forced = {"runbook": "work", "override": ["temporary-change"]}
        ada.api("/runs", forced, 403)
        for guest in (ada, lead):
            page = guest.submit("/start/work", do="run").text
            self.assertEqual('name="override-temporary-change"' in page, guest is lead)
        self.assertEqual(self.log(), ["drain a"])
        lead.wait(lead.api("/runs", forced, 201), "succeeded")
