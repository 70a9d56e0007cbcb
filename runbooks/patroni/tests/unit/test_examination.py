"""The collectors' readers: logs, samples of replication, process titles and the DCS client's errors."""

import json
import os
import tempfile
import time
import unittest
from datetime import UTC, datetime
from pathlib import Path
from unittest import mock

from reprise_patroni.access.dcs import readable
from reprise_patroni.examine.configuration import forbids_failover
from reprise_patroni.examine.log_formats import Clock, named_zone
from reprise_patroni.examine.logs import dated_lines, latest_errors, lines_since
from reprise_patroni.examine.progress import Sample, judge
from reprise_patroni.examine.sessions import holders
from reprise_patroni.facts import SQL, Facts

NOON = int(datetime(2024, 7, 1, 12, tzinfo=UTC).timestamp())


class Logs(unittest.TestCase):
    def errors(self, text, clock=None, name="log", written=None):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), name)
        path.write_text(text)
        os.utime(path, (0, written or time.time()))
        return latest_errors(lines_since(dated_lines(path, NOON, clock or Clock()), NOON))

    def test_each_time_is_read_in_its_own_zone(self):
        for old, new, clock in (
            ("2024-07-01 11:59:59.999 UTC", "2024-07-01 12:00:01.000 UTC", Clock()),
            (
                "2024-07-01 13:59:59 CEST",
                "2024-07-01 14:00:01 CEST",
                Clock(named_zone("Europe/Paris")),
            ),
            (
                "2024-07-01 07:59:59 EDT",
                "2024-07-01 08:00:01 EDT",
                Clock(named_zone("America/New_York")),
            ),
            ("2024-07-01 17:44:59 +0545", "2024-07-01 17:45:01 +0545", Clock()),
            ("2024-07-01 08:59:59 -03", "2024-07-01 09:00:01 -03", Clock()),
            ("2024-07-01 06:59:59 EST", "2024-07-01 07:00:01 EST", Clock(named_zone("EST5"))),
            ("2024-07-01 06:59:59 UTC", "2024-07-01 07:00:01 UTC", Clock(named_zone("UTC+5"))),
            ("07/01/24 11:59:59", "07/01/24 12:00:01", Clock(UTC, "%x %X")),
            ("Mon Jul  1 11:59:59 2024", "Mon Jul  1 12:00:01 2024", Clock(UTC, "%c")),
            ("2024-07-01T11:59:59Z", "2024-07-01T12:00:01Z", Clock()),
            (f"[7] {NOON - 1}.500", f"[7] {NOON + 1}.500", Clock()),
            ("01/Jul/2024 11:59:59", "01/Jul/2024 12:00:01", Clock(UTC, "%d/%b/%Y %T")),
        ):
            text = f"{old} FATAL:  old\n{new} FATAL:  new\n"
            self.assertEqual(self.errors(text, clock), ["FATAL:  new"], new)

    def test_a_time_without_a_year_is_the_latest_that_has_passed(self):
        clock = Clock(UTC, "%b %d %T")
        with mock.patch("time.time", return_value=NOON):
            for day, days_ago in (("Jul 01", 0), ("Feb 29", 123), ("Dec 31", 183)):
                self.assertEqual(clock.time_of(f"{day} 12:00:00 x"), NOON - days_ago * 86400, day)

    def test_json_and_csv(self):
        times = {"old": "2024-07-01 11:00:00.000 UTC", "new": "2024-07-01 13:00:00.000 UTC"}
        records = [
            {"timestamp": at, "error_severity": "FATAL", "message": f'"{word}"'}
            for word, at in times.items()
        ]
        self.assertEqual(self.errors("\n".join(map(json.dumps, records))), ['FATAL:  "new"'])
        record = {"asctime": "2024-07-02 13:00:00,000", "levelname": "CRITICAL", "message": "x"}
        self.assertEqual(self.errors(json.dumps(record)), ["CRITICAL: x"])
        rows = [
            f'{at},,,1,,a.1,1,,{at},,0,FATAL,XX000,"""{word}""",,,,,,"SELECT\nFATAL: 1"'
            for word, at in times.items()
        ]
        self.assertEqual(
            self.errors('torn"\n' + "\n".join(rows), name="log.csv"), ['FATAL:  "new"']
        )

    def test_what_clients_have_sent_is_not_evidence(self):
        for record in (
            "DETAIL:  Failing row contains (null, FATAL: private).",
            'ERROR:  invalid input syntax for type integer: "FATAL: private"',
            "STATEMENT:  SELECT\n\t'FATAL: private'",
            "LOG:  00000: statement: SELECT 'FATAL: private'",
        ):
            self.assertEqual(self.errors(f"2024-07-01 13:00:00 UTC {record}\n"), [], record)
        record = {"error_severity": "ERROR", "message": "a\nFATAL: private"}
        self.assertEqual(self.errors(json.dumps(record)), [])
        old = "2024-07-01 11:00:00 UTC STATEMENT:  a\n\t'2030-01-01 00:00:00'\nOSError: old\n"
        self.assertEqual(self.errors(old), [])

    def test_a_tool_may_quote_the_server(self):
        for line in (
            "2024-07-02 13:00:00,000 INFO:  stderr=pg_rewind: error: target server needs checksums",
            "pg_basebackup: error: could not send command: ERROR:  all replication slots are in use",
        ):
            self.assertEqual(len(self.errors(line)), 1, line)
        self.assertEqual(self.errors("DETAIL:  Failing row contains (pg_rewind: error: a)."), [])

    def test_patronis_format_may_be_another(self):
        for line in ("[CRITICAL] system ID mismatch", "- ERROR - Error creating replica"):
            self.assertEqual(len(self.errors(line)), 1, line)

    def test_clients_do_not_push_out_a_replication_error(self):
        lines = ["FATAL:  could not receive data from WAL stream"]
        lines += [f'FATAL:  role "{"x" * length}" does not exist' for length in range(40)]
        self.assertIn(lines[0], latest_errors(lines))

    def test_streaming_settles_earlier_refusals(self):
        refused = [
            "FATAL:  could not connect to the primary server: Connection refused",
            'FATAL:  could not start WAL streaming: ERROR:  replication slot "a" does not exist',
        ]
        started = ["LOG:  started streaming WAL from primary at 0/3000000 on timeline 1"]
        removed = ["FATAL:  could not receive data from WAL stream: ERROR:  already been removed"]
        self.assertEqual(latest_errors(refused + started), [])
        self.assertEqual(latest_errors(started + refused), refused)
        self.assertEqual(latest_errors(started + removed + started), removed)

    def test_a_log_without_times_counts_while_it_is_written(self):
        self.assertEqual(self.errors("FATAL:  a\n"), ["FATAL:  a"])
        self.assertEqual(self.errors("FATAL:  a\n", written=NOON - 1), [])

    def test_a_failover_priority_of_zero_forbids_a_failover(self):
        for tags, expected in (
            ({"failover_priority": 0}, True),
            ({"failover_priority": 2}, False),
            ({"failover_priority": 0, "nofailover": False}, False),
            ({}, False),
        ):
            self.assertEqual(forbids_failover(tags), expected, tags)


