"""A run's reason and its notes: kept everywhere, and without effect on the run."""

import json
import signal
import sqlite3
from contextlib import closing

import pytest
from peers import Chat
from saved_state import FIXTURES, load
from served import REPRISE, Place, ServedTest, eventually

FAILS = "step look { check `test -e well` }"
ASKS = 'step go { confirm "Go?" }'
MARKUP = "<b>*full*</b> \x1b[2J"


class Notes(ServedTest):
    database = None

    def setUp(self):
        variables = {"REPRISE_STATE": self.database} if self.database else {}
        self.place = Place(self, SUDO_USER="ada", **variables)

    def run_job(self, steps, *options, status=0):
        self.place.write(self.job, steps)
        self.place.reprise("run", self.job, *options, status=status)
        return self.place.runs()[0]["run"]

    @property
    def job(self):
        """The tests of a class share a PostgreSQL database."""
        return self.place.directory.name.replace("_", "x").lower() + "x"

    def history(self, run, *options):
        lines = self.place.reprise("history", run, "--json", *options).splitlines()
        return [json.loads(line) for line in lines]

    def comments(self, run, *options):
        rows = self.history(run, *options)
        return [(row["by"].split("@")[0], row["comment"]) for row in rows if "comment" in row]

    def test_the_reason_and_the_notes_are_in_the_history_and_the_report(self):
        run = self.run_job(FAILS, "--reason", "INC-7", status=1)
        self.place.reprise("note", run, "the disk\nwas", "full")
        (self.place.runbooks / "well").touch()
        self.place.reprise("resume", run)
        self.place.reprise("note", run, "see postgres://app:hunter2@db/app")
        texts = ["INC-7", "the disk was full", "see postgres://app:***@db/app"]
        self.assertEqual(self.comments(run), [("ada", text) for text in texts])
        *_, ended, noted = self.history(run)
        self.assertGreater(noted["time"], ended["time"])
        report = json.loads(self.place.reprise("report", run, "--format=json"))
        self.assertEqual([one["comment"] for one in report["incident"] if "comment" in one], texts)
        self.assertIn("the disk was full", self.place.reprise("report", run))
        shown = self.place.reprise("show", run)
        self.assertRegex(shown, r"Reason: INC-7\nNote by ada@.*: the disk was full\n")

    def test_a_note_changes_nothing_else(self):
        (self.place.runbooks / "hosts.txt").write_text(
            "name,address,port,reprise_connection\nweb-1,127.0.0.1,1,local\nweb-2,127.0.0.1,1,\n"
        )
        steps = 'inventory "hosts.txt" hosts web where name != "" step a on web { check `true` }'
        old = self.run_job(steps, "--reconnect-for=1ms", status=69)
        self.place.reprise("resume", old, "--without=web-2")
        new = self.run_job("step a { check `true` }")
        before = self.place.runs()
        self.assertEqual(before[1]["without"], ["web-2"])
        ended = json.loads(self.place.reprise("report", old, "--format=json"))["ended"]
        for text in ("one", "two", "three"):
            self.place.reprise("note", old, text)
        self.assertEqual(self.place.runs(), before)
        self.assertEqual(
            json.loads(self.place.reprise("report", old, "--format=json"))["ended"], ended
        )
        self.assertIn(f"run {new}", self.place.reprise("show"))

    def test_a_running_run_takes_a_note_and_keeps_its_revision(self):
        self.place.write(self.job, ASKS)
        self.place.spawn(REPRISE, "run", self.job, "--wait-for-answers")
        run = eventually(lambda: [one for one in self.place.runs() if one.get("isWaiting")])[0]
        self.place.serve()
        bob = self.place.invite("bob")
        seen = bob.api(f"/runs/{run['run']}")
        self.place.reprise("note", run["run"], "waiting for the DBA")
        after = bob.api(f"/runs/{run['run']}/notes", {"text": "she is here"})
        self.assertEqual(
            [note["text"] for note in after["notes"]], ["waiting for the DBA", "she is here"]
        )
        bob.decide(seen, "answer", task="go", answer="yes")
        bob.wait(run, "succeeded")

    def test_a_decision_outlives_a_note_on_a_stopped_run(self):
        run = self.run_job(FAILS, status=1)
        self.place.serve()
        bob = self.place.invite("bob")
        seen = bob.api(f"/runs/{run}")
        self.place.reprise("note", run, "repaired")
        (self.place.runbooks / "well").touch()
        bob.decide(seen, "resume")
        bob.wait(seen, "succeeded")

    def test_an_archived_run_keeps_its_notes_and_takes_more(self):
        run = self.run_job("step a { check `true` }")
        self.place.reprise("note", run, "before")
        self.run_job("step a { check `true` }")
        self.place.reprise("archive", "--older-than=1ms", "--to=archive")
        self.assertNotIn(run, [one["run"] for one in self.place.runs()])
        self.place.reprise("note", run, "after")
        self.assertEqual([text for _, text in self.comments(run)], ["before", "after"])

    def test_only_the_copy_of_a_copied_run_takes_notes(self):
        run = self.run_job("step a { check `true` }")
        self.place.reprise("note", run, "before")
        self.place.reprise("copy", run, "--to=other")
        self.assertEqual(
            (self.place.runs()[0]["state"], "copiedTo" in self.place.runs()[0]), ("succeeded", True)
        )
        self.assertIn("other", self.place.reprise("note", run, "lost", status=64))
        self.place.reprise("note", run, "after", "--state=other")
        self.assertEqual(
            [text for _, text in self.comments(run, "--state=other")], ["before", "after"]
        )

    def test_a_stored_run_has_its_reason_its_note_and_its_shell(self):
        (self.place.directory / "state").mkdir(mode=0o700)
        file = FIXTURES / "annotated" / ("2.0.pgsql" if self.database else "2.0.sqlite")
        load(self.place, self.database, file)
        texts = [text for _, text in self.comments("work")]
        self.assertEqual(texts, ["INC-7", *["exit 3"] * 2, *["false"] * 2, "the disk was full"])
        self.assertIn("shell ended with status 3", self.place.reprise("history", "work"))


