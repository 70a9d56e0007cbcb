"""A guard that has passed for one input or file says nothing about another."""

from peers import Host
from served import REPRISE, Place, ServedTest, eventually

GATE = "step gate { check `test -e open` }"
PAY = 'step pay { run `echo "$amount" > paid` no rollback "a test" }'
COUNT = 'step count { output rows: int from `echo "$amount"` }'
SMALL = 'shell `small() { test "$amount" -le 100; }; other() { true; }`'
ASK = 'confirm "Go?" by "dba"'
CORRECT = ("resume", "work", "--adopt", "--yes", "--input=amount=900")
LOGIN = ("--identity=key", "--known-hosts=known")


class CorrectedGuards(ServedTest):
    def file(self, name):
        return self.place.runbooks / name

    def stop_at_gate(self, steps, *options):
        self.place.write("work", "input amount = 5 " + steps)
        self.place.reprise("run", "work", *options, status=1)
        self.file("open").touch()

    def become_dba(self):
        self.place.environment["REPRISE_TOKEN"] = self.place.reprise(
            "invite", "dba", "--token"
        ).strip()

    def test_a_requirement_or_question_is_passed_again(self):
        copy = 'step copy { output size: int from `echo "$rows"` }'
        for steps, named, status in (
            (f"{COUNT} step cap {{ require rows <= 100 }}", ["count", "cap"], 1),
            (f"{COUNT} {copy} step cap {{ check size <= 100 }}", ["count", "copy", "cap"], 1),
            (f"{SMALL} step idle {{ require `other` }} step cap {{ require `small` }}", ["cap"], 1),
            (f"{SMALL} step cap {{ require `small` run `date` rollback `date` }}", ["cap"], 1),
            (f"{COUNT} step cap when rows > 100 {{ require `false` }}", ["count"], 1),
            (f'{COUNT} step go when rows > 100 {{ confirm "Go?" }}', ["count"], 75),
            (f'{COUNT} phase big when rows > 100 {{ step go {{ confirm "Go?" }} }}', ["count"], 75),
        ):
            for way in (["--rewind"], [f"--rerun={step}" for step in named]):
                self.place = Place(self)
                self.stop_at_gate(f"{steps} {GATE} {PAY}")
                screen = self.place.reprise(*CORRECT, *way, status=status)
                self.assertIn("edited runbook adopted", screen, steps)
                self.assertFalse(self.file("paid").exists(), steps)

    def test_accepting_it_by_name_goes_on(self):
        self.stop_at_gate(f"{SMALL} step cap {{ require `small` }} {GATE} {PAY}")
        self.place.reprise(*CORRECT, "--accept=cap")
        self.assertEqual(self.file("paid").read_text(), "900\n")

    def test_a_retry_waits_for_the_requirement(self):
        self.place.write(
            "work",
            """input amount = 5 shell `pay() { test -e open; echo "$amount" > paid; }`
            step cap { require `test "$amount" -le 100` }
            step pay { run `pay` retry 100 every 5s no rollback "a test" }""",
        )
        engine = self.place.spawn(REPRISE, "run", "work")
        eventually(
            lambda: (
                "retryScheduled" in self.place.reprise("history", "--events", "--json", status=None)
            )
        )
        engine.kill()
        engine.wait()
        self.file("open").touch()
        self.place.reprise(*CORRECT, "--rerun=cap", status=1)
        self.assertFalse(self.file("paid").exists())

    def test_a_skipped_change_starts_as_in_a_fresh_run_unless_it_is_accepted(self):
        wipe = 'step safe { check `true` } step wipe { run `touch wiped` no rollback "a test" }'
        for accepted in ([], ["--accept=reset"]):
            self.place = Place(self)
            self.stop_at_gate(f"{COUNT} phase reset when rows > 100 {{ {wipe} }} {GATE} {PAY}")
            self.place.reprise(*CORRECT, "--rerun=count", *accepted)
            self.assertEqual(self.file("wiped").exists(), not accepted)

    def test_a_requirement_that_was_underway_is_repeated(self):
        self.kill_during_requirement(amount=5)
        self.place.reprise(*CORRECT, status=1)
        self.assertFalse(self.file("paid").exists())

    def test_its_failure_for_the_former_input_does_not_count(self):
        self.kill_during_requirement(amount=900)
        self.place.reprise("resume", "work", "--adopt", "--yes", "--input=amount=5")
        self.assertEqual(self.file("paid").read_text(), "5\n")

    def kill_during_requirement(self, amount):
        hold = "[ -e open ] || touch held; while [ -e held ]; do sleep 0.1; done"
        self.place.write(
            "work", f"input amount = {amount} {SMALL} step cap {{ require `{hold}; small` }} {PAY}"
        )
        engine = self.place.spawn(REPRISE, "run", "work")
        eventually(self.file("held").exists)
        engine.kill()
        engine.wait()
        self.file("held").rename(self.file("open"))

    def test_a_check_that_the_run_has_made_false_can_be_overridden(self):
        self.propose_file(
            f"""on failure rollback
            step lint {{ require `test -s app.conf && test ! -e release` }}
            step prepare {{ run `mkdir release` rollback `rmdir release` }} step go {{ {ASK} }}"""
        )
        self.file("app.conf").write_text("better\n")
        self.assertIn(
            "--override skipped-guard", self.place.reprise("resume", "work", "--yes", status=1)
        )
        self.assertTrue(self.file("release").exists())
        self.place.reprise("resume", "work", "--yes", "--override=skipped-guard")
        self.assertEqual(self.file("live").read_text(), "better\n")

    def test_an_override_covers_one_item(self):
        lint = "step lint { require `grep -q $word app.conf` }"
        self.propose_file(f'for word in ["go", "od"] {{ {lint} }} step go {{ {ASK} }}')
        self.file("app.conf").write_text("better\n")
        for options in ([], ["--override=skipped-guard"], []):
            self.place.reprise("resume", "work", "--yes", *options, status=1)
        self.assertFalse(self.file("live").exists())
        self.place.reprise("resume", "work", "--yes", "--override=skipped-guard")
        self.assertEqual(self.file("live").read_text(), "better\n")

    def test_an_override_does_not_cover_the_edited_guard(self):
        gate = 'step gate { run `test -e open` no rollback "a test" }'
        self.propose_file(
            f"step lint {{ require `grep good app.conf` }} step go {{ {ASK} }} {gate}"
        )
        self.file("app.conf").write_text("better\n")
        self.place.reprise("resume", "work", "--yes", status=1)
        self.place.reprise("resume", "work", "--yes", "--override=skipped-guard", status=1)
        self.file("open").touch()
        runbook = self.file("work.runbook")
        runbook.write_text(runbook.read_text().replace("grep good", "touch ran; grep best"))
        self.place.reprise("resume", "work", "--adopt", "--yes", "--rerun=lint", status=1)
        self.assertEqual((self.file("ran").exists(), self.file("live").exists()), (True, False))

    def test_an_unrelated_correction_repeats_no_requirement(self):
        swap = 'step swap { require `test ! -e disk` confirm "Insert the disk" }'
        self.place.write("work", f"input amount = 5 {swap} {PAY}")
        self.place.reprise("run", "work", status=75)
        self.file("disk").touch()
        self.place.reprise(*CORRECT, status=75)
        self.place.reprise("resume", "work", "--approve=swap")
        self.assertEqual(self.file("paid").read_text(), "900\n")

    def propose_file(self, steps):
        self.file("app.conf").write_text("good\n")
        self.place.write(
            "work", f'{steps} step put {{ upload "app.conf" to "{self.file("live")}" }}'
        )
        self.become_dba()
        self.place.reprise("run", "work", status=75)

    def test_a_changed_file_is_checked_again(self):
        lint = "require `grep -q good app.conf`"
        loop = 'for name in ["app"] { step lint { require `grep -q good "$name".conf` } }'
        for steps in (
            f"step lint {{ {lint} }} step go {{ {ASK} }}",
            f"step go {{ {lint} {ASK} }}",
            f"{loop} step go {{ {ASK} }}",
            f'input c = "app.conf" step go {{ require `grep -q good "${{c:?}}"` {ASK} }}',
        ):
            self.place = Place(self)
            self.propose_file(steps)
            self.file("app.conf").write_text("broken\n")
            self.place.reprise("resume", "work", status=75)
            self.place.reprise("resume", "work", "--yes", status=1)
            self.assertFalse(self.file("live").exists())
            self.file("app.conf").write_text("good again\n")
            self.place.reprise("resume", "work", "--yes")
            self.assertEqual(self.file("live").read_text(), "good again\n")

    def test_a_kill_during_an_unrelated_action_excuses_no_change(self):
        wait = "touch held; while [ -e held ]; do sleep 0.1; done"
        self.propose_file(
            f'step go {{ {ASK} }} step backup {{ run `{wait}` no rollback "a test" }}'
        )
        engine = self.place.spawn(REPRISE, "resume", "work", "--approve=go")
        eventually(self.file("held").exists)
        engine.kill()
        engine.wait()
        self.file("held").unlink()
        self.file("app.conf").write_text("pulled\n")
        self.place.reprise("resume", "work", status=75)
        self.assertFalse(self.file("live").exists())

    def hosts(self):
        Host(self.place, "web"), Host(self.place, "db")
        return (
            'inventory "hosts.ini" hosts both where name != "" step look on both { check `true` }'
        )

    def test_a_question_that_an_input_rules_out_is_not_blamed_on_the_limit(self):
        hosts = self.hosts()
        for question in (
            f"step go {{ unless amount < 100 {ASK} }}",
            f"phase big when amount > 100 {{ step go {{ unless `false` {ASK} }} }}",
        ):
            self.place.write("work", f"input amount = 5 {hosts} {question} {PAY}")
            self.place.reprise("run", "work", "--limit=web", *LOGIN)
            self.file("paid").unlink()

    def test_the_advice_after_a_correction_keeps_the_limit(self):
        steps = f"{COUNT} step go when rows > 100 {{ {ASK} }} {self.hosts()} {GATE} {PAY}"
        self.stop_at_gate(steps, "--limit=web", *LOGIN)
        closing = self.place.reprise(*CORRECT, "--accept=count", status=1)
        self.assertRegex(closing, "reprise run .*--limit web")

    def test_a_named_question_is_not_lost_with_all_its_batches(self):
        question = f'hosts db is "db" rolling db by 1 {{ step go on db {{ {ASK} }} }}'
        self.stop_at_gate(f"{self.hosts()} {GATE} {question} {PAY}", *LOGIN)
        self.place.reprise("resume", "work", "--without=db", status=1)
        self.assertFalse(self.file("paid").exists())
        self.place.reprise("resume", "work", "--override=missed-step")
        self.assertTrue(self.file("paid").exists())
