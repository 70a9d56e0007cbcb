"""What each release of Patroni understands, from its source and its release notes."""

from __future__ import annotations

import importlib
import re

from reprise_patroni.documents import Json, section

# An earlier release publishes such a tag like any other, but does not obey it.
FIRST_WITH_TAG = {"failover_priority": (3, 2), "nostream": (3, 3), "sync_priority": (4, 1)}
# For an earlier release, `synchronous_mode: quorum` means off.
FIRST_WITH_QUORUM = (4, 0)
# An earlier release that starts without data treats later data as older than PostgreSQL 12.
FIRST_TO_AWAIT_DATA = (3, 0, 2)
FIRST_FOR_POSTGRES = {16: (3, 0, 3), 17: (3, 3, 3), 18: (4, 0, 7)}


def installed() -> str:
    return str(importlib.import_module("patroni.version").__version__)


def is_at_least(version: object, first: tuple[int, ...]) -> bool:
    """A version that is not known counts as the latest."""
    numbers = tuple(map(int, re.findall(r"\d+", str(version))))
    return not numbers or numbers >= first


def obeyed_tags(tags: object, version: object) -> Json:
    return {
        name: value
        for name, value in section(tags).items()
        if is_at_least(version, FIRST_WITH_TAG.get(name, ()))
    }


def first_for_postgres(major: int) -> tuple[int, ...]:
    return max((first for known, first in FIRST_FOR_POSTGRES.items() if known <= major), default=())
