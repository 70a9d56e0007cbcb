"""Compares a new limit with what the server uses now."""

from __future__ import annotations

import re

from reprise_patroni.refusal import require

# For each limit, the query for its use, in the limit's own unit.
USES = {
    "max_connections": """SELECT count(*) + current_setting('superuser_reserved_connections')::int
        FROM pg_stat_activity WHERE backend_type = 'client backend'""",
    "max_wal_senders": "SELECT count(*) FROM pg_stat_replication",
    "max_replication_slots": "SELECT count(*) FROM pg_replication_slots",
    "max_prepared_transactions": "SELECT count(*) FROM pg_prepared_xacts",
    "max_logical_replication_workers": "SELECT count(*) FROM pg_subscription WHERE subenabled",
    "max_worker_processes": """SELECT count(*) FROM pg_stat_activity WHERE backend_type !~
        '^(client|autovacuum|wal|background writer|checkpointer|archiver|startup|parallel|io |slotsync)'""",
    "max_slot_wal_keep_size": """SELECT coalesce(ceil(max(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
        ELSE pg_current_wal_lsn() END - restart_lsn) / 1048576), 0) FROM pg_replication_slots""",
}
LOGICAL_SLOTS = "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'"


def require_standbys(setting: str, connected: list[str]) -> None:
    """For a value of synchronous_standby_names."""
    counted = re.fullmatch(r"(?i)\s*(?:any|first)?\s*(\d+)\s*\((.*)\)\s*", setting)
    count, listed = (int(counted[1]), counted[2]) if counted else (1, setting)
    names = {name.strip('"').lower() for name in re.findall(r'"[^"]*"|[^\s,]+', listed)}
    found = [one for one in connected if names & {one.lower(), "*"}]
    require(
        not names or len(found) >= count,
        f"every commit would hang: synchronous_standby_names needs {count} of {listed},"
        f" but the standbys are {', '.join(connected) or 'none'}",
    )
