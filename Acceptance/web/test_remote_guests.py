"""A guest's values obey the page's rules, and the commands that a guest is shown do what they say."""

from remote import RemoteTest, Terminal, printed
from served import eventually

ASK = """step name { ask file: string "Which file?" }
step put { write "%s/out/$file" { content "hello" } }"""
DATABASE = """input db = "pg://app:first-secret@db/app"
step use { run `echo "$db" >> used` rollback `true` }
step ready { check `test -e ready` }"""


class Guests(RemoteTest):
    def test_an_answer_stays_in_its_directory(self):
        (self.place.directory / "out").mkdir()
        self.place.write("work", ASK % self.place.directory)
        self.place.serve()
        eve = self.laptop("eve", "--role=start,approve,operate")
        eve.reprise("run", "work", "--answer=file=../left", status=64)
        eve.reprise("run", "work", status=75)
        eve.reprise("approve", "work", "name", "--value=../left", status=64)
        eve.reprise("resume", "work", "--answer=file=../left", status=64)
        terminal = Terminal(eve, "resume", "work")
        terminal.shows("Which file?")
        terminal.type("../left\n")
        terminal.shows("Invalid answer")
        self.assertFalse((self.place.directory / "left").exists())

    def test_an_approver_can_type_the_command_that_is_shown(self):
        self.place.write("work", 'step go { confirm "Go?" }')
        self.place.reprise("run", "work", status=75)
        self.place.serve()
        bob = self.laptop("bob", "--role=approve")
        bob.reprise(*bob.reprise("show", "work").rpartition("reprise ")[2].split())
        self.assertIn("confirmed, by bob", bob.reprise("history", "work"))

    def test_a_suggested_start_reaches_no_other_hosts(self):
        for name in ("usual", "other"):
            (self.place.runbooks / name).write_text(f"name,reprise_connection\n{name},local\n")
        self.place.write(
            "work",
            f"""inventory "usual" hosts all where name != ""
            step act on all {{ run `echo "$host" >> {self.place.runbooks}/acted` rollback `true` }}""",
        )
        self.place.reprise("run", "work", "--inventory=runbooks/other")
        self.place.serve()
        ada = self.laptop("ada")
        ada.reprise(*printed(ada.reprise("rollback", "work"), "run"), status=64)
        self.assertEqual(self.lines("acted"), ["other"])
        ada.reprise("run", "work")
        ada.reprise(*printed(ada.reprise("rollback", "work"), "run"))
        self.assertEqual(self.lines("acted"), ["other", "usual", "usual"])

    def test_a_credential_is_neither_shown_nor_replaced_by_its_mask(self):
        self.place.write("work", DATABASE)
        self.place.reprise("run", "work", status=1)
        self.open("ready")
        second = "--input=db=pg://app:second-secret@db/app"
        self.place.reprise("resume", "work", second, "--rewind", "--yes")
        self.place.serve()
        ada = self.laptop("ada")
        for words in ("list work", "list --json", "history --events", "history --events --json"):
            self.assertNotIn("-secret", ada.reprise(*words.split()))
        ada.reprise(*printed(ada.reprise("rollback", "work"), "run"), status=64)
        self.assertEqual(len(self.lines("used")), 2)

    def test_an_archived_run_of_another_guest_does_not_exist(self):
        self.place.write("work", "step act { run `true` rollback `true` }")
        self.place.reprise("run", "work")
        run = self.latest()["run"]
        self.place.reprise("run", "work")
        archive = ["archive", "--to=old", "--older-than=1s"]
        eventually(lambda: self.place.reprise(*archive) and len(self.place.runs()) == 1)
        self.place.serve()
        eve = self.laptop("eve", "--own-runs")
        for command in ("resume", "rollback", "show"):
            self.assertIn("no run matches", eve.reprise(command, run, status=64))
        self.laptop("ada").reprise("note", run, "hello", status=64)
