"""Chooses the repairs that are known to discard no write."""

from __future__ import annotations

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.rules import Finding

DESCRIPTIONS = {
    "resume": "end maintenance mode for the whole cluster, from {}",
    "lead": "start Patroni first on the former leader {}",
    "chmod": "restrict the mode of the data directory on {}",
    "start": "start Patroni on {}",
    "reinit": "set the outdated data on {} aside and clone the leader, which has all its writes",
}
FOR_CAUSE = {"patroni-stopped": "start", "data-permissions": "chmod", "wal-removed": "reinit"}
# These often follow from a member's absence, and are no reason to keep it away.
CONSEQUENCES = {
    "archiving-fails",
    "dcs-degraded",
    "no-failover-candidate",
    "no-leader",
    "no-synchronous-standby",
    "slot-retains-wal",
    "too-far-behind",
}


def has_every_write(member: MemberFacts, c: Cluster) -> bool:
    """Of the hosts that have answered."""
    others = c.where(lambda m: m is not member and m.docker and m.replication != "streaming")
    is_current = member.timeline >= member.dcs_timeline and member.identifier == c.initialize
    return is_current and all(m.wal_beyond(member) == 0 for m in others)


def choose_repairs(c: Cluster, findings: list[Finding]) -> list[tuple[str, str]]:
    """Pairs of a repair and a host. None may let a delayed replica replay, and an unknown delay
    counts as one."""
    repairs = safe_for_writes(c, findings)
    for m in c.where(lambda m: m.data == "database" and (m.apply_delay or m.delay_error)):
        if any(
            not (m.postgres and m.sql) if kind == "resume" else host == m.name
            for kind, host in repairs
        ):
            return []
    return repairs


def safe_for_writes(c: Cluster, findings: list[Finding]) -> list[tuple[str, str]]:
    """Any cause that needs a person prevents all repairs."""
    causes = {finding.cause for finding in findings} - CONSEQUENCES
    lock_holder = c.leaders[0].member_name if c.leaders else ""
    if not c.all(lambda m: not m.docker or (m.dcs_read and m.dcs_leader == lock_holder)):
        return []
    if "pause" in c.temporary:
        return []
    # A dead host may have writes of its own. Nothing that is done to another replica affects them,
    # but a new leader or the end of a pause would.
    if c.leaders and "paused" not in causes:
        causes.discard("host-unreachable")
    if causes == {"paused"}:
        # Without a leader, any member may win the election.
        is_safe = all(has_every_write(m, c) for m in c.leaders or c.members)
        return [("resume", c.members[0].name)] if is_safe else []
    if causes - FOR_CAUSE.keys():
        return []
    repairs = [
        (FOR_CAUSE[f.cause], host) for f in findings if f.cause in causes for host in f.evidence
    ]
    # A container's data can't be set aside: it is a volume, or it is out of reach once that stops.
    if c.where(lambda m: m.manager == "docker" and ("reinit", m.name) in repairs):
        return []
    if c.leaders:
        return repairs if has_every_write(c.leaders[0], c) else []
    if causes == {"patroni-stopped"}:
        for m in c.members:
            if m.is_stopped and m.was_primary and has_every_write(m, c):
                return [("lead", m.name), *(pair for pair in repairs if pair[1] != m.name)]
    return []
