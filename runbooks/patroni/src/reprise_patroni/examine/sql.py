"""What a running PostgreSQL says about itself."""

from __future__ import annotations

import subprocess

from reprise_patroni.facts import Facts

# The keys are names of facts.
QUERY = r"""
WITH wal AS (
  SELECT NOT pg_is_in_recovery() AS writes, current_setting('synchronous_standby_names') AS standbys,
    CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END AS lsn)
SELECT json_strip_nulls(json_build_object(
  'position', lsn - '0/0',
  'replication', (SELECT status FROM pg_stat_wal_receiver WHERE status = 'streaming'),
  'replay_paused', CASE WHEN NOT writes THEN pg_is_wal_replay_paused() END,
  'read_only', writes AND current_setting('default_transaction_read_only')::bool,
  'awaits_standby', writes AND standbys <> '' AND
    (SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
      < coalesce(substring(standbys FROM '(\d+) *\(')::int, 1),
  -- Patroni's crash recovery leaves .ready files even if nothing is archived.
  'unarchived', CASE WHEN current_setting('archive_mode') = 'off' THEN 0 END,
  'archive_failed',
    (SELECT last_failed_time > coalesce(last_archived_time, '-infinity') FROM pg_stat_archiver),
  'lagging', (SELECT json_agg(application_name) FROM pg_stat_replication
    WHERE lsn - replay_lsn > 16 * 2^20 AND replay_lag > '1 minute'),
  'slots', (
    SELECT json_agg(format('slot %s retains %s', slot_name, pg_size_pretty(lsn - restart_lsn)))
    FROM pg_replication_slots WHERE lsn - restart_lsn > greatest(32 * 2^20, CASE WHEN active
      THEN :free ELSE least(:free / 10, pg_size_bytes(current_setting('max_wal_size'))) END))))
FROM wal
"""


def add_sql(facts: Facts, environment: dict[str, str]) -> None:
    command = ["psql", "-XAtqw", "-vON_ERROR_STOP=1", f"-vfree={facts.disk_free}"]
    environment = {**environment, "PGOPTIONS": "-c search_path=pg_catalog"}
    try:
        done = subprocess.run(
            command, input=QUERY, env=environment, capture_output=True, text=True, timeout=15
        )
    except (OSError, ValueError, subprocess.SubprocessError) as error:
        facts.sql_error = str(error)
        return
    if done.returncode:
        facts.sql_error = done.stderr[:300] or "psql failed"
    elif not facts.add_json(done.stdout):
        facts.sql_error = "psql printed an unexpected result"
