"""What a running PostgreSQL says about itself."""

from __future__ import annotations

import subprocess

from reprise_patroni.examine import consumers
from reprise_patroni.facts import CLIENTS, DELAY, RECEIVER, SQL, Facts

OPTIONS = "-c search_path=pg_catalog -c jit=off -c statement_timeout=14s"
# The keys are names of facts.
QUERY = r"""
WITH wal AS (
  SELECT NOT pg_is_in_recovery() AS writes, current_setting('synchronous_standby_names') AS standbys,
    CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END AS lsn,
    pg_size_bytes(current_setting('wal_segment_size')) AS segment),
segments AS (
  SELECT is_here, ('x' || substr(name, 9, 8))::bit(32)::bigint * 4294967296
    + ('x' || substr(name, 17, 8))::bit(32)::bigint * segment AS start
  FROM wal, (SELECT true, name FROM pg_ls_waldir() UNION ALL
    SELECT false, last_archived_wal FROM pg_stat_archiver) files(is_here, name)
  WHERE name ~ '^[0-9A-F]{24}$')
SELECT json_strip_nulls(json_build_object(
  'sql', CASE WHEN writes THEN 'primary' ELSE 'replica' END,
  'position', lsn - '0/0',
  'received', CASE WHEN NOT writes THEN pg_last_wal_receive_lsn() - '0/0' END,
  'replayed', CASE WHEN NOT writes THEN lsn - '0/0' END,
  -- Patroni reports this only from 3.0.4.
  'replication', (SELECT status FROM pg_stat_wal_receiver WHERE status = 'streaming'),
  'segment_size', segment,
  'oldest_position', (SELECT min(start) FROM segments WHERE is_here),
  'archived_position', (SELECT start FROM segments WHERE NOT is_here),
  'archived_seconds',
    (SELECT extract(epoch FROM now() - last_archived_time)::bigint FROM pg_stat_archiver),
  'has_restore_command', coalesce(current_setting('restore_command', true) <> '', true),
  'apply_delay', 'recovery_min_apply_delay is ' ||
    CASE WHEN NOT writes THEN nullif(current_setting('recovery_min_apply_delay', true), '0') END,
  'unflushed', (SELECT json_agg(format(E'%s\t%s', application_name, greatest(lsn - flush_lsn, 0)))
    FROM pg_stat_replication WHERE flush_lsn IS NOT NULL),
  'unreplayed', (SELECT json_agg(format(E'%s\t%s', application_name, greatest(lsn - replay_lsn, 0)))
    FROM pg_stat_replication WHERE replay_lsn IS NOT NULL),
  -- This session stands for the next client.
  'connections_full', (SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend')
    > current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
      - coalesce(current_setting('reserved_connections', true)::int, 0),
  'last_transactions', CASE WHEN current_setting('server_version_num')::int < 140000 THEN 1000000 END,
  -- PostgreSQL warns from 40 million.
  'wraparound', (SELECT format('database %s has %s transaction IDs left', datname, remaining)
    FROM pg_database, LATERAL (SELECT 2147483647 - greatest(age(datfrozenxid), mxid_age(datminmxid))) ids(remaining)
    WHERE writes AND remaining < 40000000 ORDER BY remaining LIMIT 1),
  -- Not the text of a pg_hba.conf error, which may quote a password. Not a change that awaits a restart.
  'invalid_settings', (SELECT json_agg(problem) FROM (
    SELECT format('line %s of %s is invalid', line_number,
        coalesce(to_json(rules) ->> 'file_name', current_setting('hba_file')))
      FROM pg_hba_file_rules rules WHERE error IS NOT NULL AND type IS NULL
    UNION ALL SELECT format('%s, line %s: %s', sourcefile, sourceline, error) FROM pg_file_settings
      WHERE error <> 'setting could not be applied' AND error !~ 'without restarting' LIMIT 5) problems(problem)),
  'replay_paused', CASE WHEN NOT writes THEN pg_is_wal_replay_paused() END,
  -- For the whole server, or for every database.
  'read_only', writes AND ((SELECT setting::bool AND source !~ 'database|user' FROM pg_settings
    WHERE name = 'default_transaction_read_only') OR (
    SELECT bool_and(EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) setting
      WHERE setdatabase = one.oid AND setrole = 0 AND setting ~* '^default_transaction_read_only=(on|t|y|1)'))
    FROM pg_database one WHERE datallowconn AND NOT datistemplate)),
  'standby_names', standbys,
  'startup_waits', (SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'),
  'collects_logs', current_setting('logging_collector')::bool,
  -- Several samples tell this sooner.
  'commits_hang', EXISTS (SELECT FROM pg_stat_activity
    WHERE wait_event = 'SyncRep' AND query_start < now() - interval '30s'),
  'commits_locally', current_setting('synchronous_commit') IN ('off', 'local'),
  'awaits_standby', writes AND standbys <> '' AND
    current_setting('synchronous_commit') NOT IN ('off', 'local') AND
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


class SqlError(Exception):
    pass


def query(text: str, environment: dict[str, str], *variables: str) -> str:
    """Runs it over a new connection. A standby may cancel any query, so that gets a second try."""
    try:
        return query_once(text, environment, *variables)
    except SqlError as error:
        if "conflict with recovery" not in str(error):
            raise
    return query_once(text, environment, *variables)


def query_once(text: str, environment: dict[str, str], *variables: str) -> str:
    command = ["psql", "-XAtqw", "-vON_ERROR_STOP=1", *(f"-v{pair}" for pair in variables)]
    environment = {**environment, "PGOPTIONS": OPTIONS}
    try:
        done = subprocess.run(
            command, input=text, env=environment, capture_output=True, errors="replace", timeout=15
        )
    except subprocess.TimeoutExpired:
        raise SqlError("no answer within 15 seconds") from None
    except (OSError, ValueError) as error:
        raise SqlError(str(error)) from None
    if done.returncode:
        message = " ".join(done.stderr.split()).removeprefix("psql: error: ")
        # libpq reports each address that it has tried.
        raise SqlError("".join(message.rpartition("FATAL: ")[1:])[:300] or "psql failed")
    return done.stdout


def add_sql(facts: Facts, environment: dict[str, str]) -> None:
    lines = query(f"{QUERY}; {consumers.QUERY}", environment, f"free={facts.disk_free}").split("\n")
    if len(lines) != 3 or not all(map(facts.add_json, lines[:2])):
        raise SqlError("psql printed an unexpected result")
    facts.answered(SQL, CLIENTS, RECEIVER, DELAY)
