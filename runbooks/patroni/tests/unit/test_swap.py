"""Real directories are exchanged, with an interruption before each rename in turn."""

import itertools
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from reprise_patroni.postgres import places, swap
from reprise_patroni.refusal import Refusal

# The mount points, and the new name of the data directory.
LAYOUTS = [
    ([], "data"),
    ([], "17/data"),
    (["data"], "data"),
    (["data", "wal", "space"], "data"),
    (["data/pg_wal"], "data"),
    (["data", "data/pg_wal"], "data"),
]
FILES = ("global/pg_control", "base/1", "PG_VERSION", "pg_wal/segment", "pg_tblspc/9/PG_15/2")


class Crash(Exception):
    pass


class Member:
    def __init__(self, home, mounts, final):
        self.data, self.final = home / "data", home / final
        self.fill(
            self.data, home / "space", None if "data/pg_wal" in mounts else home / "wal", "old"
        )
        self.data.chmod(0o750)
        (self.data / "lost+found").mkdir()
        self.places = [
            places.place(kind, path, str(self.final) if kind == "data" else path, "run")
            for path, kind in places.present_directories(str(self.data)).items()
        ]
        places.check_contents_movable(self.places)
        swap.stage(self.places)
        staged = {one.kind: Path(one.staged) for one in self.places}
        self.fill(staged["data"], staged["tablespace"], staged["wal"], "new")

    def fill(self, data, space, wal, text):
        (data / "pg_tblspc").mkdir(parents=True)
        for link, target in (("pg_tblspc/9", space), ("pg_wal", wal)):
            if target:
                target.mkdir(exist_ok=True)
                is_relative = text == "old" and link == "pg_wal"
                (data / link).symlink_to("../wal" if is_relative else target)
        for name in FILES:
            (data / name).parent.mkdir(exist_ok=True)
            (data / name).write_text(text)


def contents(directory):
    return {Path(directory, name).read_text() for name in FILES}


class Swapping(unittest.TestCase):
    def interrupted(self, operations, check):
        self.enterContext(mock.patch.object(os, "fsync"))
        for mounts, final in LAYOUTS:
            for allowed in itertools.count():
                with tempfile.TemporaryDirectory() as name:
                    home = Path(name).resolve()
                    points = ["/", *(str(home / mount) for mount in mounts)]
                    with mock.patch.object(places, "mount_points", return_value=points):
                        member = Member(home, mounts, final)
                        renames = self.perform(operations, member, allowed)
                    check(member)
                if renames <= allowed:
                    break

    def perform(self, operations, member, allowed):
        rename, count = os.rename, itertools.count()

        def rename_or_crash(*paths):
            # Whenever Patroni could start a directory, it is whole. It never finds one empty.
            for directory in (member.data, member.final):
                if (directory / "global").exists():
                    self.assertEqual(len(contents(directory)), 1)
            self.assertTrue(
                not member.data.exists() or set(os.listdir(member.data)) - {"lost+found"}
            )
            if next(count) == allowed:
                raise Crash
            rename(*paths)

        with mock.patch.object(os, "rename", rename_or_crash):
            for operation in operations:
                try:
                    operation(member.places)
                except Crash:
                    pass
                operation(member.places)
        return next(count)

    def test_the_new_data_takes_the_place_of_the_former(self):
        def check(member):
            self.assertEqual(contents(member.final), {"new"})
            self.assertEqual(contents(member.places[0].aside), {"old"})
            self.assertEqual(member.final.stat().st_mode & 0o777, 0o750)
            self.assertEqual(
                [n for n in os.listdir(member.final) if "reprise" in n or ".new" in n], []
            )

        self.interrupted([swap.set_aside, swap.put_in_place, swap.set_aside], check)

    def test_the_former_data_is_put_back(self):
        def check(member):
            self.assertEqual(contents(member.data), {"old"})
            left = [
                p for p in member.data.parent.rglob("*") if "-run" in p.name or "reprise" in p.name
            ]
            self.assertEqual(left, [])

        self.interrupted([swap.set_aside, swap.discard, swap.put_back], check)

    def test_a_mount_point_among_the_relations_is_refused(self):
        with tempfile.TemporaryDirectory() as data:
            with mock.patch.object(places, "mount_points", return_value=["/", f"{data}/base"]):
                with self.assertRaisesRegex(Refusal, "base is a mount point"):
                    places.check_contents_movable([places.beside("data", data, data, "run")])
