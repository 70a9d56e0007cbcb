"""Where the versions of Patroni and PostgreSQL differ."""

import json
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import test_topology
from recordings import recorded
from test_diagnosis import judge

from reprise_patroni.access.dcs import readable
from reprise_patroni.diagnosis.outlook import write_obstacle
from reprise_patroni.diagnosis.overview import lag_of
from reprise_patroni.postgres import needs
from reprise_patroni.refusal import Refusal
from reprise_patroni.replacement import archive, base, upgrade_plan
from reprise_patroni.replacement.plan import Plan
from reprise_patroni.rollout.restart import Restarting
from reprise_patroni.rollout.survey import Survey
from reprise_patroni.rollout.versions import Versions


def installed(version):
    return mock.patch.dict("sys.modules", {"patroni.version": mock.Mock(__version__=version)})


class Diagnosis(unittest.TestCase):
    def test_a_replica_that_has_replayed_a_whole_segment_is_not_behind(self):
        cluster = recorded("healthy-nostream")
        end = max(max(m.position, m.dcs_position) for m in cluster.members)
        replica = {"position": end - (15 << 20), "received": 0, "replayed": end}
        found = judge("healthy-nostream", pg2={"nofailover": True}, pg3=replica)
        self.assertEqual(found, ("healthy", ""))
        cluster.members[2].add_facts(json.dumps(replica))
        self.assertEqual(lag_of(cluster.members[2], cluster), 0)

    def test_version_17_quotes_the_names_of_parameters(self):
        senders = (
            "FATAL:  could not connect to the primary server: FATAL:  number of requested standby"
            ' connections exceeds "max_wal_senders" (currently 10)'
        )
        level = 'FATAL:  WAL streaming ("max_wal_senders" > 0) requires "wal_level" to be "replica"'
        for name, error in {"wal-senders-exhausted": senders, "bad-parameter": level}.items():
            self.assertEqual(judge(name, pg3={"errors": [error]})[0], name)

    def test_version_13_accepts_writes_for_longer(self):
        facts = {"sql": "primary", "wraparound": "database a has 2000000 transaction IDs left"}
        for more, obstacle in (({}, "wraparound"), ({"last_transactions": 1000000}, "")):
            cluster = recorded("healthy", pg1={**facts, **more})
            self.assertEqual(write_obstacle(cluster.members[0]), obstacle)

    def test_early_patroni_3_names_the_wrong_api_of_etcd(self):
        error = "Failed to get list of machines from http://pg1:2379/v2: 404 page not found"
        self.assertIn("/v2", readable(error, {"etcd": {}}))
        self.assertNotIn("/v2", readable(error, {"etcd3": {}}))


class Rollouts(test_topology.Case):
    def run_patroni(self, version):
        for status in self.status.values():
            status["patroni"]["version"] = version

    def test_a_decrease_is_found_without_pending_restart_reason(self):
        self.run_patroni("3.2.2")
        self.status["pg1"]["pending_restart"] = True
        for value, strategy in (("50", "first"), ("100", "switch"), ("200", "switch")):
            printed = json.dumps({"max_connections": {"old_value": "100", "new_value": value}})
            with mock.patch.object(Survey, "_output", return_value=printed):
                commands = self.on("pg2", Restarting, self.survey())
            self.assertEqual(commands.strategy("restarted", "false"), strategy)

    def test_without_the_leader_a_library_that_the_replica_lacks_is_still_needed(self):
        commands = self.on("pg2", Versions, self.survey())
        commands._leader = mock.Mock(side_effect=Refusal("no pg_hba.conf entry"))
        named = {needs.FUNCTIONS: ["$libdir/postgis"], needs.CONFIGURED: ["auto_explain"]}
        commands.member = mock.Mock(
            column=lambda query, *_: named.get(query, []),
            rows=lambda *_: [],
            databases=lambda: {"5": "app"},
            execute=lambda _: "160004",
        )
        with mock.patch.object(needs, "load_error", return_value="could not access file"):
            found = needs.Needs(*json.loads(commands.needs()))
        self.assertEqual(found.libraries, ["$libdir/postgis", "auto_explain"])

    def test_a_tag_counts_only_where_patroni_obeys_it(self):
        self.config["synchronous_mode"] = True
        for tag, before, first in (
            ("failover_priority", "3.1.2", "3.2.0"),
            ("sync_priority", "4.0.7", "4.1.0"),
        ):
            self.status["pg2"]["tags"] = {tag: 0}
            for version in (before, first):
                self.run_patroni(version)
                cluster = self.topology()
                self.assertEqual(bool(cluster.never_leads(cluster.member("pg2"))), version == first)

    def test_quorum_mode_is_off_for_patroni_3(self):
        self.config["synchronous_mode"] = "quorum"
        self.assertTrue(self.topology().is_synchronous)
        self.run_patroni("3.3.2")
        self.assertEqual(self.topology().successor("pg2", test_topology.MAX_LAG).name, "pg2")


