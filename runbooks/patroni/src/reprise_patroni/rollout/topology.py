"""A cluster as Patroni's REST API describes it, and what is safe to do in it."""

from __future__ import annotations

from reprise_patroni import releases
from reprise_patroni.documents import Json, lookup, section
from reprise_patroni.refusal import Refusal

# A standby can't run with less of these than its primary, so Patroni postpones a decrease there.
PRIMARY_FIRST = (
    "max_connections",
    "max_locks_per_transaction",
    "max_prepared_transactions",
    "max_wal_senders",
    "max_worker_processes",
)


class Leaderless(Refusal):
    """No member leads and accepts writes."""


def is_on(value: object) -> bool:
    return str(value).lower() in ("true", "on", "yes", "1")


def integer(value: object, default: int) -> int:
    try:
        return int(str(value))
    except ValueError:
        return default


class Node:
    """A member in the topology. `entry` is from /cluster, which may be `loop_wait` old; `status`
    is from its own /patroni."""

    def __init__(self, entry: Json, status: Json) -> None:
        self.name = str(entry["name"])
        self.entry, self.status = entry, status
        self.leads = entry.get("role") in ("leader", "standby_leader")
        self.is_synchronous = entry.get("role") in ("sync_standby", "quorum_standby")
        self.state = str(status.get("state") or f"unreachable ({status.get('error')})")
        self.runs = self.state == "running"
        self.version = lookup(status, "patroni.version")
        tags = entry.get("tags") if "error" in status else status.get("tags")
        self.tags = releases.obeyed_tags(tags, self.version)
        self.priority = integer(self.tags.get("failover_priority"), 1)
        self.senders = {
            str(sender.get("application_name")): sender
            for sender in map(section, status.get("replication") or [])
        }
        self.wal = section(status.get("xlog"))
        self.replayed = integer(self.wal.get("location") or self.wal.get("replayed_location"), 0)
        self.received = max(self.replayed, integer(self.wal.get("received_location"), 0))


