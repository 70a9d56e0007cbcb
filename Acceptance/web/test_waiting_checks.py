"""A check that waits says what it gets, can give up, and can be corrected."""

import json

from served import REPRISE, ServedTest, eventually

WRONG = "check `echo no such unit >&2; awk 'BEGIN { exit(4) }'` within 10m every 5m"


class WaitingChecks(ServedTest):
    def write(self, checks, action="echo act >> log", rollback=""):
        self.place.write(
            "work",
            f"""shell `hopeless() {{ exit "$reprise_give_up"; }}`
            step act {{ run `{action}` {checks} rollback {{ run `echo undo >> log` {rollback} }} }}
            step next {{ run `echo next >> log` no rollback "a test" }}""",
        )

    def log(self):
        return (self.place.runbooks / "log").read_text().split()

    def start_waiting(self, *command):
        """What the command has printed by the end of the check's first try."""
        screen = self.place.directory / "screen"
        with screen.open("w") as file:
            self.place.spawn(REPRISE, *command, stdout=file)
        eventually(lambda: "--adopt" in screen.read_text(), 40)
        return screen.read_text()

    def test_every_view_explains_the_first_try(self):
        self.write(WRONG + ' else "check the name"')
        screen = self.start_waiting("run", "work")
        self.place.serve()
        ada, run = self.place.invite("ada"), self.place.runs()[0]["run"]
        page = ada.send("GET", f"/run/{run}").text
        for view in screen, self.place.reprise("show"), page:
            for words in "inconclusive", "exit status 4", "|| exit 1", "check the name", "--adopt":
                self.assertIn(words, view)
        [check] = ada.api(f"/runs/{run}")["waitingChecks"]
        self.assertEqual(
            (check["task"], check["exitStatus"], check["found"]), ("act", 4, "no such unit")
        )

    def test_a_corrected_check_must_hold_and_the_action_runs_once(self):
        self.write("check `true` " + WRONG)
        self.start_waiting("run", "work")
        self.place.reprise("stop", "work")
        self.write(WRONG.replace("(4)", "(5)"))
        self.assertIn("exit status 5", self.start_waiting("resume", "--adopt", "--yes"))
        self.place.reprise("cancel", "work")
        self.assertEqual(self.log(), ["act"])
        self.write("check `grep -q act log`")
        self.place.reprise("resume", "--adopt", "--yes")
        self.assertEqual(self.log(), ["act", "next"])
        self.assertNotIn(
            "no such unit",
            json.dumps(json.loads(self.place.reprise("report", "work", "--format=json"))["tasks"]),
        )

    def change_the_action_too(self, check):
        self.write(WRONG)
        self.start_waiting("run", "work")
        self.place.reprise("stop", "work")
        self.write(check, action="echo new >> log")
        self.assertIn("--accept act", self.place.reprise("resume", "--adopt", "--yes", status=75))

    def test_a_changed_action_can_run_again(self):
        self.change_the_action_too("check `grep -q new log`")
        self.place.reprise("resume", "--adopt", "--yes", "--rerun=act")
        self.assertEqual(self.log(), ["act", "new", "next"])

    def test_accepting_the_action_does_not_skip_its_check(self):
        self.change_the_action_too("check `grep -q new log`")
        self.place.reprise("resume", "--adopt", "--yes", "--accept=act", status=1)
        self.assertEqual(self.log(), ["act"])

    def test_the_check_of_a_rollback_can_be_corrected(self):
        self.write("", rollback=WRONG)
        self.place.reprise("run", "work")
        self.start_waiting("rollback", "work", "--yes")
        self.place.reprise("stop", "work")
        self.write("", rollback="check `echo checked >> log`")
        self.place.reprise("resume", "--adopt", "--yes")
        self.assertEqual(self.log(), ["act", "next", "undo", "checked"])

    def test_a_check_gives_up(self):
        for check, tries in (
            ('`echo try >> log; exit "$reprise_give_up"`', 1),
            ("not `echo try >> log; hopeless`", 1),
            ("`echo try >> log; [ $(wc -l < log) -lt 4 ] || hopeless; false`", 3),
        ):
            self.write(f"check {check} within 10m every 100ms", action="echo act > log")
            self.assertIn("it gave up", self.place.reprise("run", "work", "--yes", status=1))
            self.assertEqual(self.log(), ["act"] + ["try"] * tries)

    def test_the_check_of_a_rollback_gives_up(self):
        self.write("", rollback="check `[ ! -e tried ] || hopeless; touch tried; false` within 10m")
        self.place.reprise("run", "work")
        self.assertIn("it gave up", self.place.reprise("rollback", "work", "--yes", status=1))

    def test_the_same_status_from_a_program_is_waited_out(self):
        self.write("check `[ -e tried ] || { touch tried; exit 194; }` within 1m every 100ms")
        self.place.reprise("run", "work")
        self.assertEqual(self.log(), ["act", "next"])