class Upgrades(unittest.TestCase):
    def planned(self, **plan):
        return upgrade_plan.UpgradePlan(mock.MagicMock(), json.dumps(plan))

    def test_patroni_must_know_the_new_version(self):
        for version, before, first in (
            (16, "3.0.2", "3.0.3"),
            (17, "3.3.2", "3.3.3"),
            (18, "3.3.11", "4.0.7"),
        ):
            with installed(first):
                self.planned(version=version)._check_patroni()
            with installed(before), self.assertRaisesRegex(Refusal, f"install {first} or"):
                self.planned(version=version)._check_patroni()

    def test_a_logical_slot_needs_a_consumer_that_keeps_up(self):
        upgrade = self.planned(old_version=17)
        for word, reason in (("NOT active", "no consumer reads"), ("confirmed", "not caught up")):
            upgrade.member.column = lambda query, word=word: ["feed"] * (word in query)
            with mock.patch("time.monotonic", side_effect=[0, 1000]):
                self.assertRaisesRegex(Refusal, reason, upgrade.check_logical_replication)
        upgrade.member.column = lambda query: []
        upgrade.check_logical_replication()

    def test_a_private_server_gets_only_parameters_that_it_knows(self):
        recent = {"output_plugin_libraries": "wal2json"}
        upgrade = self.planned(parameters={"wal_level": "logical"}, recent=recent)
        with mock.patch.object(base, "parameter_names", {"/old": set(), "/new": set(recent)}.get):
            self.assertEqual(upgrade._parameters("/old"), {"wal_level": "logical"})
            self.assertEqual(upgrade._parameters("/new"), {"wal_level": "logical", **recent})

    def test_replicas_must_not_find_an_old_timeline(self):
        with tempfile.TemporaryDirectory() as data:
            (kept := Path(data, "100%")).mkdir()
            (kept / "000000010000000000000002").touch()
            archive.require_no_old_timeline("cp 100%%/%f %p", data)
            (kept / "00000002.history").touch()
            archive.require_no_old_timeline("true", data)
            with self.assertRaisesRegex(Refusal, "at a new location"):
                archive.require_no_old_timeline("cp 100%%/%f %p", data)

    def test_icu_rules_are_kept(self):
        template = dict.fromkeys(("encoding_name", "datcollate", "datctype", "datlocale"), "x")
        template.update(datlocprovider="i", daticurules="&a < g")
        control = {"Bytes per WAL segment": "16777216", "Data page checksum version": "1"}
        self.assertIn("--icu-rules=&a < g", upgrade_plan.initdb_options(template, control, 18))


class Starts(unittest.TestCase):
    def files_after_start(self, version, *files):
        """Patroni has just begun a server, which has not read the files yet."""
        procedure = object.__new__(base.Replacement)
        procedure.plan = Plan()
        with tempfile.TemporaryDirectory() as directory, installed(version):
            for name in files:
                Path(directory, name).touch()
            with mock.patch.object(base, "has_server", return_value=True):
                procedure._start(directory)
            return os.listdir(directory)

    def test_a_standby_of_early_patroni_3_is_a_standby_of_this_postgres(self):
        self.assertEqual(self.files_after_start("3.0.1", "recovery.conf"), ["standby.signal"])

    def test_a_primary_stays_one(self):
        self.assertEqual(self.files_after_start("3.0.1"), [])

    def test_a_file_that_patroni_has_not_written_stays(self):
        self.assertEqual(self.files_after_start("3.0.2", "recovery.conf"), ["recovery.conf"])
