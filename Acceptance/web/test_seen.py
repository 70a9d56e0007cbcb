"""A decision applies to exactly what the person saw."""

import html
import re
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from urllib.parse import urlencode

from served import REPRISE, ServedTest, eventually


class SeenTest(ServedTest):
    def setUp(self):
        super().setUp()
        self.files = self.place.runbooks
        self.place.serve()
        self.ada = self.place.invite("ada")

    def now(self, run):
        return self.ada.api(f"/runs/{run['run']}")

    def asking(self, run, *texts):
        return self.ada.wait(run, lambda now: tuple(q["text"] for q in now["questions"]) == texts)

    def page(self, path):
        return self.ada.send("GET", path).text

    def form(self, page, route):
        """The address and the hidden fields of the page's first form for this route."""
        action, body = re.search(rf'action="([^"]*/{route})">(.*?)</form>', page, re.S).groups()
        fields = re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', body)
        return action, {name: html.unescape(value) for name, value in fields}

    def submit(self, form, **fields):
        action, hidden = form
        body = urlencode({**hidden, **fields})
        return self.ada.send("POST", action, body, {"Origin": self.place.url})

    def request(self, kind, step=None, comment=None):
        """Stores a request as if the run had changed just after the server's own check.

        Returns the number of the event that the owner answers with; 0 if it refuses.
        """
        file = self.place.directory / "state/reprise.sqlite"
        with closing(sqlite3.connect(file, timeout=30, isolation_level=None)) as db:
            insert = "INSERT INTO request (run, kind, step, by, comment) VALUES (1, ?, ?, 'bob', ?)"
            row = db.execute(insert, (kind, step, comment)).lastrowid
            taken = "SELECT taken FROM request WHERE id = ? AND taken IS NOT NULL"
            return eventually(lambda: db.execute(taken, (row,)).fetchall())[0][0]


class Takeovers(SeenTest):
    def take_over_slowly(self):
        """A new owner reads its secrets between taking the lock and journaling its epoch."""
        wait = f"cd {self.files}; touch reading; while test -e hold; do sleep 0.1; done"
        self.place.write(
            "asks",
            f"""secret token from command `{wait}; echo 12345678`
            step go {{ confirm "Go?" }}
            step use {{ check `test -n "$token"` }}""",
        )
        self.place.reprise("run", "asks", status=75)
        (self.files / "reading").unlink()
        (self.files / "hold").touch()
        self.place.spawn(REPRISE, "resume", "asks", "--wait-for-answers")
        eventually((self.files / "reading").exists)
        return self.now(self.place.runs()[0])

    def test_a_form_from_during_a_takeover_works_after_it(self):
        run = self.take_over_slowly()
        page = self.page(f"/run/{run['run']}")
        (self.files / "hold").unlink()
        self.ada.wait(run, lambda now: now["state"] == "running")
        answered = self.submit(self.form(page, "answer"), answer="yes")
        self.assertEqual(answered.headers["Location"], f"/run/{run['run']}")
        self.ada.wait(run, "succeeded")
        self.assertIn("is taking it over", page)

    def test_an_answer_during_a_takeover_waits_for_it_or_is_refused(self):
        run = self.take_over_slowly()
        refused = self.ada.decide(run, "answer", 409, task="go", answer="yes")
        self.assertIn("still taking the run over", refused["message"])
        with ThreadPoolExecutor() as pool:
            answer = pool.submit(self.ada.decide, run, "answer", task="go", answer="yes")
            (self.files / "hold").unlink()
            answer.result()
        self.ada.wait(run, "succeeded")


WIPE = """step find { output replica from `cat leader` lasting }
parallel {
  step other { confirm "Other?" }
  step wipe { confirm "Wipe $replica?" }
}"""


