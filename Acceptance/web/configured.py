"""A service with a configuration and a chat."""

import json
import sqlite3
import subprocess
import time
from contextlib import closing

from peers import Chat
from served import ServedTest, eventually

ACT = 'step act { run `echo "$reprise_started_by $reprise_environment" >> acted` rollback `rm acted` }'
ASK = 'step go { confirm "Go?" }\n' + ACT
FROZEN = "freeze = 2000-01-01 to 2999-01-01: audit"


class ConfiguredTest(ServedTest):
    database = None

    def setUp(self):
        super().setUp()
        self.chat = Chat(self)
        self.file = self.place.directory / "reprise.conf"
        self.place.environment.update(REPRISE_CONFIG=str(self.file), no_proxy="127.0.0.1")
        self.configure()

    def configure(self, prod="", staging="", rest=""):
        shared = f"time-zone = UTC\nnotify = {self.chat.url}"
        text = f"state = {self.database}\n" if self.database else ""
        text += f"[environment prod]\n{shared}\n{prod}\n[environment staging]\n{shared}\n{staging}\n{rest}\n"
        new = self.file.with_suffix(".new")
        new.write_text(text)
        new.replace(self.file)

    def serve(self, *options):
        self.place.serve(f"--config={self.file}", *options)
        self.ada = self.place.invite("ada")

    def kill_server(self):
        self.place.server.kill()
        self.place.server.wait()

    def run_in(self, environment, runbook, *words, status=0):
        return self.place.reprise(
            "run", runbook, "--environment", environment, *words, status=status
        )

    def start(self, runbook, environment="prod", status=201, by=None, **fields):
        return (by or self.ada).api(
            "/runs", {"runbook": runbook, "environment": environment, **fields}, status
        )

    def asked(self, run):
        return self.ada.wait(run, lambda now: now["questions"])

    def acted(self):
        file = self.place.runbooks / "acted"
        return file.read_text().splitlines() if file.exists() else []

    def not_started(self):
        return [
            json.loads(line)
            for line in self.place.reprise("runs", "--json", "--not-started").splitlines()
        ]

    def metrics(self):
        lines = self.ada.send("GET", "/metrics").text.splitlines()
        return {line.rsplit(" ", 1)[0]: int(line.split()[-1]) for line in lines if line[0] != "#"}

    def heard(self, words):
        return eventually(lambda: [m for m in self.chat.messages if words in m["text"]])

    def sql(self, statement):
        if self.database:
            words = [
                "psql",
                "-XAtq",
                self.database,
                "-c",
                f"SET search_path = reprise; {statement}",
            ]
            return subprocess.run(words, capture_output=True, text=True).stdout.split()
        with closing(sqlite3.connect(self.place.directory / "state/reprise.sqlite", 30)) as db, db:
            if not db.execute("SELECT 1 FROM sqlite_schema WHERE name = 'setting'").fetchall():
                return []
            return [row[0] for row in db.execute(statement)]

    def cursors(self):
        return [
            int(v) / 1000
            for v in self.sql("SELECT value FROM setting WHERE name LIKE '% settled %'")
        ]

    def after_downtime(self, hours, schedules=1):
        """Kills the server, and makes it look as if that had happened long ago."""
        eventually(lambda: len(self.cursors()) >= schedules)
        self.kill_server()
        then = int((time.time() - hours * 3600) * 1000)
        self.sql(f"UPDATE setting SET value = '{then}' WHERE name LIKE '% settled %'")


def daily(name, runbook, environment="prod", minutes_ago=5, more=""):
    cron = time.strftime("%M %H * * *", time.gmtime(time.time() - 60 * minutes_ago))
    return f"[schedule {name}]\nrunbook = {runbook}\nenvironment = {environment}\ncron = {cron}\n{more}\n"
