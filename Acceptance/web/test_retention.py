"""Nothing grows without need, and nothing that is needed is taken."""

import json
import os
import shutil
import sqlite3
import subprocess
import time
from contextlib import closing
from datetime import datetime

import pytest
import saved_state
from configured import ConfiguredTest, daily
from peers import Host
from served import REPRISE, ROOT, ServedTest, eventually

LOGIN = ("--identity=key", "--known-hosts=known")


class Retention(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.host = Host(self.place, "web")
        self.remote = self.place.directory / "remote/reprise"
        self.conf = self.place.directory / "conf"
        self.conf.write_text("first\n")
        (self.place.runbooks / "site.runbook").write_text(
            'inventory "hosts.ini" hosts web is "web"'
        )
        self.writing = f'input v = 0 step put on web {{ write "{self.conf}" {{ content "$v" }} }}'
        self.place.write("work", self.writing)

    def run_it(self, *words, status=0):
        self.place.reprise("run", *words, *LOGIN, status=status)
        return self.place.runs()[0]["run"]

    def ids(self):
        return {run["run"] for run in self.place.runs()}

    def traces(self, run):
        return [*self.remote.rglob(f"{run}-*"), *self.place.directory.glob(f"supervisor/*/{run}-*")]

    def clean(self, status=0, age="0"):
        words = (f"--older-than={age}", "--to=archive", "--clean-hosts", "--json")
        said = self.place.reprise("archive", *words, status=status)
        rows = [json.loads(line) for line in said.splitlines() if line.startswith("{")]
        return {row["run"]: row.get("reason") for row in rows}

    def test_the_service_archives_old_runs_and_removes_their_traces(self):
        old = [self.run_it("work", f"--input=v={version}") for version in (1, 2)]
        self.place.write("asks", self.writing + ' step go { confirm "Go?" }')
        self.place.write("fails", self.writing + " step look { check `false` }")
        kept = {self.run_it("asks", status=75), self.run_it("fails", status=1)}
        kept.add(self.run_it("work", "--input=v=3"))
        month = self.place.runs()[-1]["last"][:7]
        self.configure(rest="[serve]\nretain = 1s\narchive-to = archive\n")
        self.serve(*LOGIN)
        eventually(lambda: self.ids() == kept)
        self.assertEqual([self.traces(run) for run in old], [[], []])
        self.assertTrue(all(self.traces(run) for run in kept))
        self.assertIn("put", self.place.reprise("history", old[0], f"--state=archive/{month}"))

    def test_files_that_were_set_aside_keep_their_run(self):
        (self.place.directory / "data").mkdir()
        (self.place.directory / "data/row").write_text("precious")
        self.place.write("wipe", f'step a on web {{ stash "{self.place.directory}/data/*" }}')
        stashed, _ = self.run_it("wipe"), self.run_it("wipe")
        undone = self.run_it("work", "--input=v=1")
        self.conf.write_text("by hand\n")
        self.place.reprise("rollback", undone, "--yes", status=75)
        self.place.reprise("resume", undone, "--rerun=put")
        self.assertEqual([self.clean()[run] for run in (stashed, undone)], ["setAside"] * 2)
        listed = self.place.reprise("stash")
        self.assertRegex(listed, f"(?s){undone}.*replaced.*{stashed}|{stashed}.*{undone}.*replaced")
        for run in (stashed, undone):
            self.place.reprise("stash", run, "--purge", "--yes")
        self.assertEqual([self.clean().get(run) for run in (stashed, undone)], [None] * 2)
        self.assertEqual(self.traces(stashed) + self.traces(undone), [])

    def test_the_page_and_the_api_promise_no_backup_that_is_gone(self):
        run = self.run_it("work", "--input=v=1")
        self.place.reprise("gc", "--older-than=0")
        self.serve()
        ada = self.ada
        verdicts = [task["verdict"] for task in ada.items(f"/runs/{run}/rollback")]
        self.assertEqual(verdicts, ["cannotUndo"])
        page = ada.send("GET", f"/run/{run}/rollback").text
        self.assertIn('id="kept"', page)
        self.assertNotIn('id="undone"', page)
        ada.decide(ada.api(f"/runs/{run}"), "rollback")
        stopped = ada.wait({"run": run}, "stopped")
        self.assertEqual([doubt["task"] for doubt in stopped["doubts"]], ["put@web"])
        self.assertIn(f"restore {self.conf}", ada.send("GET", f"/run/{run}").text)
        ada.decide(stopped, "accept", task="put@web")
        ada.wait(stopped, "rolledBack")
        self.assertEqual(self.conf.read_text(), "1")

    def test_a_run_that_stays_keeps_all_its_backups(self):
        (self.place.directory / "data").mkdir()
        (self.place.directory / "data/row").write_text("precious")
        local = self.writing.replace(" on web", "")
        self.place.write(
            "both", f'{local} step a on web {{ stash "{self.place.directory}/data/*" }}'
        )
        stashed, _ = (self.run_it("both", "--input=v=1") for _ in range(2))
        plain, _ = (self.run_it("work", "--input=v=2") for _ in range(2))
        words = ("--older-than=0", "--to=conf/archive", "--by-month", "--clean-hosts")
        self.place.reprise("archive", *words, status=73)
        self.place.reprise("rollback", plain, "--yes")
        self.assertEqual(self.clean()[stashed], "setAside")
        self.place.reprise("rollback", stashed, "--yes")
        self.assertEqual(self.conf.read_text(), "first\n")

    def test_a_run_waits_for_its_host_but_not_for_ever(self):
        old, _ = (self.run_it("work", f"--input=v={version}") for version in (1, 2))
        self.host.signal(9)
        ended = datetime.fromisoformat(self.place.runs()[-1]["last"]).timestamp()
        eventually(lambda: time.time() > ended + 5)
        age = int(time.time() - ended)
        self.assertEqual(self.clean(69, f"{age}s")[old], "hostUnreachable")
        self.assertIsNone(self.clean(69, "1s")[old])
        self.host.start()
        self.assertIn("--state", self.place.reprise("gc"))
        self.place.reprise("gc", "--state=archive", "--older-than=0")
        self.assertEqual(list(self.remote.glob(f"{old}-*")), [])


@pytest.mark.usefixtures("postgres")
class SharedRetention(Retention):
    def setUp(self):
        super().setUp()
        self.addCleanup(self.sql, "DROP SCHEMA reprise CASCADE")


class Growth(ConfiguredTest):
    def test_doctor_reports_it_and_retention_closes_only_idle_scheduled_failures(self):
        self.place.write("look", "step look { check `false` }")
        self.place.write("dump", 'step dump { run `false` no rollback "harmless" }')
        self.configure(rest=daily("look", "look") + daily("dump", "dump"))
        self.serve()
        self.after_downtime(hours=1, schedules=2)
        self.place.reprise("run", "look", status=1)
        self.serve()
        eventually(lambda: [run["state"] for run in self.place.runs()] == ["failed"] * 3)
        self.assertRegex(self.place.reprise("doctor", status=None), "(?s)added 3 runs.*--retain")
        self.kill_server()
        self.place.reprise("serve", "--retain=1s", status=64)
        self.serve("--retain=1s", "--archive-to=archive")
        eventually(lambda: len(self.place.runs()) == 2)
        left = {(run["runbook"], run["by"].startswith("schedule")) for run in self.place.runs()}
        self.assertEqual(left, {("dump", True), ("look", False)})

    def test_a_further_run_of_a_large_runbook_adds_little(self):
        (self.place.directory / "h.csv").write_text("name,address,port\nh,127.0.0.1,9\n")

        words = ("--queue", "--inventory=h.csv", f"--runbooks={ROOT}/runbooks", "--state=state")

        def size_after_queueing():
            self.place.reprise("run", "patroni/diagnose", *words)
            with closing(sqlite3.connect(self.place.directory / "state/reprise.sqlite")) as db:
                return len(db.serialize())

        first, *_, last = (size_after_queueing() for _ in range(4))
        self.assertLess((last - first) / 3, 10_000)

    def test_gc_gets_past_more_entries_than_one_answer_holds(self):
        target = self.place.directory / "conf"
        target.write_text("old\n")
        self.place.write("work", f'step put {{ write "{target}" {{ content "new" }} }}')
        self.place.reprise("run", "work", f"--start-key={'9' * 32}-{'b' * 32}")
        base = self.place.directory / "supervisor/reprise"
        (own,) = base.glob("*9999*")
        (backup,) = base.glob("kept-files/*/*/was")
        for number in range(3000):
            (base / f"0{number:030}").mkdir()
        for number in range(400):
            shutil.copytree(backup.parent, base / f"kept-files/0{number:030}/key")
        said = self.place.reprise("gc", "--older-than=0")
        self.assertIn("2992 more", said)
        self.assertEqual((own.exists(), backup.exists()), (False, False))


class Upgrade(ServedTest):
    """A state of version 2 becomes the newest."""

    def setUp(self):
        super().setUp()
        self.file = self.place.directory / "state/reprise.sqlite"
        self.file.parent.mkdir()

    def install(self):
        for file in self.file.parent.iterdir():
            file.unlink()
        with closing(sqlite3.connect(self.file)) as db:
            db.execute("PRAGMA journal_mode = WAL")
            db.executescript(
                (ROOT / "Tests/RunbookJournalTests/Fixtures/version-2.sql").read_text()
            )

    def test_a_kill_at_any_write_loses_nothing(self):
        self.install()
        whole = self.place.reprise("history", "7f3c", "--json", "--events")
        for write in range(1, 1000, 3):
            self.install()
            kill = f"--inject=pwrite64:signal=KILL:when={write}"
            words = [
                "strace",
                "-fo/dev/null",
                "--trace=pwrite64",
                kill,
                REPRISE,
                "runs",
                "--state=state",
            ]
            status = self.place.spawn(*words, stderr=subprocess.DEVNULL).wait()
            self.assertEqual(self.place.reprise("history", "7f3c", "--json", "--events"), whole)
            if status == 0:
                break
        self.assertEqual((status, write > 10), (0, True))

    def test_a_read_only_copy_is_read_as_it_is(self):
        self.install()
        code = 'mount --bind -o ro state state && "$0" runs --state=state && "$0" show hello --state=state'
        words = ["unshare", "-rm", "sh", "-c", code, REPRISE]
        said = subprocess.run(words, cwd=self.place.directory, capture_output=True, text=True)
        if "unshare" in said.stderr:
            self.skipTest("needs namespaces")
        self.assertEqual((said.stderr, "greet" in said.stdout), ("", True))
        with closing(sqlite3.connect(self.file)) as db:
            self.assertEqual(db.execute("PRAGMA user_version").fetchone(), (2,))


class Stored(ConfiguredTest):
    """RECORD=VERSION saves a state with shared code, shelves, an archived id and a freeze's record."""

    def record(self, version):
        # Nothing listens there, and successes are not sent.
        self.place.write(
            "work",
            'notify on failure "http://127.0.0.1:9/" '
            + "// long\n" * 200
            + 'step act { run `:` no rollback "harmless" }',
        )
        frozen = "[environment prod]\ntime-zone = UTC\nfreeze = 2000-01-01 to 2999-01-01: audit\n"
        self.file.write_text(
            f"state = {self.database or 'state'}\n" + frozen + daily("job", "work")
        )
        self.place.reprise("run", "work", f"--start-key={'a' * 32}-{'b' * 32}")
        self.place.reprise("run", "work")
        self.place.reprise("archive", "--older-than=0", "--to=archive")
        self.serve()
        self.after_downtime(hours=1)
        self.serve()
        eventually(self.not_started)
        self.kill_server()
        for _ in range(34):
            self.place.reprise("run", "work")
        (saved_state.FIXTURES / "shelved").mkdir(exist_ok=True)
        saved_state.save(self.place, self.database, saved_state.FIXTURES / "shelved" / version)

    def test_every_version_opens_whole(self):
        if version := os.environ.get("RECORD"):
            return self.record(version)
        files = sorted(
            saved_state.FIXTURES.glob(f"shelved/*.{'pgsql' if self.database else 'sqlite'}")
        )
        self.assertTrue(files)
        (self.place.directory / "state").mkdir()
        self.place.write("other", "step look { check `true` }")
        for file in files:
            saved_state.load(self.place, self.database, file)
            self.assertEqual([run["state"] for run in self.place.runs()], ["succeeded"] * 35)
            self.assertIn("every chain intact", self.place.reprise("doctor", status=None))
            self.assertIn("frozen", self.not_started()[0]["reason"])
            self.assertIn("act", self.place.reprise("show", self.place.runs()[-1]["run"]))
            self.place.reprise("run", "other", f"--start-key={'a' * 32}-{'b' * 32}")
            self.assertNotEqual(self.place.runs()[0]["run"], "0aaaaaa")


@pytest.mark.usefixtures("postgres")
class SharedStored(Stored):
    pass