class Progress(unittest.TestCase):
    def judged(self, *changes):
        usual = Sample(100, 100, 7, "", {}, [])
        facts = Facts()
        facts.answered(SQL)
        facts.replication = "streaming"
        return judge(facts, [usual._replace(**change) for change in changes]), facts

    def test_a_receiver_streams_only_if_it_lasts(self):
        for receivers, expected in (
            ((7, 7), "streaming"),
            ((7, 8), ""),
            ((7, 0), ""),
            ((0, 7), ""),
        ):
            _, facts = self.judged(*({"receiver": pid} for pid in receivers))
            self.assertEqual(facts.replication, expected, receivers)

    def test_an_idle_replica_needs_no_further_sample(self):
        self.assertFalse(self.judged({}, {})[0])

    def test_replay_is_stalled_unless_it_moves_or_is_delayed(self):
        behind = {"received": 200, "startup": "RecoveryConflictSnapshot"}
        self.assertEqual(self.judged(behind, behind)[1].replay_stalled, behind["startup"])
        self.assertFalse(self.judged(behind, {**behind, "position": 101})[0])
        self.assertFalse(self.judged(behind, {**behind, "startup": "RecoveryApplyDelay"})[0])

    def test_a_standby_is_stalled_if_it_is_behind_and_stands_still(self):
        _, facts = self.judged(
            {"flushed": {"a": 50, "b": 50, "c": 100}}, {"flushed": {"a": 50, "b": 51, "c": 100}}
        )
        self.assertEqual(facts.stalled_standbys, ("a",))


class Messages(unittest.TestCase):
    def test_sessions_are_grouped(self):
        titles = [
            f"postgres: main: app shop 10.0.0.9({port}) idle in transaction" for port in (1, 2)
        ]
        titles += ["postgres: dba shop [local] SELECT", "postgres: main: checkpointer"]
        titles += ["postgres: main: walsender replicator 10.0.0.2(4) streaming 0/1"]
        self.assertEqual(
            holders(titles),
            "2 of app on shop from 10.0.0.9 (idle in transaction); 1 of dba on shop from [local] (SELECT)",
        )

    def test_the_credentials_of_the_dcs_are_not_quoted(self):
        settings = {"etcd3": {"password": "hunter22"}}
        found = readable("no login at http://root:other@etcd:2379 with hunter22", settings)
        self.assertEqual(found, "no login at http://etcd:2379 with ***")
