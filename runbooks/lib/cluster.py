"""The facts about a Patroni cluster, as the rules read them."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from itertools import zip_longest


@dataclass
class Member:
    name: str
    # Where the other members reach it, if that is known.
    address: str = ""
    malformed: bool = False
    # From the service manager. `container` is the state of the service, in Docker's words.
    manager: str = ""
    docker: str = ""
    container: str = ""
    restarts: int = 0
    mounts: list[str] = field(default_factory=list)
    # From the data directory.
    owner: str = ""
    service_owner: str = ""
    postgres: bool = False
    data: str = ""
    identifier: str = ""
    disk_paused: bool = False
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
    bootstrap: str = ""
    bootstrap_nested: bool = False
    nofailover: bool = False
    waldir_in_data: bool = False
    locale: str = ""
    locale_known: bool = True
    raft_self: str = ""
    raft_data_dir: str = ""
    raft_journal: bool = False
    raft_partners: list[str] = field(default_factory=list)
    closed: list[str] = field(default_factory=list)
    # From the REST API.
    rest_error: str = ""
    role: str = ""
    state: str = ""
    replication: str = ""
    unlocked: bool = False
    rest_paused: bool = False
    # From the DCS.
    dcs_read: bool = False
    dcs_leader: str = ""
    dcs_paused: bool = False
    initialize: str = ""
    # From the logs, the installation, the WAL and SQL.
    loop: int = 0
    failure: str = ""
    errors: list[str] = field(default_factory=list)
    missing_program: str = ""
    watchdog_missing: str = ""
    data_dir: str = ""
    data_mode: int = 0
    disk_free: int = 0
    disk_percent: int = 0
    was_primary: bool = False
    timeline: int = 0
    forks: list[str] = field(default_factory=list)
    position: int = 0
    unarchived: int = 0
    unarchived_seconds: int = 0
    sql_error: str = ""
    archive_failed: bool = False
    replay_paused: bool = False
    apply_delay: str = ""
    read_only: bool = False
    awaits_standby: bool = False
    slots: list[str] = field(default_factory=list)
    lagging: list[str] = field(default_factory=list)
    dcs_alarms: list[str] = field(default_factory=list)
    alarms_error: str = ""
    dcs_members: list[str] = field(default_factory=list)
    dcs_position: int = 0
    dcs_timeline: int = 0
    leader_closed: str = ""

    def add_facts(self, text: str) -> None:
        try:
            facts = json.loads(text).items()
        except (ValueError, AttributeError, RecursionError):
            self.malformed = True
            return
        for key, value in facts:
            if key not in vars(self) or key in ("name", "address", "malformed"):
                continue
            if type(value) is not type(getattr(self, key)):
                self.malformed = True
            elif key == "forks" and not all(re.fullmatch(r"\d+ \d{1,20}", str(v)) for v in value):
                self.malformed = True
            elif isinstance(value, list):
                setattr(self, key, [str(item) for item in value])
            else:
                setattr(self, key, value)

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

    def wal_beyond(self, other: Member) -> int | None:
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
    def __init__(self, members: list[Member]) -> None:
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

    def where(self, test: Callable[[Member], object]) -> list[Member]:
        return [member for member in self.members if test(member)]

    def all(self, test: Callable[[Member], object]) -> bool:
        return all(map(test, self.members))

    def closed_ports(self, targets: list[Member]) -> list[str]:
        # The ports of a container in a restart loop come and go.
        steady = [m for m in targets if m.container == "running" and not m.restarts]
        return [
            port
            for port in sorted({port for m in self.members for port in m.closed})
            if any(port == m.raft_self or port.rpartition(":")[0] == m.address for m in steady)
        ]

    def misconfigured_raft(self) -> list[Member]:
        everyone = {m.raft_self for m in self.members}
        return self.where(
            lambda m: (
                (m.address and not m.raft_self.startswith(m.address + ":"))
                or everyone - {m.raft_self, *m.raft_partners}
            )
        )


def names(members: Iterable[Member]) -> str:
    return " ".join(member.name for member in members)


def read_cluster(addresses: dict[str, str], seen: str) -> Cluster:
    """`seen` holds lines HOST<tab>JSON."""
    members = {name: Member(name, address) for name, address in addresses.items()}
    for line in seen.split("\n"):
        name, _, facts = line.partition("\t")
        if name in members and facts.strip():
            members[name].add_facts(facts)
    return Cluster(list(members.values()))


def cluster_of_run(hosts: str, addresses: str = "") -> Cluster:
    seen = sys.stdin.buffer.read().decode(errors="replace")
    return read_cluster(dict(zip_longest(hosts.split(), addresses.split(), fillvalue="")), seen)
