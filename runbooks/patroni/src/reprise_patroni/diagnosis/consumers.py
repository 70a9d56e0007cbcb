"""The errors that a member's clients are getting now."""

from __future__ import annotations

import re

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.events import Event

# The errors that keep a client from working. Any other is of the kind `error`, and only shown.
KINDS = ("refused", "cut-off", "failed", "timed-out")
# So many of one in the last minute are an outage. Fewer may be a monitor with an old password.
OUTAGE = 10
# The seconds after which they have ended.
QUIET = 30


def is_about_member(event: Event, c: Cluster) -> bool:
    """A member's trouble with replication is found on that member."""
    if any(f'slot "{name}"' in event.detail for name in c.each(lambda m: m.slot_name)):
        return True
    is_of_sender = re.search(r'WAL segment|standby conn|could not open file "\./', event.detail)
    has_rejoined = c.where(lambda m: any(e.age <= event.age + 5 for e in m.happened("started")))
    return bool(is_of_sender and (c.missing or has_rejoined))


def current_errors(m: MemberFacts, c: Cluster, *kinds: str) -> str:
    events = [e for e in m.happened(*kinds) if e.age <= QUIET and e.lately >= OUTAGE]
    is_creating_slots = any("Failed to create" in e.detail for e in m.happened("patroni-error"))
    is_judged = m.sql and not m.connections_full and not c.with_gaps
    return "; ".join(
        f"{e.detail} ({e.lately} times in the last minute)"
        for e in events
        if is_judged
        and not is_about_member(e, c)
        and not (is_creating_slots and "slots" in e.detail)
    )


def troubled(c: Cluster) -> list[MemberFacts]:
    return c.where(lambda m: m.blockers or current_errors(m, c, *KINDS))
