"""An old run is not resumed over the work of a later one, by whatever way."""

import os
import select
import shlex

from served import REPRISE, ServedTest, eventually

READY = "input v: int step ready { check `test $v != 1 || test -e fixed` }\n"
SWITCH = "step switch { run `echo $v > current` rollback `rm current` }\n"
LOCK = 'lock "release"\n'


class LaterRuns(ServedTest):
    def writing(self):
        return f'step put {{ write "{self.place.runbooks}/current" {{ content "$v" }} }}\n'

    def current(self):
        return (self.place.runbooks / "current").read_text().strip()

    def overtake(self, steps):
        """Release 1 fails before it changes anything, and release 2 succeeds."""
        self.place.write("work", READY + steps)
        self.place.reprise("run", "work", "--input=v=1", status=1)
        self.place.reprise("run", "work", "--input=v=2")
        (self.place.runbooks / "fixed").touch()
        new, old = self.place.runs()
        return old["run"], new["run"]

    def test_the_command_names_them_and_prints_the_way_past(self):
        old, new = self.overtake(LOCK + SWITCH)
        refusal = self.place.reprise("resume", old, status=75)
        self.assertIn(new, refusal)
        self.place.reprise("resume", old, "--override=lasting-check", status=75)
        self.place.reprise("resume", old, "--adopt", "--yes", status=75)
        self.assertEqual(self.current(), "2")
        self.place.reprise(*shlex.split(refusal[refusal.index("reprise resume") :])[1:])
        self.assertEqual(self.current(), "1")
        self.assertIn("later-runs", self.place.reprise("history", old))

    def test_a_dry_run_names_them_while_a_third_run_holds_the_lock(self):
        self.place.write("work", "input v: int " + LOCK + 'step go { confirm "Go?" }' + SWITCH)
        for version in (1, 2):
            self.place.reprise("run", "work", f"--input=v={version}", "--yes")
        new, old = self.place.runs()
        self.place.reprise("run", "work", "--input=v=3", status=75)
        preview = self.place.reprise("rollback", old["run"], "--dry-run", warnings=True)
        self.assertIn(new["run"], preview)

    def test_a_file_that_the_run_has_yet_to_write_counts(self):
        old, _ = self.overtake(self.writing())
        self.place.reprise("resume", old, status=75)
        self.assertEqual(self.current(), "2")
        self.place.reprise("resume", old, "--yes")
        self.assertIn("later-runs", self.place.reprise("history", old))

    def test_so_does_a_command_of_the_same_runbook(self):
        old, new = self.overtake(SWITCH)
        self.assertIn(new, self.place.reprise("resume", old, status=75))
        self.assertEqual(self.current(), "2")
        self.place.reprise("resume", old, "--override=later-runs")

    def test_but_not_its_file_actions_on_other_files(self):
        old, _ = self.overtake(self.writing().replace("current", "v$v"))
        self.place.reprise("resume", old)

    def test_an_archived_run_still_counts(self):
        old, new = self.overtake(self.writing())
        self.place.reprise("run", "work", "--input=v=2", "--only=ready")
        self.assertIn(new, self.place.reprise("archive", "--older-than=0", "--to=archive"))
        self.assertRegex(self.place.reprise("resume", old, status=75), rf"(?s){new}.*/archive")
        self.assertEqual(self.current(), "2")
        (self.place.directory / "archive").rename(self.place.directory / "moved")
        self.assertIn("/archive", self.place.reprise("resume", old, status=75))
        self.assertEqual(self.current(), "2")
        self.place.reprise("resume", old, "--override=later-runs")
        self.assertEqual(self.current(), "1")

    def test_an_archive_that_cannot_be_read_stops_a_rollback(self):
        self.place.write("work", "input v: int " + SWITCH)
        self.place.reprise("run", "work", "--input=v=2")
        self.place.write("other", "step s { check `true` }")
        for _ in range(2):
            self.place.reprise("run", "other")
        self.place.reprise("archive", "--older-than=0", "--to=archive")
        (self.place.directory / "archive").rename(self.place.directory / "moved")
        self.assertIn("/archive", self.place.reprise("rollback", "work", status=75))
        self.assertEqual(self.current(), "2")
        self.place.reprise("rollback", "work", "--override=later-runs")
        self.assertFalse((self.place.runbooks / "current").exists())

    def test_an_older_run_that_has_acted_since_counts(self):
        question = 'lock "release" yielding step go { confirm "Go?" }'
        self.place.write("hotfix", question + SWITCH.replace("$v", "9"))
        self.place.reprise("run", "hotfix", status=75)
        self.place.write("work", LOCK + SWITCH + READY)
        self.place.reprise("run", "work", "--input=v=1", status=1)
        self.place.reprise("resume", "hotfix", "--yes")
        hotfix = self.place.runs()[-1]["run"]
        self.assertIn(hotfix, self.place.reprise("resume", "work", status=75))
        refusal = self.place.reprise("resume", "work", "--rewind-to=switch", "--yes", status=75)
        self.assertIn(hotfix, refusal)
        self.assertEqual(self.current(), "9")

    def test_runs_that_act_in_the_order_of_their_starts_need_no_consent(self):
        self.place.write("work", 'input v: int step go { confirm "Go?" }' + self.writing())
        for version in (1, 2):
            self.place.reprise("run", "work", f"--input=v={version}", status=75)
        for run in reversed(self.place.runs()):
            self.place.reprise("resume", run["run"], "--approve=go")
        self.assertEqual(self.current(), "2")

    def test_a_run_that_was_copied_away_is_not_offered_for_a_rollback_here(self):
        self.place.write("work", "input v: int " + LOCK + SWITCH)
        for version in (1, 2, 3):
            self.place.reprise("run", "work", f"--input=v={version}")
        last, copied, first = (run["run"] for run in self.place.runs())
        self.place.reprise("copy", copied, "--to=elsewhere")
        self.assertNotIn(f"rollback {copied}", self.place.reprise("rollback", last))
        self.assertIn("/elsewhere", self.place.reprise("rollback", first, status=75))

    def test_work_that_was_undone_does_not_count(self):
        old, new = self.overtake(LOCK + SWITCH)
        self.place.reprise("rollback", new)
        self.place.reprise("resume", old)

    def test_a_yielding_run_expects_others(self):
        old, _ = self.overtake('lock "release" yielding\n' + SWITCH)
        self.place.reprise("resume", old)

    def test_a_command_that_mends_the_run_does_not_count(self):
        place = self.place
        (place.runbooks / "site.runbook").write_text(LOCK)
        (place.directory / "here.csv").write_text("name,reprise_connection\nh,local\n")
        place.write("work", READY + SWITCH)
        place.reprise("run", "work", "--input=v=1", status=1)
        place.reprise("exec", "all", "--inventory=here.csv", f"touch {place.runbooks}/fixed")
        place.reprise("resume", "work")

    def test_consent_to_resume_is_none_to_roll_back(self):
        place = self.place
        place.write("work", LOCK + SWITCH + READY)
        place.reprise("run", "work", "--input=v=1", status=1)
        place.reprise("run", "work", "--input=v=2")
        new, old = (run["run"] for run in place.runs())
        place.reprise("resume", old, "--override=later-runs", status=1)
        place.reprise("resume", old, status=1)
        self.assertIn(new, place.reprise("rollback", old, "--dry-run"))
        place.reprise("rollback", old, status=75)

    def test_a_guest_needs_force(self):
        old, new = self.overtake(LOCK + SWITCH)
        self.place.serve()
        ada, lead = self.place.invite("ada", "--role=operate"), self.place.invite("lead")
        run = ada.api(f"/runs/{old}")
        refusal = ada.decide(run, "resume", 409)
        self.assertEqual((refusal["error"], new in refusal["message"]), ("laterRuns", True))
        ada.decide(run, "resume", 403, override=["later-runs"])
        for guest in (ada, lead):
            page = guest.submit(f"/run/{old}/resume", seen=run["revision"]).text
            self.assertEqual('name="override" value="later-runs"' in page, guest is lead)
        self.assertEqual(self.current(), "2")
        lead.wait(lead.decide(run, "resume", override=["later-runs"]), "succeeded")

    def test_a_standby_does_not_carry_a_killed_run_over_them(self):
        place = self.place
        wait = "touch begun; while test $v = 1 -a -e begun -a ! -e current; do sleep 0.1; done"
        step = f'input v: int step wait {{ run `{wait}` no rollback "it only waits" }}'
        place.write("work", step + self.writing())
        place.kill_when((place.runbooks / "begun").exists, "run", "work", "--input=v=1")
        place.reprise("run", "work", "--input=v=2", "--override=overlap")
        place.spawn(REPRISE, "standby")
        eventually(lambda: place.runs()[1]["state"] in ("stopped", "succeeded"))
        self.assertEqual(self.current(), "2")

    def test_consent_to_resume_is_none_to_rewind(self):
        place = self.place
        place.write("work", LOCK + SWITCH + READY)
        place.reprise("run", "work", "--input=v=1", status=1)
        place.reprise("run", "work", "--input=v=2")
        new, old = (run["run"] for run in place.runs())
        passed = place.reprise("resume", old, "--override=later-runs", status=1)
        place.reprise("resume", old, "--rewind-to=switch", "--yes", status=75)
        self.assertIn(new, passed)
        place.serve()
        lead = place.invite("lead")
        run = lead.api(f"/runs/{old}")
        self.assertEqual(lead.decide(run, "rewind", 409, task="switch")["error"], "laterRuns")
        self.assertEqual(self.current(), "2")
        (place.runbooks / "fixed").touch()
        lead.wait(lead.decide(run, "rewind", task="switch", override=["later-runs"]), "succeeded")
        self.assertEqual(self.current(), "1")

    def test_consent_does_not_cover_what_an_edit_adds(self):
        place = self.place
        place.write("work", LOCK + READY + SWITCH.replace("current", "own"))
        place.write("other", READY + self.writing())
        place.reprise("run", "work", "--input=v=1", status=1)
        place.reprise("run", "other", "--input=v=2")
        place.reprise("resume", "work", "--override=later-runs", status=1)
        (place.runbooks / "fixed").touch()
        place.write("work", LOCK + READY + self.writing())
        place.reprise("resume", "work", "--adopt", "--yes", status=75)
        self.assertEqual(self.current(), "2")
        place.reprise("resume", "work", "--adopt", "--yes", "--override=later-runs")

    def test_runs_that_passed_a_queued_one_do_not_count_later(self):
        place = self.place
        place.write("work", LOCK + READY + SWITCH)
        place.reprise("run", "work", "--input=v=1", "--queue")
        place.reprise("run", "work", "--input=v=2")
        for _ in range(2):
            place.reprise("resume", place.runs()[1]["run"], status=1)

    def test_a_yes_covers_no_run_that_acted_during_the_question(self):
        place = self.place
        place.write("work", LOCK + READY + SWITCH)
        place.reprise("run", "work", "--input=v=2")
        place.reprise("run", "work", "--input=v=3")
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), terminal)
        rollback = place.spawn(
            "setsid", "--ctty", REPRISE, "rollback", place.runs()[1]["run"], **streams
        )
        screen = bytearray()

        def has_asked(times):
            if select.select([keyboard], [], [], 0)[0]:
                screen.extend(os.read(keyboard, 65536))
            return screen.count(b"anyway?") == times or rollback.poll() is not None

        eventually(lambda: has_asked(1))
        place.reprise("run", "work", "--input=v=4")
        os.write(keyboard, b"y\n")
        eventually(lambda: has_asked(2))
        os.write(keyboard, b"n\n")
        self.assertEqual(rollback.wait(60), 75)
        self.assertEqual(self.current(), "4")
