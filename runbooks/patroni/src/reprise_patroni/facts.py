"""What is known about a member. `examine` writes these facts, and `diagnosis` reads them."""

from __future__ import annotations

import json
import re
from typing import Literal

Contents = Literal["", "none", "partial", "database", "unreadable"]


class Facts:
    """An instance stores only the facts that were collected. The others read as their defaults."""

    # From the service manager. `container` is the state of the service, in Docker's words.
    manager: Literal["", "systemd", "docker"] = ""
    docker: Literal["", "unused", "up", "down", "unknown"] = ""
    container: str = ""
    restarts: int = 0
    mounts: tuple[str, ...] = ()
    # From the data directory.
    owner: str = ""
    service_owner: str = ""
    postgres: bool = False
    data: Contents = ""
    identifier: str = ""
    disk_paused: bool = False
    # The unfinished runs that have put this data in place.
    replaced_by: tuple[str, ...] = ()
    # Only quoted, in the first site's report.
    unit: str = ""
    complaint: str = ""
    # From the configuration.
    inspected: bool = False
    config_error: str = ""
    member_name: str = ""
    version: str = ""
    scope: str = ""
    namespace: str = ""
    bootstrap: Literal["", "usable", "empty", "absent"] = ""
    bootstrap_nested: bool = False
    nofailover: bool = False
    nostream: bool = False
    waldir_in_data: bool = False
    locale: str = ""
    locale_known: bool = True
    raft_self: str = ""
    raft_data_dir: str = ""
    raft_journal: bool = False
    raft_partners: tuple[str, ...] = ()
    # From the network.
    closed: tuple[str, ...] = ()
    dcs_closed: tuple[str, ...] = ()
    # "MEMBER<tab>REASON" for each advertised address to which this host can't connect.
    rest_closed: tuple[str, ...] = ()
    sql_closed: tuple[str, ...] = ()
    # From the REST API.
    rest_error: str = ""
    role: str = ""
    state: str = ""
    replication: str = ""
    unlocked: bool = False
    rest_paused: bool = False
    # From the DCS.
    dcs_read: bool = False
    dcs_error: str = ""
    dcs_leader: str = ""
    dcs_paused: bool = False
    initialize: str = ""
    # "NAME<tab>RUN<tab>FORMER VALUE" for each setting that a run has yet to restore.
    temporary: tuple[str, ...] = ()
    # What this member advertises there.
    rest_address: str = ""
    sql_address: str = ""
    # Where the leader of a standby cluster gets its WAL.
    standby_source: Literal["", "stream", "archive"] = ""
    # The members that synchronous mode allows to be promoted, or none if it is off.
    synchronous: tuple[str, ...] = ()
    maximum_lag: int = 1 << 20
    checks_timeline: bool = False
    # From SQL, over a new connection. `sql` is empty unless that has answered.
    sql: Literal["", "primary", "replica"] = ""
    received: int = 0
    # Where replay has come to. The `position` of a member that does not stream is where its last
    # record starts, which for a switch of the WAL segment is up to a segment earlier.
    replayed: int = 0
    has_restore_command: bool = False
    awaits_delay: bool = False
    # Its synchronous_commit lets a commit return before a standby has it.
    commits_locally: bool = False
    connections_full: bool = False
    wraparound: str = ""
    # With fewer transaction IDs left, PostgreSQL refuses writes.
    last_transactions: int = 3_000_000
    invalid_settings: tuple[str, ...] = ()
    segment_size: int = 0
    # Where the oldest segment in pg_wal begins, and the last one that was archived.
    oldest_position: int = 0
    archived_position: int = 0
    archived_seconds: int = 0
    # "NAME<tab>BYTES" that each connected standby has yet to flush, and to replay.
    unflushed: tuple[str, ...] = ()
    unreplayed: tuple[str, ...] = ()
    # From several samples.
    advances: bool = False
    replay_stalled: str = ""
    stalled_standbys: tuple[str, ...] = ()
    commits_hang: bool = False
    # From the logs, the installation, the WAL and SQL.
    huge_pages: str = ""
    connections: str = ""
    loop: int = 0
    failure: str = ""
    errors: tuple[str, ...] = ()
    missing_program: str = ""
    watchdog_missing: str = ""
    data_dir: str = ""
    data_mode: int = 0
    disk_free: int = 0
    disk_percent: int = 0
    was_primary: bool = False
    timeline: int = 0
    # "TIMELINE POSITION" for each earlier timeline: where this member left it.
    forks: tuple[str, ...] = ()
    position: int = 0
    unarchived: int = 0
    unarchived_seconds: int = 0
    sql_error: str = ""
    archive_failed: bool = False
    replay_paused: bool = False
    apply_delay: str = ""
    delay_error: str = ""
    read_only: bool = False
    awaits_standby: bool = False
    slots: tuple[str, ...] = ()
    lagging: tuple[str, ...] = ()
    dcs_alarms: tuple[str, ...] = ()
    alarms_error: str = ""
    dcs_members: tuple[str, ...] = ()
    dcs_position: int = 0
    dcs_timeline: int = 0
    leader_closed: str = ""

    def to_json(self) -> str:
        return json.dumps(vars(self))

    def add(self, other: Facts) -> None:
        vars(self).update(vars(other))

    def add_json(self, text: str) -> bool:
        """Adds the valid facts of a JSON object. Returns whether it holds nothing else."""
        try:
            items = json.loads(text).items()
        except (ValueError, AttributeError, RecursionError):
            return False
        valid = {name: value for name, value in items if is_valid(name, value)}
        for name, value in valid.items():
            setattr(self, name, tuple(map(str, value)) if isinstance(value, list) else value)
        return len(valid) == len(items)


def is_valid(name: str, value: object) -> bool:
    if name not in Facts.__annotations__:
        return False
    default = getattr(Facts, name)
    if not isinstance(value, list):
        return type(value) is type(default)
    if name == "forks":
        return all(re.fullmatch(r"\d+ \d{1,20}", str(fork)) for fork in value)
    return isinstance(default, tuple)