class Topology:
    def __init__(self, listing: Json, config: Json, statuses: dict[str, Json]) -> None:
        self.listing, self.config = listing, config
        self.members = [Node(entry, statuses[entry["name"]]) for entry in listing["members"]]
        self.replicas = [member for member in self.members if not member.leads]
        # For each member to which the clients have no route, the balancer that lacks it.
        self.unrouted: dict[str, str] = {}
        self.is_paused = bool(listing.get("pause"))
        self.is_standby = any(entry.get("role") == "standby_leader" for entry in listing["members"])
        mode = None if self.is_standby else config.get("synchronous_mode")
        self.has_quorum_commit = str(mode).lower() == "quorum" and all(
            releases.is_at_least(member.version, releases.FIRST_WITH_QUORUM)
            for member in self.members
            if member.leads
        )
        self.is_synchronous = self.has_quorum_commit or is_on(mode)

    def summary(self) -> str:
        return "; ".join(
            f"{m.name}: {m.entry.get('role')}, {m.status.get('replication_state') or m.state}"
            for m in self.members
        )

    def member(self, name: str) -> Node:
        for member in self.members:
            if member.name == name:
                return member
        names = ", ".join(member.name for member in self.members)
        raise Refusal(f"{name} is not among the running members: {names}")

    @property
    def leader(self) -> Node:
        for member in self.members:
            if member.leads:
                if not member.runs:
                    raise Leaderless(f"the leader {member.name} is {member.state}")
                if not self.is_standby and "location" not in member.wal:
                    raise Leaderless(f"the leader {member.name} is not promoted yet")
                return member
        raise Leaderless("the cluster has no leader")

    def require_unpaused(self) -> None:
        if self.is_paused:
            raise Refusal("the cluster is paused, so Patroni would not start PostgreSQL again")

    def is_asynchronous(self, name: str) -> bool:
        """Whether the cluster is in synchronous mode, and this replica is not."""
        member = self.member(name)
        return self.is_synchronous and not (member.is_synchronous or member.leads)

    def streams(self, member: Node) -> bool:
        if not member.runs:
            return False
        timeline = self.leader.status.get("timeline")
        if not self.is_standby and (member.status.get("timeline") or timeline) != timeline:
            return False
        # Only the sender knows whether a replica is still catching up.
        states = [m.senders[member.name]["state"] for m in self.members if member.name in m.senders]
        return "streaming" in (states or [member.status.get("replication_state")])

    def can_be_synchronous(self, member: Node) -> bool:
        upstream = member.tags.get("replicatefrom")
        cascades = any(other.name == upstream for other in self.replicas)
        default = integer(member.tags.get("sync_priority"), 1) <= 0
        return not (cascades or member.tags.get("nosync", default))

    def never_leads(self, member: Node) -> str:
        """The reason, if its configuration rules the member out."""
        if member.tags.get("nofailover", member.priority <= 0):
            return "has the tag nofailover, or a failover_priority of 0"
        if balancer := self.unrouted.get(member.name):
            return f"is not a server of {balancer}, so clients would not reach it (as this run found at its start)"
        if self.is_synchronous and not self.can_be_synchronous(member):
            return "can't become a synchronous standby"
        return ""

    def objection(self, member: Node, max_lag: int) -> str:
        """The reason, if the member can't take over now."""
        lag = self.leader.replayed - member.replayed
        missing = self.leader.replayed - member.received
        if reason := self.never_leads(member):
            return reason
        if not member.runs:
            return f"is {member.state}"
        if member.status.get("watchdog_failed"):
            return "can't use its watchdog"
        if not self.streams(member):
            return "does not stream"
        if member.wal.get("paused"):
            return "has paused replay"
        if lag > max_lag:
            return f"is {lag} bytes behind, more than max_lag"
        if missing > integer(self.config.get("maximum_lag_on_failover"), 1 << 20):
            return f"lacks {missing} bytes, more than maximum_lag_on_failover"
        if self.has_quorum_commit and not member.is_synchronous:
            return "is not in the quorum"
        return ""

    def successor(self, wanted: str, max_lag: int) -> Node:
        if "scheduled_switchover" in self.listing:
            raise Refusal("a switchover is scheduled: wait, or cancel it with patronictl flush")
        if self.is_paused and (self.is_standby or not wanted):
            raise Refusal("the cluster is paused: only a primary can switch, to a named candidate")
        candidates = [self.member(wanted)] if wanted else self.replicas
        objections = {member: self.objection(member, max_lag) for member in candidates}
        fit = [member for member in candidates if not objections[member]]
        if not fit:
            reasons = "; ".join(f"{member.name} {why}" for member, why in objections.items())
            raise Refusal(f"no member can take over: {reasons or 'there is no replica'}")
        return max(fit, key=lambda m: (m.is_synchronous, m.priority, m.replayed))

    def commits_need(self, member: Node) -> bool:
        """Whether commits wait while this replica is down."""
        others = [m for m in self.replicas if m is not member and self.streams(m)]
        if self.is_synchronous:
            is_strict = is_on(self.config.get("synchronous_mode_strict"))
            return is_strict and not any(map(self.can_be_synchronous, others))
        # synchronous_standby_names may be set without Patroni's synchronous mode.
        states = {name: sender.get("sync_state") for name, sender in self.leader.senders.items()}
        is_awaited = states.pop(member.name, "") in ("sync", "quorum")
        return is_awaited and not {"potential", "quorum"}.intersection(states.values())

    def lowered(self, surveyed: object = None) -> list[str]:
        """The parameters whose pending decrease the leader must apply before its replicas.
        `surveyed` stands in for `pending_restart_reason`, which Patroni has only from 3.3."""
        pending = section(self.leader.status.get("pending_restart_reason") or surveyed)
        changes = {name: section(pending.get(name)) for name in PRIMARY_FIRST}
        return [
            name
            for name, change in changes.items()
            if integer(change.get("new_value"), 0) < integer(change.get("old_value"), 0)
        ]
