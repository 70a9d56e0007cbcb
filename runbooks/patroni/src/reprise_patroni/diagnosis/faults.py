"""Faults that can occur together. Every rule is applied."""

from __future__ import annotations

import re

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.rules import Rules
from reprise_patroni.diagnosis.states import CHOWN, OPEN_PORT, RESUME, ownership

FAULTS = Rules()
rule = FAULTS.add
FULL_PERCENT = 95
ARCHIVE_SECONDS = 600


def replication_error(m: MemberFacts, pattern: str) -> object:
    """Only the latest attempt counts: an earlier obstacle may be gone."""
    line = m.logged("primary server|WAL stream|pg_basebackup: error")
    return (
        m.replication != "streaming"
        and m.role not in ("primary", "master")
        and re.search(pattern, line)
        and line
    )


# The DCS.


@rule(
    "Restore the DCS's quorum, or the network path to it. Do not restart or promote running "
    "members: they recover by themselves. Raft needs Patroni to run on a majority of its nodes."
)
def dcs_unreachable(m: MemberFacts, c: Cluster) -> object:
    return m.scope and not m.dcs_read and "the DCS can't be read from here"


@rule(
    "Run `etcdctl compact REVISION`, `etcdctl defrag --cluster` and `etcdctl alarm disarm`. "
    "Then enable etcd's auto-compaction."
)
def dcs_full(m: MemberFacts, c: Cluster) -> object:
    return "NOSPACE" in m.dcs_alarms and "etcd has raised NOSPACE and rejects writes"


@rule("Run `etcdctl alarm list`.", cause="unknown")
def alarms_unreadable(m: MemberFacts, c: Cluster) -> object:
    return c.all(lambda m: m.alarms_error) and f"etcd's alarms can't be read: {m.alarms_error}"


@rule(RESUME)
def paused(m: MemberFacts, c: Cluster) -> object:
    return c.is_paused and m.scope and "maintenance mode: Patroni starts and promotes nothing"


@rule("Add these members to the inventory.")
def inventory_incomplete(m: MemberFacts, c: Cluster) -> object:
    names = {m.member_name for m in c.members if m.member_name}
    others = sorted(set(m.dcs_members) - names)
    # A member that took another's name leaves its old key in the DCS until that expires.
    return len(names) == len(c.members) and others and f"the DCS also lists {', '.join(others)}"


# A member's installation.


@rule("Give each member its own `name`, then start Patroni.")
def duplicate_name(m: MemberFacts, c: Cluster) -> object:
    twins = c.where(lambda other: other.member_name == m.member_name)
    return m.member_name and len(twins) > 1 and f"it is named {m.member_name}"


@rule("Install PostgreSQL or fix `postgresql.bin_dir`, then restart Patroni.")
def binaries_missing(m: MemberFacts, c: Cluster) -> object:
    return m.missing_program and f"{m.missing_program} was not found"


@rule("Find the other process with `ss -ltnp` and stop it, then start Patroni.")
def port_in_use(m: MemberFacts, c: Cluster) -> object:
    return not m.serves and m.logged("Address already in use")


@rule(
    "Make the device writable for Patroni's user, or change `watchdog.mode`. Until then this "
    "member can't become the leader."
)
def watchdog_unusable(m: MemberFacts, c: Cluster) -> object:
    return m.watchdog_missing and f"the required watchdog {m.watchdog_missing} is not writable"


@rule(CHOWN)
def data_owner(m: MemberFacts, c: Cluster) -> object:
    return m.has_foreign_data and ownership(m)


@rule("Run `chmod 700` on the data directory.")
def data_permissions(m: MemberFacts, c: Cluster) -> object:
    return m.data == "database" and m.data_mode & 0o027 and f"{m.data_dir} has mode {m.data_mode:o}"


@rule("Fix the setting in Patroni's configuration or postgresql.auto.conf, or install the library.")
def bad_parameter(m: MemberFacts, c: Cluster) -> object:
    return (
        not m.serves
        and m.state != "running"
        and m.logged("FATAL.*(could not (access file|load library)|contains errors)")
    )


@rule("Enlarge the volume, or remove files that are not PostgreSQL's. Never delete from pg_wal.")
def disk_full(m: MemberFacts, c: Cluster) -> object:
    text = f"the data or WAL volume is {m.disk_percent}% full, with {m.disk_free:,} bytes free"
    return m.disk_percent >= FULL_PERCENT and text


# Its data.


@rule(
    "Stop this PostgreSQL with `pg_ctl stop`, then diagnose again. Do not start Patroni first: "
    "it would rewind whatever clients have written here."
)
def unmanaged_primary(m: MemberFacts, c: Cluster) -> object:
    is_orphan = m.is_stopped and m.postgres and m.was_primary and not m.leads
    return is_orphan and c.leaders and f"PostgreSQL accepts writes, but {c.leaders[0].name} leads"


@rule(
    "Decide which database is the real one. If this one is not, move it aside and start "
    "Patroni. It may be the only copy of everything in it."
)
def system_id_mismatch(m: MemberFacts, c: Cluster) -> object:
    differs = m.identifier and c.initialize.isdigit() and m.identifier != c.initialize
    return differs and f"its database is {m.identifier}, the cluster's is {c.initialize}"


