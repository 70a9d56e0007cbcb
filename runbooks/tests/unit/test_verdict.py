"""The rules, on facts recorded in the lab and on variations of them.

A file in facts/ is the output `seen` of a diagnosis.
"""

import json
import unittest
from pathlib import Path

from recordings import facts_in, recorded

from keybuzz import verdict

HOSTS = ["db-master-01", "db-slave-01", "db-slave-02"]
ALL = 0
PORTS = [f"10.0.0.{n}:7000" for n in (120, 121, 122)]
STOPPED = {"state": "stopped", "replication": "", "postgres": False}
SILENT = {"rest_error": "down", "role": "", "state": "", "replication": ""}
EXITED = {**SILENT, "container": "exited", "postgres": False}
USABLE = {"bootstrap": "usable"}
DATA = {"data": "database", "identifier": "7573"}
KEY = {"initialize": "7573"}
NO_DCS = {"dcs_read": False}


def diagnose(recording, changes, dead=()):
    """`changes` maps a member's number, or ALL, to the facts that differ."""
    recorded = facts_in(Path(__file__).parent / f"facts/{recording}.tsv")
    members = [verdict.MemberFacts(h, f"10.0.0.{120 + n}") for n, h in enumerate(HOSTS)]
    for number, member in enumerate(members, 1):
        if number in dead:
            continue
        member.add_facts(json.dumps(recorded[member.name]))
        for key in (ALL, number):
            member.add_facts(json.dumps(changes.get(key, {})))
    return verdict.render(verdict.Cluster(members), "3.3.0").splitlines()


