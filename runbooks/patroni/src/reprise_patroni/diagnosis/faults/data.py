"""Data that does not belong to the leader's history."""

from __future__ import annotations

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.outlook import write_obstacle
from reprise_patroni.diagnosis.recent import ago
from reprise_patroni.diagnosis.rules import Rules
from reprise_patroni.facts import Facts

RULES = Rules()
rule = RULES.add


@rule(
    "Stop this PostgreSQL with `pg_ctl stop`, and copy its data. Until then do not start or revive "
    "its Patroni, which would rewind whatever clients have written here."
)
def unmanaged_primary(m: MemberFacts, c: Cluster) -> object:
    does = "runs as a primary" if write_obstacle(m) else "accepts writes"
    if m.is_primary and (c.is_standby or m.get(Facts.role) == "standby_leader"):
        return f"PostgreSQL {does}, but this is a standby cluster"
    is_rival = m.is_primary and c.leaders and m not in c.leaders and not m.gaps
    return is_rival and f"PostgreSQL {does}, but {c.leaders[0].name} leads"


@rule(
    "If a switchover is in progress, diagnose again. Otherwise read Patroni's log.", cause="unknown"
)
def leader_in_recovery(m: MemberFacts, c: Cluster) -> object:
    is_wrong = m.leads and m.sql == "replica" and m.role != "standby_leader"
    return is_wrong and "Patroni calls it the primary, but PostgreSQL is in recovery"


@rule(
    "Decide which database is the real one. If this one is not, move it aside and start "
    "Patroni. It may be the only copy of everything in it."
)
def system_id_mismatch(m: MemberFacts, c: Cluster) -> object:
    differs = m.identifier and c.initialize.isdigit() and m.identifier != c.initialize
    return differs and f"its database is {m.identifier}, the cluster's is {c.initialize}"


@rule("Move the data directory aside, then let Patroni clone the leader. Keep the old copy.")
def data_damaged(m: MemberFacts, c: Cluster) -> object:
    # Patroni logs the same about intact data that it can't read, or if pg_controldata does not run.
    is_judged = c.leaders and not m.serves and not m.missing_program
    was_tried = m.data != "unreadable" and m.control_error in ("", "CalledProcessError")
    is_invalid = m.data == "partial" or (was_tried and not m.get(Facts.identifier))
    is_refused = is_judged and is_invalid and not m.gaps and m.logged("consider doing reinitialize")
    return is_refused and f"{m.data_dir} is not empty, and has no valid pg_control"


@rule(
    "Copy the data directory first: a rewind or reinit discards these writes, and starting "
    "Patroni may rewind. Then move it aside and start Patroni."
)
def diverged(m: MemberFacts, c: Cluster) -> object:
    extra = not m.is_primary and c.stray_wal(m)
    held = f" ({commits})" if extra and (commits := m.commits_in(extra)) else ""
    return extra and (
        f"about {extra:,} bytes of WAL{held} on timeline {m.timeline} are not on the leader"
    )


@rule(
    "Copy the data directory first. Then fix what the message names, or move the data aside and clone."
)
def rewind_fails(m: MemberFacts, c: Cluster) -> object:
    # Patroni logs in to the leader before a rewind.
    login = "|OperationalError: .*FATAL" if m.get(c.stray_wal) and not m.sql_error else ""
    return not m.serves and (
        m.logged("pg_rewind: (error|fatal)") or m.logged("Failed to rewind" + login)
    )


@rule(
    "Find out whether it was stopped to save data that has been deleted since. Once started, it "
    "replays everything that is older than its delay.",
    explains=False,
)
def delayed_replica_stopped(m: MemberFacts, c: Cluster) -> object:
    return not m.postgres and m.data == "database" and m.apply_delay


@rule(
    "Find out which history is the real one. Then move this member's data aside, and start Patroni "
    "to clone the leader. Keep the old copy."
)
def timeline_forked(m: MemberFacts, c: Cluster) -> object:
    error = m.logged(
        "is not (a child of|in) this server's history|forked off|is behind recovery timeline"
        "|does not contain minimum recovery point"
    )
    return not m.serves and not c.with_gaps and not m.get(lambda m: diverged(m, c)) and error


@rule(
    "Move this member's data aside, and start Patroni to clone the leader. Then check its storage."
)
def wal_damaged(m: MemberFacts, c: Cluster) -> object:
    error = m.logged("incorrect resource manager data checksum|references to invalid pages")
    return c.leaders and not m.serves and error


@rule("Start the former leader. `patronictl failover` would lose the missing writes.")
def too_far_behind(m: MemberFacts, c: Cluster) -> object:
    refuses = c.is_leaderless and m.logged("exceeds maximum replication lag")
    is_known = 0 < m.position < m.dcs_position
    amount = f"about {m.dcs_position - m.position:,} bytes" if is_known else "too much"
    return refuses and f"it lacks {amount} of the last leader's WAL, and won't be promoted"


@rule(
    "Do not clone from this member: the others may have the only intact copy. Copy its data, check "
    "its storage, and try the same query on another member.",
    explains=False,
)
def data_corrupt(m: MemberFacts, c: Cluster) -> object:
    return "; ".join(f"{event.detail} ({ago(event.age)})" for event in m.happened("damaged"))
