"""The facts about a Patroni cluster, as the rules read them."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterable
from itertools import takewhile, zip_longest

from reprise_patroni.facts import Facts


class MemberFacts(Facts):
    """The facts from one host, and what follows from them."""

    def __init__(self, name: str, address: str = "") -> None:
        self.name = name
        # Where the other members reach it, if that is known.
        self.address = address
        self.malformed = False

    def add_facts(self, text: str) -> None:
        if not self.add_json(text):
            self.malformed = True

    @property
    def leads(self) -> bool:
        roles = ("primary", "master", "standby_leader")
        return self.role in roles and self.state == "running"

    @property
    def is_examined(self) -> bool:
        return bool(self.docker and self.inspected and not self.config_error and not self.malformed)

    @property
    def is_primary(self) -> bool:
        """Whether PostgreSQL runs outside recovery: by SQL or, failing that, by pg_control."""
        return self.sql == "primary" or (not self.sql and self.postgres and self.was_primary)

    @property
    def follows_archive(self) -> bool:
        return self.standby_source == "archive" if self.leads else self.nostream

    @property
    def serves(self) -> bool:
        """It leads, streams, or has a reason not to stream."""
        is_managed_replica = self.sql == "replica" and self.state == "running"
        has_reason = is_managed_replica and (self.nostream or self.awaits_delay)
        return self.leads or self.replication == "streaming" or has_reason

    @property
    def is_stopped(self) -> bool:
        return self.container in ("exited", "created", "dead", "absent")

    @property
    def has_foreign_data(self) -> bool:
        owner, user = (name.partition(":")[0] for name in (self.owner, self.service_owner))
        return bool(user) and owner != user

    def logged(self, pattern: str) -> str:
        """The latest matching error."""
        return next((line for line in reversed(self.errors) if re.search(pattern, line)), "")

    @property
    def history(self) -> list[tuple[int, int]]:
        """Where each timeline after the first begins, and its number. Two may begin at one position."""
        pairs = [[int(word) for word in fork.split()] for fork in self.forks]
        successors = [number for number, _ in pairs[1:]] + [self.timeline]
        return [(position, number) for (_, position), number in zip(pairs, successors)]

    def wal_beyond(self, other: MemberFacts) -> int | None:
        """About how many bytes of this member's WAL the other lacks. None: unknown."""
        if not (self.position and other.position) or self.identifier != other.identifier:
            return None
        own, theirs = self.history, other.history
        shared = len(list(takewhile(lambda pair: pair[0] == pair[1], zip(own, theirs))))
        forks = [history[shared][0] for history in (own, theirs) if history[shared:]]
        if not forks and self.was_primary and other.was_primary:
            return None
        # `position` is where the last record starts, so a record at a fork is past it.
        return max(0, self.position + 1 - min([*forks, other.position + 1]))


class Cluster:
    def __init__(self, members: list[MemberFacts]) -> None:
        self.members = members
        self.leaders = self.where(lambda m: m.leads)
        self.missing = self.where(lambda m: not m.serves)
        self.primaries = self.where(lambda m: m.is_primary)
        self.unexamined = self.where(lambda m: not m.is_examined)
        self.databases = self.where(lambda m: m.data == "database")
        self.dcs_readers = self.where(lambda m: m.dcs_read)
        self.initialize = min((m.initialize for m in self.dcs_readers), default="")
        self.is_standby = any(m.standby_source for m in self.dcs_readers)
        holders = {m.dcs_leader for m in self.dcs_readers} - {""}
        self.lock_holder = self.where(lambda m: m.member_name in holders)
        self.is_blank = not self.databases and self.all(
            lambda m: not m.postgres and m.data != "unreadable"
        )
        # The copy on a stopped member's disk may be stale: it is the last resort.
        self.is_paused = any(
            m.rest_paused or (m.dcs_paused if self.dcs_readers else m.disk_paused) for m in members
        )

    def where(self, test: Callable[[MemberFacts], object]) -> list[MemberFacts]:
        return [member for member in self.members if test(member)]

    def all(self, test: Callable[[MemberFacts], object]) -> bool:
        return all(map(test, self.members))

    @property
    def temporary(self) -> dict[str, tuple[str, str]]:
        """The settings that a run has yet to restore, each with that run and the former value."""
        rows = [text.split("\t") for m in self.dcs_readers for text in m.temporary]
        return {row[0]: (row[1], row[2]) for row in rows if len(row) == 3}

    @property
    def lacks_leader(self) -> bool:
        """Certainly, since every member was examined."""
        return not self.leaders and not self.unexamined

    @property
    def awaits_bootstrap(self) -> bool:
        return self.lacks_leader and self.all(lambda m: m.data not in ("database", "unreadable"))

    def stray_wal(self, m: MemberFacts) -> int:
        """About how many bytes a member has on a timeline that the leader has left."""
        if m.serves or len(self.leaders) != 1 or m.history == self.leaders[0].history:
            return 0
        return m.wal_beyond(self.leaders[0]) or 0

    def closed_ports(self, targets: list[MemberFacts]) -> list[str]:
        # The ports of a container in a restart loop come and go.
        steady = [m for m in targets if m.container == "running" and not m.restarts]
        return [
            port
            for port in sorted({port for m in self.members for port in m.closed})
            if any(port == m.raft_self or port.rpartition(":")[0] == m.address for m in steady)
        ]

    def misconfigured_raft(self) -> list[MemberFacts]:
        everyone = {m.raft_self for m in self.members}
        return self.where(
            lambda m: (
                (m.address and not m.raft_self.startswith(m.address + ":"))
                or everyone - {m.raft_self, *m.raft_partners}
            )
        )


def value_for(name: str, pairs: Iterable[str]) -> str:
    """Looks a name up in facts of the form NAME<tab>VALUE."""
    return next((pair.partition("\t")[2] for pair in pairs if pair.startswith(name + "\t")), "")


def names(members: Iterable[MemberFacts]) -> str:
    return " ".join(member.name for member in members)


def read_cluster(addresses: dict[str, str], seen: str) -> Cluster:
    """`seen` holds lines HOST<tab>JSON."""
    members = {name: MemberFacts(name, address) for name, address in addresses.items()}
    for line in seen.split("\n"):
        name, _, facts = line.partition("\t")
        if name in members and facts.strip():
            members[name].add_facts(facts)
    return Cluster(list(members.values()))


def cluster_of_run(hosts: str, addresses: str = "") -> Cluster:
    seen = sys.stdin.buffer.read().decode(errors="replace")
    return read_cluster(dict(zip_longest(hosts.split(), addresses.split(), fillvalue="")), seen)