@rule("Move the data directory aside, then let Patroni clone the leader. Keep the old copy.")
def data_damaged(m: MemberFacts, c: Cluster) -> object:
    # Without pg_controldata, Patroni logs the same about intact data.
    is_judged = c.leaders and not m.serves and not m.missing_program
    is_refused = is_judged and m.logged("consider doing reinitialize")
    return is_refused and f"{m.data_dir} is not empty, and has no valid pg_control"


@rule(
    "Copy the data directory first: a rewind or reinit discards these writes, and starting "
    "Patroni may rewind. Then move it aside and start Patroni."
)
def diverged(m: MemberFacts, c: Cluster) -> object:
    extra = (
        not m.serves
        and len(c.leaders) == 1
        and m.forks != c.leaders[0].forks
        and m.wal_beyond(c.leaders[0])
    )
    return extra and f"about {extra:,} bytes of WAL on timeline {m.timeline} are not on the leader"


@rule("Start the former leader. `patronictl failover` would lose the missing writes.")
def too_far_behind(m: MemberFacts, c: Cluster) -> object:
    refuses = not c.leaders and m.logged("exceeds maximum replication lag")
    amount = (
        f"about {m.dcs_position - m.position:,} bytes"
        if 0 < m.position < m.dcs_position
        else "too much"
    )
    return refuses and f"it lacks {amount} of the last leader's WAL, and won't be promoted"


# Replication.


@rule(
    "Supply the WAL through a `restore_command`. Or stop Patroni, move the data aside, and start "
    "Patroni to clone the leader."
)
def wal_removed(m: MemberFacts, c: Cluster) -> object:
    return replication_error(m, "has already been removed")


@rule(
    "It may have the only copy of data that was deleted since. Find out whether anyone needs that "
    "before you clone it, and do not run `patronictl reinit`."
)
def delayed_replica_stranded(m: MemberFacts, c: Cluster) -> object:
    return wal_removed(m, c) and m.apply_delay


@rule(
    "Add a `host replication` rule to `postgresql.pg_hba`. Do not reinit: a clone would fail too."
)
def no_replication_rule(m: MemberFacts, c: Cluster) -> object:
    return replication_error(m, r"(no pg_hba.conf entry for|pg_hba.conf rejects) replication")


@rule("Make the role's password match `postgresql.authentication.replication`. Do not reinit.")
def replication_password(m: MemberFacts, c: Cluster) -> object:
    return replication_error(m, "password authentication failed")


@rule(OPEN_PORT)
def leader_unreachable(m: MemberFacts, c: Cluster) -> object:
    return c.leaders and not m.serves and m.leader_closed and f"can't connect to {m.leader_closed}"


@rule("Find out why it was paused, then run `SELECT pg_wal_replay_resume()` there.")
def replay_paused(m: MemberFacts, c: Cluster) -> object:
    return m.replay_paused and "WAL replay is paused"


@rule("Check the replica's disk, network and long-running queries.")
def replication_lag(m: MemberFacts, c: Cluster) -> object:
    # A deliberately delayed replica has the tag nofailover.
    is_behind = not m.nofailover and c.where(lambda source: m.member_name in source.lagging)
    return is_behind and "replay is more than 16 MB and a minute behind"


@rule(
    "Bring a replica back; if all stream, check `synchronous_standby_names` in postgresql.auto.conf. "
    "Turning off `synchronous_mode_strict` leaves new writes with one copy."
)
def no_synchronous_standby(m: MemberFacts, c: Cluster) -> object:
    return m.awaits_standby and "commits wait for a synchronous standby"


@rule("Find out who set it and why, then reset it.")
def read_only(m: MemberFacts, c: Cluster) -> object:
    return m.read_only and "default_transaction_read_only is on"


@rule(
    "Fix the consumer, or drop the slot (also from Patroni's `slots`): the consumer then loses these "
    "changes. Never delete from pg_wal."
)
def slot_retains_wal(m: MemberFacts, c: Cluster) -> object:
    return "; ".join(m.slots)


@rule(
    "Fix `archive_command` or its repository; PostgreSQL then catches up. Never delete from pg_wal."
)
def archiving_fails(m: MemberFacts, c: Cluster) -> object:
    is_stuck = m.archive_failed or m.unarchived_seconds > ARCHIVE_SECONDS
    # A command that is not found kills the archiver before it counts the failure.
    error = m.logged("FATAL.*archive command")
    text = f"WAL files waiting to be archived: {m.unarchived}. {error}"
    return m.leads and m.was_primary and m.unarchived and (is_stuck or error) and text


@rule("Fix any other cause on this member first, then start Patroni.")
def patroni_stopped(m: MemberFacts, c: Cluster) -> object:
    return m.is_stopped and "; ".join(
        filter(None, ["Patroni is not running", m.logged("CRITICAL|^[A-Za-z]+Error")])
    )


@rule("Check `max_connections`, pg_hba.conf and the superuser's password.", cause="unknown")
def sql_unreadable(m: MemberFacts, c: Cluster) -> object:
    return m.serves and m.sql_error and f"slots and archiving can't be checked: {m.sql_error}"
