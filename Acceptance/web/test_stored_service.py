"""What an earlier version's service left: runs in environments, starts that did not happen, a
paused schedule and a limited guest. RECORD=VERSION saves those of the current program.
"""

import json
import os
import subprocess

import pytest
from configured import FROZEN, ConfiguredTest, daily
from saved_state import FIXTURES, load, save
from served import eventually

STORED = FIXTURES / "environments"
TOKEN = "0" * 32
PLACES = f"[environment prod]\n[environment staging]\ntime-zone = UTC\n{FROZEN}\n"


class StoredService(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.place.write("work", 'step go { confirm "Go?" }')
        self.place.write("quick", 'step go { confirm "Go?" }')
        (self.place.directory / "state").mkdir(mode=0o700)
        state = f"state = {self.database}\n" if self.database else ""
        self.file.write_text(
            state + PLACES + daily("nightly", "work", "prod", 90, "time-zone = UTC")
        )

    def record(self, version):
        place = self.place
        git = "git init -q && git add . && git -c user.name=a -c user.email=a@b commit -qm a"
        subprocess.run(git, shell=True, check=True, cwd=place.runbooks)
        people = place.directory / "state/people"
        people.write_text(f"{TOKEN}\tread\teve\tnever\tstart@!prod!own!*\n")
        self.serve()
        self.after_downtime(hours=48)
        self.serve()
        eventually(self.not_started)
        self.ada.submit("/schedules/nightly/pause")
        self.kill_server()
        self.run_in("staging", "work", status=76)
        self.run_in("staging", "quick", "--override=freeze", "--yes")
        self.run_in("prod", "work", status=75)
        place.reprise("approve", "work", "go")
        for name in ("ada", os.environ.get("USER", "root")):
            place.reprise("invite", name, "--remove")
        save(place, self.database, STORED / version)

    def test_it_opens_whole(self):
        if version := os.environ.get("RECORD"):
            self.record(version)
        files = list(STORED.glob("*.pgsql" if self.database else "*.sqlite"))
        self.assertTrue(files)
        for file in files:
            self.setUp()
            load(self.place, self.database, file)
            refused, missed = self.not_started()
            self.assertIn("audit", refused["reason"])
            self.assertIn("due 2 times", missed["reason"])
            approved, forced = self.place.runs()
            self.assertEqual((approved["environment"], forced["environment"]), ("prod", "staging"))
            self.assertRegex(
                json.loads(self.place.reprise("report", approved["run"], "--format=json"))[
                    "commit"
                ],
                "^[0-9a-f]{40}$",
            )
            self.assertIn("freeze", self.place.reprise("history", str(forced["run"])))
            events = self.place.reprise("history", str(approved["run"]), "--events", "--json")
            self.assertEqual(json.loads(events.splitlines()[-1])["reason"], "answered")
            self.place.reprise("resume", str(approved["run"]))
            self.serve()
            self.assertIn("paused by ada", self.ada.send("GET", "/schedules").text)
            self.ada.wait(approved, "succeeded")
            eve = self.place.client(TOKEN)
            self.assertEqual(eve.items("/runs"), [])
            self.start("quick", by=eve)
            self.kill_server()
            self.place.end_runs()

    def test_a_run_that_was_approved_more_than_a_day_ago_is_not_resumed(self):
        name = "2026-12.pgsql" if self.database else "2026-12.sqlite"
        load(self.place, self.database, STORED / name)
        self.serve()
        self.run_in("prod", "quick", status=75)
        self.place.reprise("approve", "quick@prod", "go")
        recent, old, _ = self.place.runs()
        self.ada.wait(recent, "succeeded")
        self.assertEqual(self.ada.api(f"/runs/{old['run']}")["state"], "stopped")


@pytest.mark.usefixtures("postgres")
class StoredServiceInPostgres(StoredService):
    pass
