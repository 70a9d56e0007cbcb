"""What clients experience: where writes are accepted, and what a failover would do."""

from __future__ import annotations

import re
from math import inf
from typing import NamedTuple

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts, value_for
from reprise_patroni.facts import Facts
from reprise_patroni.knowledge import first_that_holds
from reprise_patroni.postgres.space import is_full

IN_FLIGHT_BYTES = 64 << 10


def write_obstacle(m: MemberFacts) -> str:
    """Why a new client of this primary can't commit a write, as a key of the overview's words."""
    return first_that_holds(
        {
            "stopping": lambda: m.postmaster == "stopping",
            "full": lambda: m.connections_full,
            "silent": lambda: not m.sql,
            "read-only": lambda: m.read_only,
            "wraparound": lambda: any(
                int(n) <= m.last_transactions
                for n in re.findall(r"has (\d+) transaction", m.wraparound)
            ),
            "waiting": lambda: m.awaits_standby or m.commits_hang,
            "no-space": lambda: is_full(m.disk_percent, m.disk_free),
        }
    )


def writers(c: Cluster) -> list[MemberFacts]:
    return [m for m in c.primaries if not write_obstacle(m)]


class Failover(NamedTuple):
    # Why Patroni would promote nobody at all.
    blocker: str
    # The members that it could promote, the most advanced first.
    candidates: list[MemberFacts]
    # By host, why it would not promote the others.
    obstacles: dict[str, str]
    # The first candidate or else, for a forced failover, the most advanced running replica.
    best: MemberFacts | None
    # The bytes of WAL that `best` is known to lack; None if that is unknown.
    loss: int | None
    # Synchronous replication has kept every acknowledged write on `best`.
    is_lossless: bool
    # Whether it is known if Patroni would promote a member.
    is_known: bool


def promotion_obstacle(m: MemberFacts, c: Cluster) -> str:
    """The tests of `is_healthiest_node` in Patroni's ha.py that concern one member, and one of ours:
    Patroni may promote a member that has diverged, but that is no failover that works."""
    if not m.is_examined:
        return "unexamined"
    return first_that_holds(
        {
            "nofailover": lambda: m.nofailover,
            "unmanaged": lambda: m.is_stopped or not m.postgres,
            "no-replica": lambda: m.sql != "replica",
            "not-ready": lambda: m.state != "running",
            "no-dcs": lambda: not m.dcs_read,
            "watchdog": lambda: m.watchdog_missing,
            "asynchronous": lambda: m.is_asynchronous,
            "behind": lambda: (
                m.dcs_position - max(m.replayed, m.received, m.position) > m.maximum_lag
            ),
            "timeline": lambda: (
                c.stray_wal(m) or (m.checks_timeline and m.timeline < m.dcs_timeline)
            ),
        }
    )


def is_gone(m: MemberFacts, c: Cluster) -> bool:
    """Of a host that was not examined: the DCS does not list it, or nobody reaches its PostgreSQL."""
    if name := c.name_in_dcs(m):
        reasons = c.from_dcs(lambda one: value_for(name, one.sql_closed))
        return bool(reasons) and all(reasons)
    return bool(c.where(lambda one: {*one.dcs_members} <= {*c.each(Facts.member_name)}))


def missing_wal(m: MemberFacts, c: Cluster) -> int | None:
    for leader in c.leaders:
        if (text := value_for(m.member_name, leader.get(Facts.unflushed) or ())).isdigit():
            return int(text)
    known = c.each(lambda one: one.position if one.was_primary or one.leads else 0)
    latest = max([m.get(Facts.dcs_position) or 0, *known])
    return max(0, latest - m.reached) if latest and m.reached else None


def standing(m: MemberFacts, c: Cluster) -> tuple[float, int, int, bool]:
    """Patroni prefers the most WAL, then the higher priority. Replicas that keep up would tie."""
    lag = m.get(lambda m: missing_wal(m, c) if c.leaders and m.replication == "streaming" else None)
    position = inf if lag is not None and lag <= IN_FLIGHT_BYTES else m.reached
    return -position, -(m.get(Facts.priority) or 1), -m.reached, m.has_full_disk


def may_keep_lock(m: MemberFacts) -> bool:
    """A leader that is shutting down or hangs may keep its lock."""
    return m.postgres and not m.sql and (m.postmaster == "stopping" or "timeout" in m.sql_error)


def failover_of(c: Cluster) -> Failover:
    blockers = {
        "paused": c.is_paused,
        "dcs-unreadable": c.all(lambda m: not m.dcs_read),
        "dcs-full": c.where(lambda m: "NOSPACE" in m.dcs_alarms),
    }
    blocker = next((key for key, applies in blockers.items() if applies), "")
    others = sorted(c.where(lambda m: m not in c.leaders), key=lambda m: standing(m, c))
    obstacles = {
        m.name: key for m in c.members if m in others and (key := promotion_obstacle(m, c))
    }
    candidates = [m for m in others if m.name not in obstacles]
    replicas = [m for m in others if m.get(lambda m: m.sql == "replica" and not c.stray_wal(m))]
    best = next(iter(candidates or replicas), None)
    is_lossless = bool(best and best in candidates and best.synchronous)
    is_lossless = is_lossless and not c.where(lambda m: m.commits_locally)
    is_open = any(
        obstacles.get(m.name) == "unknown" or (not m.is_examined and not is_gone(m, c))
        for m in others
    )
    if any(m.get(may_keep_lock) for m in c.lock_holder) or c.promoted or c.with_gaps:
        return Failover(blocker, [], obstacles, None, None, False, bool(blocker))
    loss = best.get(lambda m: missing_wal(m, c)) if best else None
    is_known = bool(blocker or candidates) or not is_open
    return Failover(blocker, candidates, obstacles, best, loss, is_lossless, is_known)
