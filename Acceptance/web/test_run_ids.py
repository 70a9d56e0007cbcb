"""A state gives out an id once, also across `archive`. Hosts tell apart the runs of two states."""

import json
import os

import pytest
from configured import ConfiguredTest
from saved_state import FIXTURES, load, save
from served import REPRISE, ServedTest


class RunIDs(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.target = self.place.directory / "app.conf"
        self.target.write_text("first")
        self.file.write_text(f"state = {self.database}\n" if self.database else "")
        self.place.write(
            "work", f'input v: string step put {{ write "{self.target}" {{ content "$v" }} }}'
        )
        self.serve()

    def release(self, key, version, status=201):
        body = {"runbook": "work", "inputs": {"v": version}}
        run = self.ada.api("/runs", body, status, {"Idempotency-Key": key})
        return self.ada.wait(run, "succeeded")["run"]

    def serve(self):
        super().serve()
        if self.database:
            self.place.spawn(REPRISE, "standby", f"--state={self.database}")

    def archive(self):
        lines = self.place.reprise("archive", "--older-than=0", "--to=old", "--json").splitlines()
        return [row["run"] for row in map(json.loads, lines) if row["moved"]]

    def test_a_key_that_returns_gets_a_new_id_and_its_own_backup(self):
        ids = []
        for number in range(4):
            ids.append(self.release("again", f"a{number}"))
            self.assertEqual(self.release("again", f"a{number}", status=200), ids[-1])
            self.release(f"other-{number}", f"b{number}")
            self.assertIn(ids[-1], self.archive())
        last = self.release("again", "last")
        self.assertNotIn(last, ids)
        self.assertEqual(len(set(ids)), 4)
        # The archived id is the beginning of the new one.
        self.place.reprise("rollback", ids[0], status=64)
        self.place.reprise("rollback", last)
        self.assertEqual(self.target.read_text().strip(), "b3")

    def test_the_runs_that_an_earlier_release_has_archived_are_learnt(self):
        first = self.release("returns", "a")
        self.release("another", "b")
        self.assertIn(first, self.archive())
        self.sql("DELETE FROM archived")
        self.assertEqual(self.archive(), [])
        self.assertNotEqual(self.release("returns", "c"), first)


@pytest.mark.usefixtures("postgres")
class SharedRunIDs(RunIDs):
    pass


class StoredIDs(ServedTest):
    """RECORD=VERSION saves a state whose first run, named by the file, was archived."""

    def start(self, letter):
        self.place.reprise("run", "work", f"--start-key={letter * 32}-{'b' * 32}")
        return self.place.runs()[0]["run"]

    def test_an_id_that_an_earlier_version_has_archived_is_not_given_out(self):
        self.place.write("work", "step s { check `true` }")
        state = self.place.directory / "state"
        state.mkdir(mode=0o700)
        if version := os.environ.get("RECORD"):
            archived = self.start("a")
            self.start("c")
            self.place.reprise("archive", "--older-than=0", "--to=old")
            (state / "people").touch()
            return save(self.place, None, FIXTURES / "archived" / f"{version}_{archived}")
        (file,) = FIXTURES.glob("archived/2027-01_*.sqlite")
        load(self.place, None, file)
        archived, new = file.stem.split("_")[1], self.start("a")
        self.assertTrue(new.startswith(archived) and new != archived, new)


class TwoStates(ServedTest):
    """One key gives both states the same id, as a schedule that both have does."""

    def setUp(self):
        super().setUp()
        self.target, self.data = self.place.directory / "app.conf", self.place.directory / "data"
        self.target.write_text("first")
        self.data.mkdir()
        self.place.write(
            "work",
            f"""input v: string
            step put {{ write "{self.target}" {{ content "$v" }} }}
            step clear {{ stash "{self.data}/*" }}
            step q {{ confirm "Go?" }}""",
        )

    def start(self, state, *words, status=0):
        (self.data / state).touch()
        key = f"--start-key={'a' * 32}-{'b' * 32}"
        self.reprise(state, "run", "work", key, f"--input=v={state}", *words, status=status)
        return json.loads(self.reprise(state, "runs", "--json"))["run"]

    def reprise(self, state, *words, status=0):
        return self.place.reprise(*words, f"--state={state}", status=status)

    def files(self):
        return self.target.read_text().strip(), [file.name for file in self.data.iterdir()]

    def test_each_run_restores_its_own_backup_and_stash(self):
        self.assertEqual(self.start("one", "--yes"), self.start("two", "--yes"))
        self.reprise("two", "rollback", "work", "--yes")
        self.assertEqual(self.files(), ("one", ["two"]))
        (self.data / "two").unlink()
        self.reprise("one", "rollback", "work", "--yes")
        self.assertEqual(self.files(), ("first", ["one"]))

    def test_both_may_be_open_and_one_cleans_up_only_after_itself(self):
        self.start("one", status=75)
        self.start("two", status=75)
        self.reprise("one", "resume", "work", "--yes")
        self.reprise("one", "gc", "--older-than=0")
        self.reprise("one", "stash", "work", "--purge", "--yes")
        self.reprise("two", "resume", "work", "--yes")
        self.reprise("two", "rollback", "work", "--yes")
        self.assertEqual(self.files(), ("one", ["two"]))
        self.assertEqual(self.reprise("one", "stash", "--json"), "")
