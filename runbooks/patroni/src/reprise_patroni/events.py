"""Something that has happened on a member. Ages need no agreement between the hosts' clocks."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

HOUR = 3600


class Event(NamedTuple):
    # The seconds since it last happened.
    age: int
    # In the last hour; and in the last minute, since PostgreSQL has started.
    times: int
    lately: int
    kind: str
    detail: str

    def __str__(self) -> str:
        return "\t".join(map(str, self))


def read_events(lines: Iterable[str]) -> list[Event]:
    rows = (re.fullmatch(r"(\d{1,9})\t" * 3 + r"(\S+)\t(.*)", line) for line in lines)
    return [Event(int(row[1]), int(row[2]), int(row[3]), row[4], row[5]) for row in rows if row]
