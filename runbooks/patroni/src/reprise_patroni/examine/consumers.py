"""The query for what applications and other readers experience. It reads no statement and no table."""

# The keys are names of facts.
QUERY = r"""
WITH RECURSIVE waiters AS MATERIALIZED (
  SELECT pid, usename, locktype, pg_blocking_pids(pid) AS blockers,
    -- PostgreSQL 13 has no waitstart.
    now() - coalesce((to_json(locks) ->> 'waitstart')::timestamptz, query_start) AS waited
  FROM pg_locks locks JOIN pg_stat_activity USING (pid) WHERE NOT granted),
chains(waiter, blocker) AS (
  -- CREATE INDEX CONCURRENTLY waits for virtual transactions by design.
  SELECT pid, unnest(blockers) FROM waiters WHERE locktype <> 'virtualxid'
  UNION SELECT waiter, next FROM chains JOIN waiters ON pid = blocker, unnest(blockers[1:3]) next),
queues AS (
  SELECT blocker, count(*) AS length, max(waited) AS longest, string_agg(DISTINCT usename, ', ') AS users,
    -- Applications elect a leader by waiting for an advisory lock.
    max(waited) > '10s' AND (count(*) >= 5 OR bool_or(locktype <> 'advisory')) AS is_fault
  FROM chains JOIN waiters ON pid = waiter WHERE blocker NOT IN (SELECT pid FROM waiters) GROUP BY blocker
  HAVING max(waited) > '1s' ORDER BY is_fault DESC, length DESC LIMIT 3),
waits AS (
  SELECT is_fault, format('%s blocks %s session%s of %s, for up to %s s',
    CASE WHEN blocker = 0 THEN format('a prepared transaction (the oldest is %L)',
      (SELECT gid FROM pg_prepared_xacts ORDER BY prepared LIMIT 1))
    ELSE format('process %s (%s)', blocker, concat_ws(', ', nullif(backend_type, 'client backend'),
      usename || ' on ' || datname, nullif(application_name, ''), 'from ' || host(client_addr),
      state || ' for ' || extract(epoch FROM now() - state_change)::int || ' s')) END,
    length, CASE WHEN length > 1 THEN 's' END, left(users, 100), extract(epoch FROM longest)::int) AS wait
  FROM queues LEFT JOIN pg_stat_activity ON pid = blocker),
clients AS (SELECT * FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()),
databases AS (
  SELECT datname, EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) setting
    WHERE setdatabase = one.oid AND setrole = 0
      AND setting ~* '^default_transaction_read_only=(on|t|y|1)') AS is_read_only
  FROM pg_database one WHERE datallowconn AND NOT datistemplate AND NOT pg_is_in_recovery())
SELECT json_strip_nulls(json_build_object(
  'blockers', (SELECT json_agg(wait) FROM waits WHERE is_fault),
  'short_waits', (SELECT json_agg(wait) FROM waits WHERE NOT is_fault),
  'limits_reached', (SELECT json_agg(format('%s uses all of its %s connections', name, most)) FROM (
    SELECT 'role ' || rolname, rolconnlimit FROM pg_roles WHERE NOT rolsuper AND rolconnlimit > 0
      AND rolconnlimit <= (SELECT count(*) FROM clients WHERE usename = rolname)
    UNION ALL SELECT 'database ' || datname, datconnlimit FROM pg_database WHERE datconnlimit > 0
      AND datconnlimit <= (SELECT count(*) FROM clients WHERE datid = oid) LIMIT 5) limits(name, most)),
  'oldest_transaction', (SELECT format('process %s (%s), for %s s', pid,
      concat_ws(', ', usename, nullif(application_name, ''), state), extract(epoch FROM now() - xact_start)::int)
    FROM clients WHERE xact_start < now() - interval '2s' ORDER BY xact_start LIMIT 1),
  'lost_slots', (SELECT json_agg(slot_name) FROM pg_replication_slots slots
    WHERE to_json(slots) ->> 'wal_status' = 'lost'),
  'read_only_databases', array(SELECT datname FROM databases WHERE is_read_only LIMIT 10),
  'has_writable_data', EXISTS (SELECT FROM databases WHERE NOT is_read_only AND
    (datname <> current_database() OR EXISTS (SELECT FROM pg_class WHERE oid >= 16384 AND relkind = 'r'))),
  'clones', (SELECT json_agg(format(E'%s\t%s', host(client_addr), wait_event))
    FROM pg_stat_activity WHERE pid IN (SELECT pid FROM pg_stat_replication WHERE state = 'backup')),
  'remarks', array(
    SELECT 'a restart is pending for ' || string_agg(name, ', ') FROM pg_settings WHERE pending_restart
      HAVING count(*) > 0
    UNION ALL SELECT format('the logical slot %s has no consumer', slot_name) FROM pg_replication_slots
      WHERE slot_type = 'logical' AND NOT active AND NOT pg_is_in_recovery()
    UNION ALL SELECT format('transaction %L has been prepared for over a minute', gid)
      FROM pg_prepared_xacts WHERE prepared < now() - interval '1 minute'
    UNION ALL SELECT format('the password of %s has expired', rolname) FROM pg_roles
      WHERE rolcanlogin AND rolvaliduntil < now() LIMIT 5)))
"""
