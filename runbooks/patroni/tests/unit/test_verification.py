"""The decisions of `verify-backup` that need no cluster."""

import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from reprise_patroni.postgres import places
from reprise_patroni.refusal import Refusal
from reprise_patroni.verification import scratch, trial
from reprise_patroni.verification.archive import Segments

MIB = 1 << 20


class Archive(unittest.TestCase):
    def test_names_and_positions_agree(self):
        for size, name in (
            (16, "00000001000000FF"),
            (4, "00000001000003FF"),
            (1024, "0000000100000003"),
        ):
            segments = Segments(size * MIB)
            self.assertEqual(segments.start("00000007" + name), (2 << 32) - size * MIB)
            self.assertEqual(segments.suffix((2 << 32) - 1), name)

    def test_an_abandoned_timeline_counts_only_up_to_its_fork(self):
        segments, newest = Segments(16 * MIB), "000000010000000000000009"
        self.assertEqual(segments.usable_end(newest, 1, {}), 160 * MIB)
        self.assertEqual(segments.usable_end(newest, 2, {1: 50 * MIB}), 48 * MIB)
        self.assertEqual(segments.usable_end(newest, 2, {1: 500 * MIB}), 160 * MIB)
        with self.assertRaisesRegex(Refusal, "the wrong one"):
            segments.usable_end("000000030000000000000009", 2, {})

    def test_recovery_gets_no_segment_after_the_last(self):
        command = trial.restore_command(["echo", "100%"], "/a b", "00000001000000E0")
        for name, is_fetched in {
            "0000000200000001000000E0": True,
            "000000020000000100000099": True,
            "00000002.history": True,
            "0000000100000001000000E1": False,
            "000000010000000200000000": False,
        }.items():
            code = command.replace("%f", name).replace("%p", "p").replace("%%", "%")
            done = subprocess.run(["sh", "-c", code], capture_output=True, text=True)
            fetch = f"100% --pg1-path=/a b archive-get {name} p\n"
            self.assertEqual((done.returncode, done.stdout), (0, fetch) if is_fetched else (1, ""))


class Scratch(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.path = self.home / "scratch"

    def test_what_a_crash_has_left_is_removed_and_so_is_a_failure(self):
        (self.path / "data").mkdir(parents=True)
        (self.path / scratch.MARK).touch()
        with self.assertRaises(KeyError), scratch.claimed(str(self.path)):
            self.assertEqual(os.listdir(self.path), [scratch.MARK])
            (self.path / "data").mkdir()
            raise KeyError
        self.assertFalse(self.path.exists())

    def test_other_files_and_another_runs_stay(self):
        with scratch.claimed(str(self.path)):
            (self.path / "data").mkdir()
            with self.assertRaisesRegex(Refusal, "another run"), scratch.claimed(str(self.path)):
                pass
            self.assertTrue((self.path / "data").exists())
        (self.path / "data").mkdir(parents=True)
        with self.assertRaisesRegex(Refusal, "something else"), scratch.claimed(str(self.path)):
            pass
        self.assertTrue((self.path / "data").exists())

    def test_a_chosen_directory_is_outside_the_data(self):
        (self.home / "data/base").mkdir(parents=True)
        (self.home / "link").symlink_to("data/base")
        with self.assertRaisesRegex(Refusal, "is inside"):
            scratch.location(f"{self.home}/data", f"{self.home}/link")
        self.assertEqual(scratch.location(f"{self.home}/data", ""), f"{self.home}/data.verify")

    def test_a_disk_that_fills_stops_the_work(self):
        with (
            mock.patch.object(places, "RESERVE", 1 << 70),
            mock.patch.object(scratch, "WATCH_SECONDS", 0.01),
        ):
            with (
                self.assertRaisesRegex(Refusal, "MiB free"),
                scratch.sparing_the_disk(str(self.home)),
            ):
                time.sleep(60)