class Questions(SeenTest):
    def start(self):
        self.place.write("wipe", WIPE)
        (self.files / "leader").write_text("db-1\n")
        return self.asking(self.ada.start("wipe"), "Other?", "Wipe db-1?")

    def reword(self, run):
        """Any answer makes the run read its lasting outputs again."""
        (self.files / "leader").write_text("db-2\n")
        self.ada.decide(run, "answer", task="other", answer="yes")
        return self.asking(run, "Wipe db-2?")

    def test_one_revision_answers_two_parallel_questions(self):
        run = self.start()
        for task in ("other", "wipe"):
            self.ada.decide(run, "answer", task=task, answer="yes")
        self.ada.wait(run, "succeeded")

    def test_an_answer_to_an_earlier_text_is_refused(self):
        old = self.start()
        page = eventually(
            lambda: "Wipe db-1?" in (text := self.page(f"/run/{old['run']}")) and text
        )
        form = self.form(page[page.index("Wipe db-1?") :], "answer")
        new = self.reword(old)
        for answer in ("yes", "no"):
            refused = self.ada.decide(old, "answer", 409, task="wipe", answer=answer)
            self.assertEqual(refused["error"], "stale")
        again = self.submit(form, answer="yes").headers["Location"]
        self.assertIn("the question had changed", self.page(again))
        self.ada.decide(new, "answer", task="wipe", answer="yes")
        self.ada.wait(new, "succeeded")

    def test_a_revision_does_not_answer_a_later_question(self):
        self.place.write("two", 'step a { confirm "A?" }\nstep b { confirm "B?" }')
        run = self.asking(self.ada.start("two"), "A?")
        self.ada.decide(run, "answer", task="a", answer="yes")
        self.asking(run, "B?")
        self.ada.decide(run, "answer", 409, task="b", answer="yes")
        base = run["revision"].split("-")[0]
        self.ada.decide({"run": run["run"], "revision": base + "-x"}, "stop", 409)
        self.ada.decide({**run, "revision": base}, "answer", 409, task="b", answer="yes")
        unseen = self.ada.submit(f"/run/{run['run']}/answer", task="b", answer="yes")
        self.assertEqual(unseen.status, 400)
        self.ada.decide(self.asking(run, "B?"), "answer", task="b", answer="yes")
        self.ada.wait(run, "succeeded")

    def test_the_owner_compares_the_mark_too(self):
        old = self.start()
        new = self.reword(old)
        self.assertEqual(self.request("approve", f"wipe@{old['questions'][1]['mark']}"), 0)
        self.assertGreater(self.request("approve", f"wipe@{new['questions'][0]['mark']}"), 0)

    def test_approve_takes_a_mark_and_prints_the_text(self):
        old = self.start()
        new = self.reword(old)
        approve = ("approve", "wipe", "wipe")
        stale = f"--seen={old['questions'][1]['mark']}"
        self.assertIn("has changed", self.place.reprise(*approve, stale, status=75))
        self.assertIn("8 hexadecimal", self.place.reprise(*approve, "--seen=a#1", status=64))
        self.ada.decide(new, "stop")
        self.ada.wait(new, "stopped")
        self.assertIn("has changed", self.place.reprise(*approve, stale, status=75))
        printed = self.place.reprise(*approve, f"--seen={new['questions'][0]['mark']}")
        self.assertIn("\n  Wipe db-2?\n", printed)

    def test_the_page_shows_every_text_that_an_answer_covers(self):
        (self.files / "hosts.ini").write_text(
            "a ansible_host=127.0.0.1\nb ansible_host=127.0.0.2\n"
        )
        self.place.write(
            "each",
            """inventory "hosts.ini"
            hosts db where name != ""
            step go on db { confirm "Wipe $host?" }""",
        )
        run = self.asking(self.ada.start("each"), "Wipe a?", "Wipe b?")
        page = self.page(f"/run/{run['run']}")
        for text in ("Wipe a?", "Wipe b?", "One answer covers these 2 questions"):
            self.assertIn(text, page)


