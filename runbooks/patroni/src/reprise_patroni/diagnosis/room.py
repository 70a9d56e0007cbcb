"""Whether a clone of the leader fits beside a member's data."""

from __future__ import annotations

from collections import Counter

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.overview import size
from reprise_patroni.facts import Facts
from reprise_patroni.postgres.places import RESERVE


def sizes_of(m: MemberFacts) -> dict[str, int]:
    rows = [text.rpartition("\t") for text in m.get(Facts.sizes) or ()]
    return {place: int(count) for place, _, count in rows if count.isdecimal()}


def shortage(m: MemberFacts, c: Cluster) -> str:
    """Empty unless it is known not to fit."""
    sizes = sizes_of(c.leaders[0]) if c.leaders else {}
    needs: Counter[str] = Counter()
    for row in (text.split("\t") for text in m.get(Facts.room) or ()):
        if len(row) == 3 and row[0] in sizes and row[2].isdecimal():
            needs[row[1]] += sizes[row[0]]
            need, free = needs[row[1]] + RESERVE, int(row[2])
            if need > free:
                return f"a clone needs {size(need)} on {m.name}, which has {size(free)} free"
    return ""
