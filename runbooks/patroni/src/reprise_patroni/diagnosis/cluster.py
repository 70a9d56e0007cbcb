"""The facts about a Patroni cluster, as the rules read them."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterable
from itertools import zip_longest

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
    def serves(self) -> bool:
        return self.leads or self.replication == "streaming"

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

    def wal_beyond(self, other: MemberFacts) -> int | None:
        """About how many bytes of this member's WAL the other lacks. None: unknown."""
        if not (self.position and other.position) or self.identifier != other.identifier:
            return None
        shared = 0
        while shared < len(self.forks) and self.forks[: shared + 1] == other.forks[: shared + 1]:
            shared += 1
        forks = [int(m.forks[shared].split()[1]) for m in (self, other) if m.forks[shared:]]
        if not forks and self.was_primary and other.was_primary:
            return None
        # `position` is where the last record starts, so a record at a fork is past it.
        return max(0, self.position + 1 - min([*forks, other.position + 1]))


class Cluster:
    def __init__(self, members: list[MemberFacts]) -> None:
        self.members = members
        self.leaders = self.where(lambda m: m.leads)
        self.missing = self.where(lambda m: not m.serves)
        self.databases = self.where(lambda m: m.data == "database")
        self.dcs_readers = self.where(lambda m: m.dcs_read)
        self.initialize = min((m.initialize for m in self.dcs_readers), default="")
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
