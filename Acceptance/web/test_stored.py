"""Runs that an earlier version started with a key and stopped on request, and its invitations.

RECORD=VERSION saves those of the current program, for both databases.
"""

import os
import unittest

import pytest
from saved_state import FIXTURES, load, save
from served import Place

STORED = FIXTURES / "served"
REQUEST, KEY = {"runbook": "team/asks"}, {"Idempotency-Key": "stored"}
TOKEN = "0" * 32
ASKS = """
input env = "qa" in ["qa", "live"]
input tag = "v1" matching "v[0-9]+" restricted
input wait = 1m from 1s to 1h reserved
step go { confirm "Continue with $env, $tag and $wait?" }
"""


class Stored(unittest.TestCase):
    database = None

    def place(self):
        place = Place(self, **({"REPRISE_STATE": self.database} if self.database else {}))
        place.write("team/asks", ASKS)
        (place.directory / "state").mkdir(mode=0o700)
        return place

    def record(self, version):
        place = self.place()
        state = place.directory / "state"
        (state / "people").write_text(f"{TOKEN}\twrite\tada\t4102444800000\tteam/asks\n")
        place.serve()
        ada = place.client(TOKEN)
        run = ada.api("/runs", REQUEST, 201, KEY)
        if self.database:
            ada.decide(ada.wait(run, "stopped"), "resume")
        ada.decide(ada.wait(run, lambda now: now.get("isWaiting")), "stop")
        ada.wait(run, "stopped")
        place.reprise("invite", "bob", "--role=approve:team/*", "--input=env=live")
        place.reprise("invite", "--group", "dba", "--role=start,force")
        place.reprise("invite", os.environ.get("USER", "root"), "--remove")
        save(place, self.database, STORED / version)

    def test_they_open_whole(self):
        if version := os.environ.get("RECORD"):
            self.record(version)
        files = list(STORED.glob("*.pgsql" if self.database else "*.sqlite"))
        self.assertTrue(files)
        for file in files:
            place = self.place()
            load(place, self.database, file)
            invited = place.reprise("invite")
            self.assertRegex(invited, "ada +only team/asks +expires 2")
            if file.stem != "1.1.0":
                self.assertRegex(invited, r"bob .*approve.*team/\*.*env=live")
                self.assertRegex(invited, "group dba .*start.*force")
            self.assertIn("stop requested, by ada", place.reprise("history", "asks"))
            place.serve()
            ada = place.client(TOKEN)
            run = ada.api("/runs", REQUEST, 200, KEY)
            form = ada.send("GET", f"/run/{run['run']}/inputs").text
            self.assertEqual('<option value="live"' in form, file.stem != "1.1.0")
            ada.decide(run, "answer", task="go", answer="yes", resume=True)
            ada.wait(run, "succeeded")


@pytest.mark.usefixtures("postgres")
class StoredInPostgres(Stored):
    def test_a_rollback_of_version_4_still_waits_for_its_decision(self):
        place = self.place()
        load(place, self.database, FIXTURES / "done/2.0.pgsql")
        self.assertIn("--skip-rollback create", place.reprise("show", "decided"))
        self.assertIn("--rerun convert", place.reprise("show", "cents"))
