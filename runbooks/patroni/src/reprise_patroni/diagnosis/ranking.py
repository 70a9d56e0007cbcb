"""Without a leader: whose history is the most complete, and what each other choice would lose."""

from __future__ import annotations

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.overview import listed, size
from reprise_patroni.facts import Facts
from reprise_patroni.postgres.wal import SEGMENT_BYTES

SEGMENT_HEADER = 40
# Of an ordinary one, with the images of its pages.
LONGEST_RECORD = 32 << 10


def is_behind_dcs(m: MemberFacts) -> bool:
    """A leader has published more than it has. Its last record may reach to the end of a segment."""
    is_switched = m.dcs_position % SEGMENT_BYTES <= SEGMENT_HEADER
    last_record = SEGMENT_BYTES if is_switched else LONGEST_RECORD
    return m.timeline < m.dcs_timeline or m.dcs_position > m.reached + last_record


class Ranking:
    def __init__(self, c: Cluster) -> None:
        self.c = c
        readable = c.where(lambda m: m.position and m.timeline)
        # The newest history comes first. Of equals, the former primary.
        self.order = sorted(
            readable, key=lambda m: (-m.timeline, -m.position, not m.get(Facts.was_primary))
        )
        self.complete = [m for m in self.order if not self.losses(m) and not m.get(is_behind_dcs)]
        self.complete.sort(key=lambda m: bool(m.get(lambda m: m.nofailover or m.is_asynchronous)))

    def losses(self, leader: MemberFacts) -> dict[MemberFacts, int | None]:
        """The bytes of each member's WAL that this leader would lack. None: unknown."""
        pairs = [(m, m.wal_beyond(leader)) for m in self.c.members if m is not leader]
        return {m: count for m, count in pairs if count != 0}

    def about(self, m: MemberFacts) -> str:
        if m not in self.order:
            return "its WAL can't be read"
        if m in self.complete:
            return f"it has all the history, up to timeline {m.timeline}"
        losses = self.losses(m)
        lost = [
            f"{one.commits_in(n) or 'about ' + size(n)} of {one.name}'s WAL"
            for one, n in losses.items()
            if n
        ]
        if unknown := [one for one, count in losses.items() if count is None]:
            lost.append(f"whatever is only on {listed(unknown)}")
        text = " and ".join(lost) or "writes that the last leader has published in the DCS"
        return f"on timeline {m.timeline}; as the leader it would lose {text}"

    def advice(self) -> str:
        """Empty if no member is waiting to be started."""
        stopped = self.c.where(lambda m: m.is_stopped)
        if not stopped or not self.order:
            return ""
        first = (self.complete or self.order)[0]
        stale = self.rivals_of(first)
        halt = f"Before anything else, stop Patroni and PostgreSQL on {listed(stale)}, which could lead without all the history. "
        return halt * bool(stale) + self._start_order(first, stopped)

    def rivals_of(self, first: MemberFacts) -> list[MemberFacts]:
        """The running members that could lead without all the history."""
        c = self.c
        may_lead = c.where(
            lambda m: m in c.primaries or not (m.is_stopped or c.initialize.isdigit())
        )
        return [m for m in may_lead if m is not first and m not in self.complete]

    def _start_order(self, first: MemberFacts, stopped: list[MemberFacts]) -> str:
        rest = listed([m for m in stopped if m is not first])
        if not self.complete:
            return (
                f"Do NOT start {listed(stopped)} yet: no member is known to have all the history."
                " Bring back any missing host or volume, and copy each data directory. If you accept"
                f" the loss, let {first.name} lead first, which has the newest history that was read."
            )
        if first.get(Facts.raft_self) and self.c.has_no_dcs:
            return (
                f"{first.name} must lead. Raft needs a majority, so give the other members the tag"
                f" nofailover before you start them, and remove it once {first.name} leads."
            )
        warning = f"Do NOT start {rest} until {first.name} leads. " * bool(rest)
        if first in stopped:
            return f"{warning}Start Patroni on {first.name} first."
        return f"{warning}Remove what keeps {first.name} from being promoted."
