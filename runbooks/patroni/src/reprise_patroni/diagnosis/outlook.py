"""What clients experience: where writes are accepted, and what a failover would do."""

from __future__ import annotations

from typing import NamedTuple

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts, value_for
from reprise_patroni.postgres.wal import SEGMENT_BYTES


def has_full_disk(m: MemberFacts) -> bool:
    """Writes that fit into existing files still succeed, for a while."""
    return m.disk_percent == 100 or (m.disk_percent > 0 and m.disk_free < SEGMENT_BYTES)


def write_obstacle(m: MemberFacts) -> str:
    """Why a new client of this primary can't commit a write, as a key of the overview's words."""
    words = [word for word in m.wraparound.split() if word.isdigit()]
    obstacles = {
        "full": m.connections_full,
        "silent": not m.sql,
        "read-only": m.read_only,
        "wraparound": words and int(words[-1]) <= m.last_transactions,
        "waiting": m.awaits_standby or m.commits_hang,
        "no-space": has_full_disk(m),
    }
    return next((key for key, applies in obstacles.items() if applies), "")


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


def reached(m: MemberFacts) -> int:
    return max(m.position, m.replayed, m.received)


def promotion_obstacle(m: MemberFacts, c: Cluster) -> str:
    """The tests of `is_healthiest_node` in Patroni's ha.py that concern one member, and one of ours:
    Patroni may promote a member that has diverged, but that is no failover that works."""
    obstacles = {
        "unexamined": not m.is_examined,
        "nofailover": m.nofailover,
        "unmanaged": m.state != "running",
        "no-replica": m.sql != "replica",
        "no-dcs": not m.dcs_read,
        "watchdog": m.watchdog_missing,
        "asynchronous": m.synchronous
        and m.member_name.lower() not in map(str.lower, m.synchronous),
        "behind": m.dcs_position - reached(m) > m.maximum_lag,
        "timeline": c.stray_wal(m) or (m.checks_timeline and m.timeline < m.dcs_timeline),
    }
    return next((key for key, applies in obstacles.items() if applies), "")


def missing_wal(m: MemberFacts, c: Cluster) -> int | None:
    for leader in c.leaders:
        if (text := value_for(m.member_name, leader.unflushed)).isdigit():
            return int(text)
    known = [other.position for other in c.members if other.was_primary or other.leads]
    latest = max([m.dcs_position, *known])
    return max(0, latest - reached(m)) if latest and reached(m) else None


def failover_of(c: Cluster) -> Failover:
    blockers = {
        "paused": c.is_paused,
        "dcs-unreadable": not c.dcs_readers,
        "dcs-full": c.where(lambda m: "NOSPACE" in m.dcs_alarms),
    }
    blocker = next((key for key, applies in blockers.items() if applies), "")
    others = sorted(c.where(lambda m: not m.leads), key=lambda m: (-reached(m), has_full_disk(m)))
    obstacles = {
        m.name: key for m in c.members if m in others and (key := promotion_obstacle(m, c))
    }
    candidates = [m for m in others if m.name not in obstacles]
    replicas = [m for m in others if m.sql == "replica" and not c.stray_wal(m)]
    best = next(iter(candidates or replicas), None)
    is_lossless = bool(best and best in candidates and best.synchronous)
    is_lossless = is_lossless and not c.where(lambda m: m.commits_locally)
    return Failover(
        blocker, candidates, obstacles, best, missing_wal(best, c) if best else None, is_lossless
    )
