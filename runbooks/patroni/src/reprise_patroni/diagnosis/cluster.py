"""The facts about a Patroni cluster, as the rules read them."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterable
from itertools import zip_longest
from typing import TypeVar

from reprise_patroni.diagnosis.member import MemberFacts as MemberFacts
from reprise_patroni.facts import Facts
from reprise_patroni.knowledge import Knowledge
from reprise_patroni.postgres.wal import lsn

T = TypeVar("T")
AHEAD = re.compile(r"point ([0-9A-F]+/[0-9A-F]+) is ahead.* ([0-9A-F]+/[0-9A-F]+)$")


class Cluster(Knowledge):
    """A list holds the members of which something is known. That it is empty proves nothing."""

    def __init__(self, members: list[MemberFacts]) -> None:
        self.members = members
        self.leaders = self.where(lambda m: m.leads)
        self.missing = self.where(lambda m: not m.get(lambda m: m.serves))
        self.primaries = self.where(lambda m: m.is_primary)
        self.unexamined = self.where(lambda m: not m.is_examined)
        self.with_gaps = self.where(lambda m: m.gaps)
        self.databases = self.where(lambda m: m.data == "database")
        self.dcs_readers = self.where(lambda m: m.dcs_read)
        self.is_standby = bool(self.where(lambda m: m.dcs_read and m.standby_source))
        # The names in the leader key; an empty one if it is free.
        self.holders = set(self.from_dcs(Facts.dcs_leader))
        self.lock_holder = self.where(lambda m: m.member_name in self.holders - {""})
        # It has won the election, and is still in recovery.
        self.promoted = self.where(
            lambda m: (
                m in self.lock_holder
                and m.sql == "replica"
                and m.role == "replica"
                and not m.standby_source
                and not m.dcs_paused
                and not m.dcs_alarms
            )
        )
        self.is_blank = self.all(
            lambda m: m.data not in ("database", "unreadable") and not m.postgres
        )
        self.has_no_dcs = self.all(
            lambda m: (
                not m.is_reached or m.get(Facts.config_error) or not m.inspected or not m.dcs_read
            )
        )
        # The copy on a stopped member's disk may be stale: it is the last resort.
        self.is_paused = any(self.from_dcs(Facts.dcs_paused)) or bool(
            self.where(Facts.rest_paused) or (self.has_no_dcs and self.where(Facts.disk_paused))
        )
        # A host that was not examined does not lead unless it has the lock.
        is_accounted_for = self.holders == {""} or self.lock_holder
        self.is_leaderless = self.all(
            lambda m: not m.leads if m.is_examined or m.gaps else is_accounted_for
        )

    def where(self, test: Callable[[MemberFacts], object]) -> list[MemberFacts]:
        return [member for member in self.members if member.get(test)]

    def all(self, test: Callable[[MemberFacts], object]) -> bool:
        return self.where(test) == self.members

    def each(self, fact: Callable[[MemberFacts], T]) -> list[T]:
        return [value for m in self.members if (value := m.get(fact)) is not None]

    def from_dcs(self, fact: Callable[[MemberFacts], T]) -> list[T]:
        return [value for m in self.dcs_readers if (value := m.get(fact)) is not None]

    @property
    def initialize(self) -> str:
        """Empty if no member can read the DCS."""
        if self.has_no_dcs:
            return ""
        return min(self.from_dcs(Facts.initialize) or [m.initialize for m in self.members])

    def name_in_dcs(self, m: MemberFacts) -> str:
        """For a host that does not tell: its own name, or the only one that is left. Else empty."""
        if name := m.get(Facts.member_name):
            return name
        known = self.each(Facts.member_name)
        left = {name for names in self.from_dcs(Facts.dcs_members) for name in names} - {*known}
        if m.name in left:
            return m.name
        return left.pop() if len(left) == len(self.members) - len(known) == 1 else ""

    @property
    def temporary(self) -> dict[str, tuple[str, str]]:
        """The settings that a run has yet to restore, each with that run and the former value."""
        rows = [text.split("\t") for texts in self.from_dcs(Facts.temporary) for text in texts]
        return {row[0]: (row[1], row[2]) for row in rows if len(row) == 3}

    @property
    def lacks_leader(self) -> bool:
        """Certainly, since every member was examined."""
        return self.is_leaderless and not self.unexamined

    @property
    def awaits_bootstrap(self) -> bool:
        return self.lacks_leader and self.all(lambda m: m.data not in ("database", "unreadable"))

    def stray_wal(self, m: MemberFacts) -> int:
        """About how many bytes a member has that the leader's history lacks."""
        line = m.get(lambda m: m.logged("is ahead of the WAL flush") * (not m.serves))
        if ahead := AHEAD.search(line or ""):
            # The leader may have overtaken it since, with other WAL.
            return max(1, lsn(ahead[1]) - lsn(ahead[2])) * len(self.leaders[:1])
        if m not in self.missing or len(self.leaders) != 1:
            return 0
        if m.history == self.leaders[0].history or m.serves:
            return 0
        return m.wal_beyond(self.leaders[0]) or 0

    def closed_ports(self, targets: list[MemberFacts]) -> list[str]:
        # The ports of a container in a restart loop come and go.
        steady = self.where(lambda m: m in targets and m.container == "running" and not m.restarts)
        rafts, hosts = {m.get(Facts.raft_self) for m in steady}, {m.address for m in steady}
        closed = {port for ports in self.each(Facts.closed) for port in ports}
        return sorted(port for port in closed if port in rafts or port.rpartition(":")[0] in hosts)

    def misconfigured_raft(self) -> list[MemberFacts]:
        everyone = set(self.each(Facts.raft_self))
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
