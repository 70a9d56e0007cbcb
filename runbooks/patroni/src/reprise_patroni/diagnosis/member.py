"""One member, as the rules read it. A property raises Unknown unless it follows from known facts."""

from __future__ import annotations

import re
from functools import cached_property
from itertools import takewhile

from reprise_patroni import facts
from reprise_patroni.events import Event, read_events
from reprise_patroni.facts import Facts
from reprise_patroni.postgres.space import is_full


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
        if self.get(Facts.rest_error) and self.lacks(facts.REST):
            holds_lock = self.postgres and self.dcs_leader == self.member_name
            return holds_lock and (self.is_primary or bool(self.standby_source))
        roles = ("primary", "master", "standby_leader")
        return self.role in roles and self.state == "running"

    @property
    def is_reached(self) -> bool:
        has_facts = not vars(self).keys().isdisjoint(Facts.__annotations__)
        return has_facts and self.get(Facts.docker) != ""

    @cached_property
    def gaps(self) -> list[str]:
        """The facts that are unknown although no probe has reported a failure."""
        has_failed = self.get(Facts.inspected) is False or self.shows(Facts.config_error)
        if has_failed or not self.is_reached:
            return []
        due = [facts.SERVICE, facts.OUTCOMES, facts.CONFIGURATION, facts.NETWORK, facts.LOGS]
        due += [facts.DIRECTORY] * (self.get(Facts.data) != "unreadable")
        due += [facts.CONTROL] * (not self.get(Facts.control_error))
        due += [facts.DELAY] * (not self.get(Facts.delay_error))
        due += [facts.REST] * (not self.get(Facts.rest_error))
        due += [facts.DCS] * bool(self.get(Facts.dcs_read))
        if self.get(lambda m: m.sql and not m.sql_error):
            due += [facts.SQL, facts.CLIENTS, facts.SAMPLES, facts.RECEIVER]
        if self.get(Facts.brief):
            left_out = (facts.NETWORK, facts.LOGS, facts.SAMPLES, facts.DELAY)
            due = [probe for probe in due if probe not in left_out]
        return self.lacks(*due)

    @property
    def is_examined(self) -> bool:
        is_inspected = self.shows(lambda m: m.inspected and not m.config_error)
        return self.is_reached and is_inspected and not self.malformed

    @property
    def is_primary(self) -> bool:
        """Whether PostgreSQL runs outside recovery: by SQL or, failing that, by its files."""
        if self.sql or not self.postgres:
            return self.sql == "primary"
        # A copy of a primary has its pg_control, until recovery has begun.
        is_up = not self.recovery_signal and self.postmaster in ("ready", "stopping")
        return is_up and self.was_primary

    @property
    def follows_archive(self) -> bool:
        return self.standby_source == "archive" if self.leads else self.nostream

    @property
    def serves(self) -> bool:
        """It leads, streams, or has a reason not to stream."""
        if self.lacks(facts.RECEIVER) and not self.gaps and not self.postgres:
            return False
        if self.leads or self.replication == "streaming":
            return True
        is_excused = self.sql == "replica" and (self.nostream or self.awaits_delay)
        return is_excused and self.state == "running"

    @property
    def slot_name(self) -> str:
        return re.sub("[-.]", "_", self.member_name.lower())

    def happened(self, *kinds: str) -> list[Event]:
        return [event for event in read_events(self.events) if event.kind in kinds]

    @property
    def is_stopped(self) -> bool:
        return self.container in ("exited", "created", "dead", "absent")

    @property
    def has_foreign_data(self) -> bool:
        owner, user = (name.partition(":")[0] for name in (self.owner, self.service_owner))
        return user not in ("", "0", owner)

    @property
    def has_full_disk(self) -> bool:
        return self.shows(lambda m: is_full(m.disk_percent, m.disk_free))

    @property
    def is_asynchronous(self) -> bool:
        names = [name.lower() for name in self.synchronous]
        return bool(names) and self.member_name.lower() not in names

    @property
    def reached(self) -> int:
        """At least."""
        return max(self.get(fact) or 0 for fact in (Facts.position, Facts.replayed, Facts.received))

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
        return self.get(lambda m: m._wal_beyond(other))

    def commits_in(self, count: int) -> str:
        """What the last bytes of its WAL hold. Empty if that is unknown."""
        start = self.position + 1 - count
        listed, *positions = map(int, self.get(Facts.commits) or (start + 1,))
        found = sum(position >= start for position in positions)
        if listed > start and not found:
            return ""
        return "at least " * (listed > start) + f"{found} commit" + "s" * (found != 1)

    def _wal_beyond(self, other: MemberFacts) -> int | None:
        if not (self.position and other.position) or self.identifier != other.identifier:
            return None
        own, theirs = self.history, other.history
        shared = len(list(takewhile(lambda pair: pair[0] == pair[1], zip(own, theirs))))
        forks = [history[shared][0] for history in (own, theirs) if history[shared:]]
        # A primary that is behind on its own timeline has been restored, and may have written since.
        if not forks and self.was_primary and (other.was_primary or other.position > self.position):
            return None
        # That of a member which streams is where its last record ends.
        if not forks and self.get(
            lambda m: m.replication == "streaming" and max(m.position, m.received) <= other.replayed
        ):
            return 0
        # `position` is where the last record starts, so a record at a fork is past it.
        return max(0, self.position + 1 - min([*forks, other.position + 1]))
