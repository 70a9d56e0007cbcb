"""The diagnosis, on the facts recorded in the lab and on variations of them."""

import tempfile
import unittest
from pathlib import Path

from recordings import recorded

from reprise_patroni.diagnosis.causes import FAULTS, diagnose, verdict_on
from reprise_patroni.diagnosis.outlook import failover_of
from reprise_patroni.diagnosis.repairs import repairs_or_reason
from reprise_patroni.examine.log_formats import Clock
from reprise_patroni.examine.logs import dated_lines, latest_errors, lines_since

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
OUTAGES = {
    name: (causes, "" if repairs == "-" else repairs)
    for line in (HERE / "outages.tsv").read_text().splitlines()[1:]
    for name, causes, repairs, *_ in [line.split("\t")]
}


def judge(recording, **changes):
    cluster = recorded(recording, **changes)
    findings = diagnose(cluster)
    repairs = repairs_or_reason(cluster, verdict_on(cluster))[0]
    return " ".join(f.cause for f in findings), " ".join(map("@".join, repairs))


class Diagnosis(unittest.TestCase):
    def test_recordings(self):
        guide = (ROOT / "docs/guide/patroni-symptoms.md").read_text()
        for name, expected in OUTAGES.items():
            with self.subTest(name):
                self.assertEqual(judge(name), expected)
                for cause in expected[0].split():
                    self.assertIn(f"`{cause}`", guide)

    def test_the_guide_names_every_fault(self):
        guide = (ROOT / "docs/guide/patroni-symptoms.md").read_text()
        self.assertEqual([f.cause for _, f in FAULTS.rules if f"`{f.cause}`" not in guide], [])

    def test_recordings_from_docker_and_raft(self):
        """They are from the first site's lab, and named after the argument of lab/break."""
        for name, expected in {
            "healthy": ("healthy", ""),
            "member-stopped": ("patroni-stopped", "start@db-slave-01"),
            "paused": ("paused", "resume@db-master-01"),
            "member-cannot-rejoin": ("data-damaged", ""),
            "no-bootstrap-section": ("no-bootstrap-section", ""),
            "raft-journal-kept": ("stale-initialize-key", ""),
            "initdb-killed": ("initdb-killed", ""),
            "raft-in-container-layer": ("raft-in-container-layer stale-initialize-key", ""),
        }.items():
            self.assertEqual(judge("docker/" + name), expected, name)

    def test_recordings_of_public_reports(self):
        """Patroni's #1611, #2686, #886 and #3115, and #2132 of Crunchy Data's operator."""
        for name, expected in {
            "rewind-role-missing": ("diverged rewind-fails", ""),
            "etcd-login-required": ("dcs-login-refused no-leader", ""),
            "api-on-loopback": ("bad-connect-address", ""),
            "empty-socket-lock": ("lock-file-in-use diverged", ""),
            "sync-pair-lost": ("patroni-stopped no-leader", "lead@pg1 start@pg2"),
        }.items():
            self.assertEqual(judge("public/" + name), expected, name)

    def test_a_diverged_member_is_no_candidate(self):
        failover = failover_of(recorded("public/rewind-role-missing"))
        self.assertEqual([m.name for m in failover.candidates], ["pg2"])

    def test_healthy_needs_every_source(self):
        for facts, cause in (
            ({"sql_error": "too many clients"}, "unknown"),
            ({"rest_error": "timeout"}, "unknown"),
            ({"inspected": False}, "unknown"),
            ({"forks": ["x"]}, "unknown"),
            ({"replication": ""}, "unknown"),
            ({"dcs_read": False}, "dcs-unreachable"),
            ({"docker": ""}, "host-unreachable"),
            ({"dcs_members": ["pg1", "pg2", "pg3", "pg4"]}, "inventory-incomplete"),
            ({"lagging": ["pg2"]}, "replication-lag"),
            ({"replay_paused": True}, "replay-paused"),
        ):
            self.assertEqual(judge("healthy", pg3=facts), (cause, ""))

    def test_a_renamed_member_is_not_missing_from_the_inventory(self):
        found = judge("duplicate-name", pg1={"dcs_members": ["pg1", "pg2", "pg3"]})
        self.assertEqual(found, OUTAGES["duplicate-name"])

    def test_missing_programs_are_no_damage(self):
        errors = ["data dir for the cluster is not empty; consider doing reinitialize"]
        self.assertEqual(judge("binaries-missing", pg3={"errors": errors})[0], "binaries-missing")

    def test_every_cause_is_named(self):
        found = judge("wal-removed", pg1={"disk_percent": 99})
        self.assertEqual(found, ("disk-full wal-removed", ""))

    def test_no_repair_if_a_member_may_have_the_only_copy(self):
        for name in OUTAGES:
            host = "pg2" if name == "dead-host-and-stopped-replica" else "pg3"
            for facts in ({"position": 1 << 50}, {"position": 0}, {"forks": ["1 5"]}):
                self.assertEqual(judge(name, **{host: facts})[1], "", (name, facts))

    def test_a_replica_whose_delay_is_unknown_is_not_started(self):
        self.assertEqual(judge("replica-stopped")[1], "start@pg3")
        self.assertEqual(judge("replica-stopped", pg3={"delay_error": "TimeoutExpired"})[1], "")

    def test_no_repair_lets_a_delayed_replica_run(self):
        for name in ("replica-stopped", "data-permissions", "wal-removed", "paused"):
            for delay in ({"apply_delay": "8h"}, {"delay_error": "OSError"}):
                is_up = name != "paused"
                self.assertEqual(judge(name, pg3={**delay, "postgres": is_up})[1], "", name)

    def test_a_replica_that_receives_nothing_is_no_source(self):
        delayed = {"replication": "", "awaits_delay": True, "unflushed": ["pg2\t0"]}
        found = judge("healthy", pg1={"unflushed": []}, pg3=delayed)
        self.assertIn("replication-detached", found[0])

    def test_the_pause_of_a_run_is_not_ended(self):
        self.assertEqual(judge("paused")[1], "resume@pg1")
        self.assertEqual(judge("paused", pg1={"temporary": ["pause\tab12\tnull"]})[1], "")

    def test_a_delayed_replica_is_left_to_a_person(self):
        found = judge("wal-removed", pg3={"apply_delay": "recovery_min_apply_delay is 8h"})
        self.assertEqual(found, ("wal-removed delayed-replica-stranded", ""))

    def test_a_container_is_not_cloned(self):
        self.assertEqual(judge("wal-removed", pg3={"manager": "docker"}), ("wal-removed", ""))

    def test_a_member_that_streams_has_recovered(self):
        errors = ["FATAL: WAL stream: segment has already been removed"]
        self.assertEqual(judge("healthy", pg3={"errors": errors}), ("healthy", ""))

    def test_a_new_server_makes_replication_errors_obsolete(self):
        lines = ["OSError: in use", "FATAL:  WAL stream: removed", "LOG:  starting PostgreSQL 15"]
        self.assertEqual(latest_errors(lines), lines[:1])

    def test_a_successful_start_makes_start_up_errors_obsolete(self):
        lines = [
            'FATAL:  could not access file "citus"',
            "LOG:  database system is ready to accept",
        ]
        self.assertEqual(latest_errors(lines), [])

    def test_a_failover_is_lossless_only_if_commits_wait(self):
        for is_local in (False, True):
            cluster = recorded("healthy")
            for m in cluster.members:
                m.synchronous, m.commits_locally = ("pg1", "pg2"), is_local
            self.assertEqual(failover_of(cluster).is_lossless, not is_local)

    def test_old_lines_and_statements_are_not_evidence(self):
        with tempfile.NamedTemporaryFile("w") as log:
            log.write(
                "1970-01-01 00:00:01 UTC FATAL:  old\n"
                "1970-01-01 00:00:11 UTC STATEMENT:  SELECT 'FATAL: private'\n"
                "1970-01-01 00:00:12 UTC FATAL:  attempt 1\n"
                "1970-01-01 00:00:13 UTC FATAL:  attempt 2\n"
            )
            log.flush()
            self.assertEqual(
                latest_errors(lines_since(dated_lines(Path(log.name), 10, Clock()), 10)),
                ["FATAL:  attempt 2"],
            )
