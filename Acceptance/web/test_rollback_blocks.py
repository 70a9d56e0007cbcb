"""A `rollback` made of steps, judged by the lines that its steps leave in a file.

RECORD=VERSION saves a stopped run of the current program.
"""

import itertools
import json
import os
import re
import unittest

from saved_state import FIXTURES, load, save
from served import Place

STORED = FIXTURES / "rollback-block"
WORK = """
step first { run `:` rollback `echo first >>log` }
phase change {
  on failure rollback
  rollback undo "Go back" {
    step restore { run `test ! -e jammed; rm -f new; echo restore >>log` check not `test -e new` }
    for item in ["a", "b"] { step restart { run `echo "$item" >>log` } }
    step never when false { run `echo never >>log` }
    step verify { check `grep -q b log` }
  }
  step write { run `touch new` }
  step own { run `:` rollback `echo own >>log` }
  step judge { check not `test -e bad` }
}
"""
UNDONE = ["own", "restore", "a", "b"]


class RollbackBlocks(unittest.TestCase):
    def start(self, *files, body=WORK):
        self.place = Place(self)
        self.place.write("work", body)
        for name in (*files, "log"):
            (self.place.runbooks / name).touch()
        return self.place

    def log(self):
        return (self.place.runbooks / "log").read_text().split()

    def test_it_runs_only_in_a_rollback_and_in_the_order_written(self):
        place = self.start()
        self.assertNotIn("undo/", place.reprise("run", "work", warnings=True))
        self.assertEqual(self.log(), [])
        self.assertIn("is rolled back", place.reprise("rollback", "work", "--yes", warnings=True))
        self.assertEqual(self.log(), [*UNDONE, "first"])
        self.assertFalse((place.runbooks / "new").exists())

    def test_a_step_is_not_undone_until_the_block_has_succeeded(self):
        place = self.start("bad", "jammed")
        self.assertIn(
            "the rollback of change/undo/restore", place.reprise("run", "work", status=None)
        )
        self.assertIn("change/write", place.reprise("rollback", "work", "--dry-run", warnings=True))
        (place.runbooks / "jammed").unlink()
        place.reprise("resume", "work", status=1)
        self.assertEqual(self.log(), UNDONE)

    def test_a_kill_repeats_no_step(self):
        for event in itertools.count(8, 5):
            place = self.start("bad")
            place.environment["REPRISE_CRASH_AFTER_EVENT"] = str(event)
            if "rolled back, so" in place.reprise("run", "work", status=None):
                break
            del place.environment["REPRISE_CRASH_AFTER_EVENT"]
            place.reprise("resume", "work", status=None)
            self.assertEqual(self.log(), UNDONE, event)
        self.assertGreater(event, 30)

    def test_an_adoption_may_correct_its_code_but_adds_no_step(self):
        body = WORK + "step last { check `test -e go` }"
        place = self.start(body=body)
        place.reprise("run", "work", status=1)
        place.write("work", body.replace("step verify", "step more { run `:` } step verify"))
        self.assertIn(
            "its steps are fixed", place.reprise("resume", "work", "--adopt", "--yes", status=None)
        )
        place.write("work", body.replace("echo restore", "echo fixed"))
        place.reprise("resume", "work", "--adopt", "--yes", status=1)
        place.reprise("rollback", "work", "--yes")
        self.assertEqual(self.log(), ["own", "fixed", "a", "b", "first"])

    def test_a_change_that_the_block_misses_is_named(self):
        body = """input v = "a"
            rollback { step undo WHEN { run `rm -f "f.$v"` } }
            step wait { check `test -e go` }
            step make { run `touch "f.$v"` }"""
        for when, more, stays in (
            ("", [], True),
            ("when false", [], True),
            ("", ["--rerun=undo"], False),
        ):
            place = self.start(body=body.replace("WHEN", when))
            place.reprise("run", "work", status=1)
            (place.runbooks / "go").touch()
            place.reprise("resume", "work", "--adopt", "--input=v=b", "--yes", *more)
            said = place.reprise("rollback", "work", "--yes", status=None, warnings=True)
            self.assertEqual((place.runbooks / "f.b").exists(), stays, said)
            self.assertEqual("partly rolled back" in said, stays, said)

    def test_a_rehearsal_counts_on_it_and_a_report_does_not_call_it_done(self):
        place = self.start(
            body="rollback { step u { run `rm f` } }\nstep s { run `touch f` check `test -e f` }"
        )
        place.reprise("test", "work")
        place.reprise("run", "work")
        tasks = json.loads(place.reprise("report", "work", "--format=json"))["tasks"]
        self.assertEqual([one["step"] for one in tasks if one["state"] == "done"], ["s"])

    def test_the_history_has_its_steps_only_once_they_have_run(self):
        def kinds():
            rows = map(json.loads, place.reprise("history", run, "--json").splitlines())
            found, served = (
                [row["kind"] for row in source if row.get("step") == "change/undo/restore"]
                for source in (rows, web.items(f"/runs/{run}/history"))
            )
            self.assertEqual(served, found)
            self.assertEqual("restore" in web.send("GET", f"/run/{run}/history").text, bool(found))
            return found

        place = self.start()
        place.serve()
        web = place.invite("reader")
        run = re.search(r"run (\w+) of work", place.reprise("run", "work", warnings=True))[1]
        self.assertEqual(kinds(), [])
        place.reprise("rollback", "work", "--yes")
        self.assertEqual(kinds(), ["rollback"])

    def test_a_short_plan_does_not_say_that_it_passes(self):
        checks = "".join(f"step c{number} {{ check `true` }}\n" for number in range(15))
        place = self.start(body=checks + "rollback { step u { run `:` } }\nstep s { run `:` }")
        self.assertIn("passes now: 15 steps, from c0 to c14", place.reprise("plan", "work"))

    def test_a_step_that_the_block_would_not_undo_is_an_error(self):
        block, step = "rollback { step u { run `:` } }", "step s { run `:` }"
        for body, words in {
            f"{step}\n{block}": "has no rollback",
            f"phase p {{ {block} }}\n{step}": "has no rollback",
            f"{block}\nphase p {{ on failure rollback {step} }}": "has no rollback",
            f"{block}\nfirst of {{ phase a {{ {step} }} phase b {{ {step} }} }}": "has no rollback",
            f'{block}\nstep p {{ point of no return "x" }}\n{step}': "is a point of no return",
            "rollback { step u { unless `true` run `:` } }": "`unless` is not allowed",
        }.items():
            self.assertIn(words, self.start(body=body).reprise("check", "work", status=None))

    def test_a_failure_shows_the_call_that_its_script_names(self):
        code = "printf '%s\\n' refused 'asked: GET /x' 'answer: 503' >&2; exit 1"
        for form in (f'require `{code}` else "start a new run"', f'run `{code}` no rollback "x"'):
            said = self.start(body=f"step s {{ {form} }}").reprise("run", "work", status=1)
            self.assertRegex(
                said,
                r"(Check|Ran) +GET /x\b.*\n( +runbooks/.*\n)? +Answer +503\n +(Found|Output) +refused",
            )
            self.assertEqual("reprise resume" in said, form.startswith("run"))
            again = self.place.reprise("run", "work", status=1)
            self.assertEqual("can be resumed" in again, form.startswith("run"))

    def test_a_stored_run_keeps_the_order(self):
        if version := os.environ.get("RECORD"):
            place = self.start()
            place.reprise("run", "work")
            (place.directory / "state/people").touch()
            save(place, None, STORED / version)
        files = list(STORED.glob("*.sqlite"))
        self.assertTrue(files)
        for file in files:
            place = self.start()
            (place.directory / "state").mkdir(mode=0o700)
            load(place, None, file)
            said = place.reprise("rollback", "work", "--dry-run", warnings=True)
            self.assertRegex(said, "(?s)own.*restore.*restart.*verify.*write.*first")
