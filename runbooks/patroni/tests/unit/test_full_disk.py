"""What the overview of a cluster says when a disk is full."""

import tempfile
import unittest
from pathlib import Path
from unittest import mock

from test_diagnosis import judge, recorded

from reprise_patroni.diagnosis.condition import way_to_a_leader
from reprise_patroni.diagnosis.outlook import failover_of
from reprise_patroni.diagnosis.overview import ENGLISH, about_failover, about_writes, rows_of
from reprise_patroni.examine import storage
from reprise_patroni.facts import Facts
from reprise_patroni.postgres import space

FULL = {"disk_percent": 99, "disk_free": 1 << 20}
CROWDED = {"disk_percent": 99, "disk_free": 1 << 30}
WITHOUT_INODES = {"disk_percent": 100, "disk_free": 1 << 30}


class FullDisk(unittest.TestCase):
    def test_no_writes_are_promised(self):
        doubt = "It is UNKNOWN whether writes are accepted. pg1 runs as a primary, but its disk is full."
        for disk in (FULL, WITHOUT_INODES):
            self.assertEqual(about_writes(recorded("healthy", pg1=disk), ENGLISH), doubt)
        crowded = recorded("healthy", pg1=CROWDED)
        self.assertEqual(about_writes(crowded, ENGLISH), "Writes are accepted on pg1.")

    def test_a_split_brain_keeps_its_headline(self):
        text = about_writes(recorded("unmanaged-primary", pg1=FULL), ENGLISH)
        self.assertIn("SEVERAL hosts: pg1, pg2.", text)

    def test_the_table_names_it(self):
        self.assertEqual(
            [row.states for row in rows_of(recorded("healthy", pg1=FULL, pg2=FULL))],
            [["may-refuse", "no-space"], ["streaming", "no-space"], ["streaming"]],
        )

    def test_patroni_promotes_a_member_all_the_same(self):
        cluster = recorded("healthy", pg2=FULL)
        self.assertEqual({m.name for m in failover_of(cluster).candidates}, {"pg2", "pg3"})
        self.assertIn(
            "A failover may FAIL now: Patroni could promote pg2, on a full disk.",
            about_failover(cluster, ENGLISH),
        )

    def test_no_failover_is_forced_onto_it(self):
        one_has_space = way_to_a_leader(recorded("too-far-behind", pg2=FULL))
        self.assertEqual(one_has_space[-1], "  patronictl failover --candidate pg3")
        self.assertEqual(way_to_a_leader(recorded("too-far-behind", pg2=FULL, pg3=FULL)), [])

    def test_it_is_a_cause_on_a_small_volume_too(self):
        self.assertEqual(judge("healthy", pg1={**FULL, "disk_percent": 94})[0], "disk-full")

    def test_a_larger_volume_does_not_hide_it(self):
        facts = Facts()
        usage = mock.patch.object(space, "disk_usage", side_effect=[(99, 1 << 30), (98, 1 << 20)])
        with tempfile.TemporaryDirectory() as data, usage:
            storage.add_directory(facts, Path(data))
        self.assertEqual((facts.disk_percent, facts.disk_free), (98, 1 << 20))
