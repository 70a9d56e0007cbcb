"""Finding runs, telling errors apart, and what a run's page says."""

import hashlib
import html
import re
import sqlite3
import struct

from served import ServedTest, eventually

JOB = """
input word = "good"
input count = 1
step first { run `printf '\\033[31m%s\\033[0m\\n' "$count"` no rollback "a test" }
step judge { check `test "$word" = good` }
"""


class Finding(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.write("job", JOB)
        self.place.serve()
        self.ada = self.place.invite("ada")

    def listed(self, path):
        page = self.ada.send("GET", path).text
        older = re.search(r'href="([^"]+)">Older', page)
        return re.findall(r"<td[^>]*><code[^>]*>(\w+)", page), older and html.unescape(older[1])

    def test_filters_and_pages(self):
        ada, place = self.ada, self.place
        failed = ada.wait(ada.start("job", word="bad"), "failed")["run"]
        place.write("quick", "step s when false { check `true` }")
        for _ in range(103):
            place.reprise("run", "quick")
        done = ada.wait(ada.start("job"), "succeeded")["run"]
        first, older = self.listed("/")
        second, end = self.listed(older)
        self.assertEqual((first[:2], end), ([failed, done], None))
        self.assertCountEqual(first + second, [run["run"] for run in place.runs()])
        for query, runs in {
            "state=failed": [failed],
            "state=open": [failed],
            "state=running": [],
            "person=ada": [failed, done],
            "runbook=job&input=word=good": [done],
            "host=db": [],
        }.items():
            self.assertCountEqual(self.listed("/?" + query)[0], runs)
            self.assertCountEqual([run["run"] for run in ada.api("/runs?" + query)["items"]], runs)
        for query in ("status=failed", "state=broken", "input=word"):
            self.assertEqual(ada.api("/runs?" + query, status=400)["error"], "invalidFilter")
            self.assertEqual(ada.send("GET", "/?" + query).status, 400)
        ada.decide(ada.api(f"/runs/{failed}"), "close")
        ada.wait({"run": failed}, "closed")
        self.assertEqual(self.listed("/?state=open")[0], [])

    def test_errors_have_their_own_codes(self):
        ada = self.ada
        self.place.write("held", 'input n: int\nlock "x"\nstep go when n > 0 { confirm "Go?" }')
        self.place.write("broken", "step")
        ada.wait(ada.start("held", n=1), lambda now: now["questions"])
        for runbook, inputs, code in (
            ("held", {"n": 2}, "lockHeld"),
            ("held", {"n": "x"}, "invalidInput"),
            ("broken", {}, "invalidRunbook"),
        ):
            self.assertEqual(
                ada.api("/runs", {"runbook": runbook, "inputs": inputs}, 409)["error"], code
            )

    def test_a_mistyped_input_is_corrected(self):
        ada = self.ada
        run = ada.wait(ada.start("job", word="god"), "failed")
        self.assertIn('value="god"', ada.send("GET", f"/start/job?from={run['run']}").text)
        self.assertIn(
            '<span class="bad">1</span>', ada.send("GET", f"/run/{run['run']}/log?step=first").text
        )
        self.assertNotIn("^[", ada.send("GET", f"/run/{run['run']}/output?task=first").text)
        path, fields = f"/run/{run['run']}/inputs", {"input-word": "good", "input-count": "2"}
        bob = self.place.invite("bob", "--role=start,operate")
        self.assertIn("needs the role force", bob.submit(path, **fields).text)
        seen = re.search(r'name="seen" value="([^"]+)"', ada.submit(path, **fields).text)[1]
        fields["way"] = "0"
        self.assertEqual(bob.submit(path, do="resume", seen=seen, **fields).status, 403)
        self.assertEqual(
            ada.submit(path, do="resume", seen=seen, **{**fields, "input-count": "3"}).status, 409
        )
        self.assertEqual(ada.submit(path, do="resume", seen=seen, **fields).status, 303)
        ada.wait(run, "succeeded")
        # Pages share one reading of the journal, which may be a moment behind the API.
        eventually(lambda: ">2</span>" in ada.send("GET", f"/run/{run['run']}/log?step=first").text)

    def test_the_page_says_what_the_terminal_says(self):
        ada, place = self.ada, self.place
        place.write(
            "errors",
            """phase work {
              step drain { run `true` rollback at end `true` }
              for error in ["lock held", "disk full"] {
                on failure continue
                step patch { run `echo "$error"; exit 1` no rollback "a test" }
              }
              step stay { check `false` }
            }""",
        )
        run = ada.wait(ada.start("errors"), "failed")["run"]
        cards = re.findall(r"(?s)<article.*?</article>", ada.send("GET", f"/run/{run}").text)
        for text in ("<pre>lock held", "<pre>disk full", "Not undone yet"):
            self.assertEqual(sum(text in card for card in cards), 1, text)
        self.assertRegex(ada.send("GET", f"/run/{run}/close").text, "Not undone yet.*drain")

        flag = place.directory / "flag"
        flag.touch()
        place.write(
            "drifts",
            f'step a {{ check `test -e {flag}` lasting else "put it back" }}\nstep b {{ check `false` }}',
        )
        run = ada.wait(ada.start("drifts"), "failed")
        flag.unlink()
        ada.decide(run, "resume")
        eventually(lambda: "put it back" in ada.send("GET", f"/run/{run['run']}").text)

    def test_a_newer_run_is_named_and_left_alone(self):
        ada, place = self.ada, self.place
        place.write("asks", 'input env = "qa"\nstep go { confirm "Go to $env?" }')
        place.reprise("run", "asks", status=75)
        run = place.runs()[0]["run"]
        with sqlite3.connect(place.directory / "state/reprise.sqlite") as state:
            for (trigger,) in state.execute(
                "SELECT name FROM sqlite_master WHERE type = 'trigger'"
            ).fetchall():
                state.execute(f"DROP TRIGGER {trigger}")
            later = b'{"event":"ofALaterRelease"}'
            state.execute("UPDATE summary SET stopped = ?", [later])
            (_, before), (last, _) = state.execute(
                "SELECT sequence, hash FROM event ORDER BY sequence"
            ).fetchall()[-2:]
            fields = struct.pack(">qqq", last, 0, len(later))
            chained = hashlib.sha256(before + fields + later).digest()
            state.execute(
                "UPDATE event SET body = ?, time = 0, hash = ? WHERE sequence = ?",
                [later, chained, last],
            )
            state.execute("UPDATE head SET hash = ?", [chained])
        state.close()
        self.assertIn("needs a newer reprise", place.reprise("runs"))
        self.assertIn("needs a newer reprise", ada.send("GET", "/").text)
        self.assertTrue(ada.items("/runs")[0]["needsNewerVersion"])
        self.assertEqual(ada.api("/runs?input=env=qa")["items"], [])
        self.assertEqual(
            ada.api(f"/runs/{run}/resume", {"seen": "0"}, 409)["error"], "newerVersion"
        )