class Cancels(SeenTest):
    def outdated(self):
        """The run and its confirmation form from before its second action started."""
        steps = [
            f"""step {name} {{
              run `touch {name}; while test -e {name}; do sleep 0.1; done` no rollback "a test"
            }}"""
            for name in ("first", "second")
        ]
        self.place.write("two", "\n".join(steps))
        run = self.ada.start("two")
        eventually((self.files / "first").exists)
        run, page = self.now(run), self.page(f"/run/{run['run']}/cancel")
        (self.files / "first").unlink()
        eventually((self.files / "second").exists)
        return run, self.form(page, "cancel")

    def test_a_cancel_kills_only_what_was_seen(self):
        run, form = self.outdated()
        self.assertEqual(self.ada.decide(run, "cancel", 409)["error"], "stale")
        self.assertEqual(self.request("cancel", comment="1"), 0)
        again = self.submit(form).headers["Location"]
        page = eventually(lambda: "<b>second</b>" in (text := self.page(again)) and text)
        self.assertIn("its effects had changed", page)
        self.submit(self.form(page, "cancel"))
        self.ada.wait(run, "cancelled")

    def test_a_stop_needs_no_fresh_view(self):
        run, _ = self.outdated()
        self.ada.decide(run, "stop")
        self.assertEqual(self.ada.wait(run, "stopped")["state"], "stopped")


class Rollbacks(SeenTest):
    def setUp(self):
        super().setUp()
        self.override = self.place.directory / "override"
        self.place.write(
            "crosses",
            f"""step a {{ run `touch before` rollback `rm before` }}
            step b {{ run `true` point of no return "a test" overridden by "{self.override}" }}
            step c {{ run `true` rollback `true` }}""",
        )
        self.finished = self.ada.wait(self.ada.start("crosses"), "succeeded")

    def test_a_preview_is_stale_once_an_override_file_appears(self):
        run = self.finished
        form = self.form(self.page(f"/run/{run['run']}/rollback"), "rollback")
        self.override.touch()
        self.assertEqual(self.ada.decide(run, "rollback", 409)["error"], "stale")
        page = self.page(self.submit(form).headers["Location"])
        self.assertIn("its effects had changed", page)
        self.assertIn("rm before", page)
        self.assertTrue((self.files / "before").exists())
        self.submit(self.form(page, "rollback"))
        self.ada.wait(run, "rolledBack")

    def test_running_forward_does_not_turn_into_a_rollback(self):
        self.ada.decide(self.finished, "rollback")
        run = self.ada.wait(self.finished, "failed")
        eventually(lambda: "Run forward again" in self.page(f"/run/{run['run']}"))
        self.override.touch()
        self.assertEqual(self.ada.decide(run, "resume", 409)["error"], "stale")
        eventually(lambda: "its override file exists" in self.page(f"/run/{run['run']}"))


class Previews(SeenTest):
    def write(self, question="Greet $whom?", hosts="a ansible_host=127.0.0.1"):
        (self.files / "hosts.ini").write_text(hosts + "\n")
        self.place.write(
            "greet",
            f"""inventory "hosts.ini"
            input whom = "world"
            hosts db where name != ""
            step go on db {{ confirm "{question}" }}""",
        )

    def test_a_digest_starts_only_what_was_previewed(self):
        self.write()
        body = {"runbook": "greet"}
        body["digest"] = self.ada.api("/plans", body)["digest"]
        for edits, fields in (
            ({"question": "Wipe $whom?"}, {}),
            ({"hosts": "a ansible_host=127.0.0.2"}, {}),
            ({}, {"inputs": {"whom": "you"}}),
        ):
            self.write(**edits)
            self.assertEqual(self.ada.api("/runs", {**body, **fields}, 409)["error"], "stale")
        self.ada.api("/runs", {**body, "digest": "--yes"}, 400)
        self.assertEqual(self.place.runs(), [])
        key = {"Idempotency-Key": "once"}
        run = self.ada.api("/runs", body, 201, key)
        self.write(question="Wipe $whom?")
        self.assertEqual(self.ada.api("/runs", body, 200, key)["run"], run["run"])

    def test_the_page_previews_again_after_a_change(self):
        self.write()
        preview = self.submit(self.form(self.page("/start/greet"), "greet"), do="plan")
        self.write(question="Wipe $whom?")
        again = self.submit(self.form(preview.text, "greet"), do="run")
        self.assertEqual((again.status, self.place.runs()), (409, []))
        self.assertIn("had changed since the preview", again.text)
        self.assertIn("Wipe world?", again.text)
        self.assertEqual(self.submit(self.form(again.text, "greet"), do="run").status, 303)