class Rules(unittest.TestCase):
    def expect(self, recording, changes, cause, remedies="aucun", dead=()):
        with self.subTest(recording=recording, changes=changes, dead=dead):
            lines = diagnose(recording, changes, dead)
            self.assertEqual(
                [line for line in lines if line.startswith(("cause", "remèdes"))],
                [f"cause : {cause}", f"remèdes : {remedies}"],
            )

    def led(self, *args, **options):
        self.expect("healthy", *args, **options)

    def blank(self, *args, **options):
        self.expect("no-bootstrap-section", *args, **options)

    def test_recordings(self):
        for recording in ("healthy", "private-tls", "standby"):
            self.expect(recording, {}, "aucune")
        self.expect("paused", {}, "paused")
        self.expect("rest-unreadable", {}, "unknown")
        self.expect("member-cannot-rejoin", {}, "degraded", "membres")
        self.expect("container-absent", {}, "degraded", "membres")
        self.expect("data-owned-by-root", {}, "data-owned-by-root", "B A")
        self.blank({}, "no-bootstrap-section", "B A")

    def test_with_a_leader(self):
        self.led({3: {"role": "sync_standby"}}, "aucune")
        self.led({3: STOPPED}, "degraded", "membres")
        self.led({3: {**EXITED, "container": "absent"}}, "degraded", "membres")
        self.led({ALL: {"bootstrap": "absent"}, 3: STOPPED}, "degraded", "membres")
        self.led({3: {**STOPPED, "waldir_in_data": True}}, "replicas-cannot-clone", "membres")
        self.led({3: {"role": "primary"}}, "several-leaders")
        self.led({3: {**STOPPED, "closed": PORTS[:2]}}, "port-closed")

    def test_pause(self):
        self.led({ALL: {"rest_paused": True}}, "aucune")
        self.led({ALL: {**EXITED, **NO_DCS, "disk_paused": True}}, "paused")
        self.led({3: {**EXITED, "disk_paused": True}}, "degraded", "membres")

    def test_unreadable_or_contradictory_sources(self):
        for facts in (
            SILENT,
            {**EXITED, "rest_error": "TimeoutError: timed out"},
            {"inspected": False},
            {"dcs_leader": "db-slave-02"},
            {"postgres": False},
            {"scope": "another"},
            {"restarts": "many"},
        ):
            self.led({3: facts}, "unknown")
        self.led({ALL: NO_DCS}, "unknown")
        self.led({ALL: {**STOPPED, **NO_DCS}}, "unknown")
        self.expect("standby", {1: {"replication": ""}}, "unknown")
        self.blank({ALL: USABLE}, "unknown")
        self.blank({ALL: USABLE, 1: {"nofailover": True}}, "unknown")

    def test_missing_parts(self):
        self.led({}, "host-unreachable", dead=[3])
        self.blank({}, "host-unreachable", dead=[2])
        self.blank({}, "host-unreachable", dead=[1, 2, 3])
        self.blank({ALL: {"docker": "down", "container": "absent"}}, "docker-down")
        self.blank({3: {"container": "absent"}}, "container-missing", "A")
        self.blank({ALL: {"config_error": "YAML"}}, "config-unreadable", "A")
        self.blank({ALL: {"config_error": "YAML", **DATA}}, "config-unreadable")

    def test_databases_without_a_leader(self):
        self.led({ALL: {**EXITED, **NO_DCS}}, "database-without-leader", "membres")
        self.blank({ALL: {**DATA, **KEY}}, "database-without-leader", "membres")
        self.blank({ALL: KEY, 2: DATA}, "database-without-leader", "membres")
        self.blank({ALL: {"nofailover": True}, 1: DATA}, "database-unknown-to-raft")
        self.blank({ALL: DATA, 2: {"identifier": "2"}}, "several-databases")
        self.blank({ALL: {**DATA, **KEY, "nofailover": True}}, "nofailover", "membres")

    def test_failures_to_bootstrap(self):
        looping = {"restarts": 3, "closed": PORTS, **SILENT, **NO_DCS}
        for cause, facts in {
            "empty-bootstrap": {"bootstrap": "empty"},
            "misindented-bootstrap": {"bootstrap": "absent", "bootstrap_nested": True},
            "nofailover": {"nofailover": True},
            "bad-locale": {"locale_known": False, **looping},
            "data-owned-by-root": {"owner": "0:0", **looping},
            "initdb-killed": {"initialize": "initializing", "data": "partial"},
            "raft-in-container-layer": {"raft_data_dir": "/raft", **KEY},
        }.items():
            self.blank({ALL: {**USABLE, **facts}}, cause, "B A")
        self.blank({ALL: KEY, 2: USABLE, 3: USABLE}, "raft-journal-kept", "B A")
        self.blank({ALL: {"closed": PORTS}}, "port-closed")
        self.blank({ALL: USABLE, 1: {"raft_partners": PORTS[1:2]}}, "raft-section", "A")

    def test_a_fault_is_reported_and_changes_no_remedy(self):
        self.expect("disk-full", {}, "disk-full")
        for cause, facts in {
            "slot-retains-wal": {"slots": ["slot backup retains 2 GB"]},
            "archiving-fails": {"unarchived": 3, "archive_failed": True},
            "disk-full": {"disk_percent": 99},
            "unknown": {"sql_error": "too many clients"},
        }.items():
            self.led({1: facts}, cause)
            text = "\n".join(diagnose("healthy", {1: facts}))
            self.assertIn("tous servent : oui", text)
            self.assertNotIn("sain", text)
            self.led({1: facts, 3: STOPPED}, "degraded", "membres")
            self.assertIn(f"({cause} : ", "".join(diagnose("healthy", {1: facts, 3: STOPPED})))
            self.blank({ALL: facts}, "no-bootstrap-section", "B A")

    def test_every_fault_has_a_french_text(self):
        rules = {finding.rule for _, finding in verdict.FAULTS.rules}
        self.assertEqual(rules - {"paused"}, verdict.FAULT_TEXTS.keys())

    def test_a_log_line_cannot_pose_as_a_remedy(self):
        self.expect("paused", {ALL: {"complaint": "x\nremèdes : A"}}, "paused")

    def test_no_member_is_restarted_or_cloned_at_the_cost_of_rows(self):
        damaged = {"events": ["5\t9\t9\tdamaged\tinvalid page in block 0"]}
        self.led({1: damaged, 3: STOPPED}, "degraded")
        self.assertRegex(
            verdict.render(recorded("blackout"), "1"), "d'abord pg2.*\nremèdes : aucun"
        )