@pytest.mark.usefixtures("postgres")
class NotesInPostgres(Notes):
    pass


class NotesOfGuests(ServedTest):
    def test_the_page_and_the_api_take_a_reason_and_notes_as_text(self):
        self.place.write("job", "step a { check `true` }")
        self.place.serve()
        bob, reader = (
            self.place.invite("bob", "--role=start"),
            self.place.invite("eve", "--read-only"),
        )
        run = bob.wait(bob.api("/runs", {"runbook": "job", "reason": "-- INC-7"}, 201), "succeeded")
        self.assertEqual(run["startReason"], "-- INC-7")
        page = bob.submit("/start/job", do="run", reason=MARKUP).headers["Location"]
        bob.wait({"run": page.split("/")[2]}, "succeeded")
        self.assertIn(f'action="{page}/notes"', bob.send("GET", page).text)
        self.assertEqual(bob.submit(f"{page}/notes", at=page, text=MARKUP).status, 303)
        shown = "&lt;b&gt;*full*&lt;/b&gt; ^[[2J"
        eventually(lambda: reader.send("GET", page).text.count(shown) == 2)
        self.assertNotIn("/notes", reader.send("GET", page).text)
        for command in ("history", "report"):
            self.assertNotIn("\x1b", self.place.reprise(command, "job"))

    def test_a_text_must_have_1_to_1000_characters(self):
        self.place.write("job", "step a { check `true` }")
        self.place.reprise("run", "job", "--reason", "x" * 1001, status=64)
        self.place.reprise("run", "job", "--reason", "é" * 1000)
        self.place.serve()
        bob, notes = self.place.invite("bob"), f"/runs/{self.place.runs()[0]['run']}/notes"
        for text in (" ", "x" * 1001):
            self.place.reprise("note", "job", text, status=64)
            bob.api(notes, {"text": text}, 400)
        bob.api("/runs", {"runbook": "job", "reason": "x" * 1001}, 409)
        self.assertEqual(bob.api(notes, {"text": "a\0b"})["notes"][0]["text"], "a b")

    def test_a_note_sends_no_message(self):
        chat = Chat(self)
        self.place.write("job", f'notify "{chat.url}" {FAILS}')
        self.place.reprise("run", "job", status=1)
        eventually(lambda: chat.messages and chat.messages[-1]["event"] == "fails")
        self.place.reprise("note", "job", "known")
        with closing(sqlite3.connect(self.place.directory / "state/reprise.sqlite")) as db:
            untold = "SELECT count(*) FROM told JOIN head USING (run) WHERE event < events"
            self.assertEqual(db.execute(untold).fetchall(), [(0,)])

    def test_a_note_is_refused_while_the_process_of_its_run_is_stopped(self):
        self.place.write("job", ASKS)
        process = self.place.spawn(REPRISE, "run", "job", "--wait-for-answers")
        eventually(lambda: any(one.get("isWaiting") for one in self.place.runs()))
        process.send_signal(signal.SIGSTOP)
        eventually(lambda: self.place.runs()[0]["isStopped"])
        self.place.reprise("note", "job", "unheard", status=76)
        process.kill()
        process.wait()
        self.place.reprise("note", "job", "it was killed")
        self.assertEqual(self.place.runs()[0]["state"], "interrupted")
        self.assertNotIn("unheard", self.place.reprise("history", "job"))
