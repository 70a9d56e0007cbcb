"""`--only`, `--skip` and `--start-at`, judged by the lines that steps leave in a file.

RECORD=VERSION saves a stopped run of the current program.
"""

import itertools
import json
import os

from saved_state import FIXTURES, load, save
from served import Place, ServedTest

STORED = FIXTURES / "selection"


def act(name, header=""):
    return f"step {name} {header} {{ run `echo {name} >>log` rollback `echo '-{name}' >>log` }}\n"


WORK = f"""{act("a")} phase p {{ {act("b")} for i in ["1", "2"] {{ {act("c")} }} }}
    first of {{ phase x {{ step fit {{ require `true` }} {act("d")} }} phase y {{ {act("e")} }} }}"""
WAIT = "step wait { check `test -e go` }"


class StepSelection(ServedTest):
    def log(self):
        file = self.place.runbooks / "log"
        text = file.read_text() if file.exists() else ""
        file.write_text("")
        return " ".join(text.split())

    def start(self, body, *options, status=0):
        self.place.write("work", body)
        return self.place.reprise("run", "work", *options, status=status)

    def test_only_the_selected_steps_run_and_are_undone(self):
        for options, ran in {
            "--skip=p": "a d",
            "--only=c,a": "a c c",
            "--start-at=p/c": "c c d",
            "--skip=x --start-at=p --skip=c": "b e",
        }.items():
            self.start(WORK, *options.split())
            self.assertEqual(self.log(), ran)
            said = self.place.reprise("rollback", "work", "--yes")
            self.assertEqual(self.log().split(), ["-" + one for one in reversed(ran.split())])
            self.assertIn(options.split()[0].split(",")[0], said)

    def test_what_is_left_out_is_shown_everywhere(self):
        self.assertIn("p/b and p/c not run: not selected", self.start(WORK, "--skip=p"))
        reprise = self.place.reprise
        self.assertRegex(reprise("history"), r" p .*not selected")
        self.assertIn("not selected", reprise("show"))
        self.assertEqual(
            json.loads(reprise("report", "work", "--format=json"))["notSelected"], ["p/b", "p/c"]
        )
        rows = map(json.loads, reprise("plan", "work", "--skip=p", "--json").splitlines())
        self.assertEqual(
            [r["step"] for r in rows if r.get("reason") == "not selected"], ["p/b", "p/c"]
        )

    def test_a_kill_keeps_the_selection(self):
        for event in itertools.count(3, 3):
            self.place = Place(self, REPRISE_CRASH_AFTER_EVENT=str(event))
            if " done in " in self.start(WORK, "--skip=a,c,x", status=None):
                break
            del self.place.environment["REPRISE_CRASH_AFTER_EVENT"]
            self.place.reprise("resume", "work")
            self.assertEqual(self.log(), "b e", event)
        self.assertGreater(event, 12)

    def test_a_bad_selection_starts_nothing(self):
        body = WORK + f"phase q {{ {act('b')} }}"
        for option, words in {
            "--only=": "Missing value",
            "--only=,": "no step or phase",
            "--start-at= ": "no step or phase",
            "--skip=fitt": "did you mean",
            "--skip=b": "p/b and q/b",
            "--skip=a,p,x,y,q": "no step to run",
        }.items():
            self.assertIn(words, self.start(body, option, status=64))
        self.assertEqual(self.log(), "")

    def test_an_output_is_absent_even_with_a_default(self):
        source = 'step look { output lag = "0" from `echo 9` }'
        for reader in (act("a", 'when lag == "0"'), 'step a { run `:` rollback `echo "$lag"` }'):
            self.assertIn(
                "needs the output `lag`", self.start(source + reader, "--only=a", status=64)
            )
        self.start(source + 'step a { run `echo "${lag:-none}" >>log` rollback `:` }', "--only=a")
        self.start(source + f'phase p when lag == "0" {{ {act("b")} }}' + act("a"), "--only=a")
        self.assertEqual(self.log(), "none a")

    def test_a_guard_needs_an_override(self):
        for body in (
            'step g { confirm "Go?" }' + act("a"),
            "step g { require `false` }" + act("a"),
            "step g { require `false` run `:` rollback `:` }" + act("a"),
            "step g { run `:` rollback at end `:` }" + act("a"),
            act("a") + 'step g { confirm "Keep it?" by "dba" }',
            "on failure rollback " + act("a") + "step g { check `false` }",
            f'for i in ["1"] {{ {act("a")} step g {{ check `false` }} }}',
            act("g") + 'step a { run `echo a >>log` point of no return "gone" }',
            act("g") + 'step q { unless not `test -s log` confirm "Go?" by "dba" }' + act("a"),
        ):
            self.assertIn("without the guard `g`", self.start(body, "--skip=g", status=64))
            self.assertIn(
                "skipped-guard", self.place.reprise("plan", "work", "--skip=g", status=None)
            )
            self.start(body, "--skip=g", "--override=skipped-guard")
            self.assertEqual(self.log(), "a")
            self.assertIn("skipped-guard", self.place.reprise("history"))

    def test_a_correction_can_make_a_skipped_step_a_guard(self):
        self.start(
            f'input n = 1 step g when n > 5 {{ confirm "Go?" by "dba" }} {WAIT} {act("a")}',
            "--skip=g",
            status=1,
        )
        (self.place.runbooks / "go").touch()
        said = self.place.reprise("resume", "work", "--adopt", "--yes", "--input=n=9", status=1)
        self.assertIn("skipped-guard", said)
        self.assertEqual(self.log(), "")

    def test_an_adoption_does_not_bring_a_step_back(self):
        self.start(act("a") + WAIT + act("b") + act("c"), "--skip=a,b", status=1)
        (self.place.runbooks / "go").touch()
        self.place.write("work", act("a") + WAIT + act("renamed") + act("c"))
        self.assertIn(
            "keep its name", self.place.reprise("resume", "work", "--adopt", "--yes", status=64)
        )
        (self.place.runbooks / "go").unlink()
        self.place.write("work", act("a") + WAIT + act("c"))
        self.place.reprise("resume", "work", "--adopt", "--yes", status=1)
        (self.place.runbooks / "go").touch()
        self.place.write("work", act("a") + WAIT + act("b") + act("c") + act("d"))
        self.place.reprise("resume", "work", "--adopt", "--yes")
        self.assertEqual(self.log(), "c d")

    def test_a_moved_step_stays_out_and_an_added_one_runs(self):
        self.start(
            f"phase p {{ {act('a')} {act('b')} }}" + WAIT + act("c"), "--start-at=wait", status=1
        )
        (self.place.runbooks / "go").touch()
        self.place.write(
            "work", f"phase q {{ {act('a')} {act('n')} }}" + act("fix") + WAIT + act("b") + act("c")
        )
        self.assertRegex(
            self.place.reprise("resume", "work", "--adopt", "--yes"), "q/n +not selected"
        )
        self.assertEqual(self.log(), "fix c")

    def test_each_selected_alternative_needs_its_own_output(self):
        phases = [
            f'phase {p} {{ step look {{ output lag = "0" from `echo 9` }} {act("in-" + p)} }}'
            for p in "xy"
        ]
        body = f"first of {{ {' '.join(phases)} }}" + act("a", 'when lag == "9"')
        self.assertIn("`lag` of `x/look`", self.start(body, "--skip=x/look", status=64))
        self.start(body, "--skip=x")
        self.assertEqual(self.log(), "in-y a")

    def test_an_apply_and_a_rollback_block_go_with_their_changes(self):
        body = f"""phase p {{ step w {{ write "{self.place.runbooks}/f" {{ content "x" }} }} apply `echo applied >>log` }}
            phase q {{ rollback back {{ step u {{ run `echo undone >>log` }} }} step s {{ run `:` }} }}"""
        for only, log in {"w": "applied applied", "s": "undone"}.items():
            self.start(body, "--only=" + only)
            self.place.reprise("rollback", "work", "--yes")
            self.assertEqual(self.log(), log)
        self.assertIn("runs only with", self.start(body, "--skip=back", status=64))

    def test_the_page_and_the_api(self):
        self.place.write("work", WORK)
        self.place.serve()
        desk = self.place.invite("desk", "--role=start")
        request = {"runbook": "work", "startAt": "p", "skip": ["c"], "only": ["a", "p"]}
        digest = desk.api("/plans", request)["digest"]
        desk.api("/runs", {"runbook": "work", "digest": digest}, 409)
        run = desk.wait(desk.api("/runs", {**request, "digest": digest}, 201), "succeeded")
        self.assertEqual((self.log(), run["notSelected"][:2]), ("b", ["a", "p/c"]))
        self.assertIn("Left out at the start", desk.send("GET", f"/run/{run['run']}").text)
        self.assertIn('value="a,p"', desk.send("GET", f"/start/work?from={run['run']}").text)
        page = desk.submit("/start/work", do="run", only="a, e").headers["Location"]
        desk.wait({"run": page.split("/")[-1]}, "succeeded")
        self.assertEqual(self.log(), "a e")
        request = {"runbook": "work", "only": ["d"]}
        self.assertIn("the role `force`", desk.api("/runs", request, 409)["message"])
        request["override"] = ["skipped-guard"]
        desk.api("/runs", request, 403)
        lead = self.place.invite("lead", "--role=start,force")
        lead.wait(lead.api("/runs", request, 201), "succeeded")
        self.assertEqual(self.log(), "d")

    def test_stored_runs_keep_their_selection_their_route_and_their_command(self):
        if version := os.environ.get("RECORD"):
            (self.place.runbooks / "h.csv").write_text(
                "name,reprise_connection,reprise_via\nhere,local,\nbox,docker,127.0.0.1:1\n"
            )
            self.start(
                'inventory "h.csv" hosts h is "here" hosts c is "box" step a on c { output x from `false` }'
                'step go { confirm "Go?" } step b on h { check `false` } step c on h { check `true` }',
                "--skip=a,b",
                status=75,
            )
            self.place.reprise("exec", "here", "--inventory=runbooks/h.csv", "--by=1", "echo kept")
            (self.place.directory / "state/people").touch()
            save(self.place, None, STORED / version)
        files = list(STORED.glob("*.sqlite"))
        self.assertTrue(files)
        for file in files:
            place = Place(self)
            (place.directory / "state").mkdir(mode=0o700)
            load(place, None, file)
            self.assertIn("a and b not run", place.reprise("resume", "work", "--yes"))
            place.reprise("new", "again", "--from-run=exec")
            self.assertRegex(
                (place.runbooks / "again.runbook").read_text(), '(?s)"here".* by 1 .*echo kept'
            )
