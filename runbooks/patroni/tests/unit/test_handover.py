"""A standby builds the new cluster from the primary's handover and its own relations."""

import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from reprise_patroni.postgres import handover
from reprise_patroni.refusal import Refusal

SEGMENT = "0" * 23 + "5"


def fill(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


def contents(directory):
    return {
        str(p.relative_to(directory)): p.read_text() for p in directory.rglob("*") if p.is_file()
    }


class Handover(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        old, new = self.home / "old", self.home / "new"
        fill(old, dict.fromkeys(("base/1/100", "base/1/100_vm", "base/1/101"), "primary"))
        self.own = {"base/5/1259": "catalog", "base/5/201_init": "", f"pg_wal/{SEGMENT}": "wal"}
        fill(new, {**self.own, "postmaster.opts": "", "pg_wal/" + "0" * 23 + "4": "older"})
        for source, target in (("100", "200"), ("100_vm", "200_vm"), ("101", "201")):
            os.link(old / "base/1" / source, new / "base/5" / target)
        handover.pack(str(old), str(new), (14, 15), {"segment": SEGMENT}, f"{self.home}/file")

    def adopt(self, files):
        old, new = self.home / "standby", self.home / "staged"
        fill(old, files)
        new.mkdir()
        relations = handover.unpack(f"{self.home}/file", str(new))["relations"]
        handover.adopt(
            relations, str(old), 14, str(new), lambda path, file: os.link(old / path, file)
        )
        return contents(new)

    def test_the_standby_takes_its_own_forks_and_nothing_unlogged(self):
        found = self.adopt({"base/1/100": "a", "base/1/100.1": "b", "base/1/1000": "other"})
        self.assertEqual(found, {**self.own, "base/5/200": "a", "base/5/200.1": "b"})

    def test_a_missing_relation_is_noticed(self):
        with self.assertRaisesRegex(Refusal, "lacks the relation base/1/100"):
            self.adopt({"base/1/100_vm": ""})

    def test_no_path_leads_outside(self):
        for path in ("../x", "/etc/x", "a/../../x"):
            self.assertRaises(Refusal, handover.checked, path)

    def test_a_copy_is_repeated_only_if_the_file_may_have_changed(self):
        source, copy = self.home / "source", self.home / "copy"
        source.write_text("one")
        written = source.stat().st_mtime_ns
        self.enterContext(mock.patch("time.time_ns", return_value=written))
        handover.refresh(str(source), str(copy))
        # A write within the clock's resolution.
        source.write_text("two")
        os.utime(source, ns=(0, written))
        handover.refresh(str(source), str(copy))
        self.assertEqual(copy.read_text(), "two")
        os.utime(source, ns=(0, 10**18))
        handover.refresh(str(source), str(copy))
        copied = copy.stat().st_ctime_ns
        handover.refresh(str(source), str(copy))
        self.assertEqual(copy.stat().st_ctime_ns, copied)
