"""Patroni's pg_basebackup has no timeout, so it waits for a lost source until TCP gives up."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple


class Clone(NamedTuple):
    process: int
    host: str
    port: int


def clones_into(data: str) -> Iterator[Clone]:
    """Each pg_basebackup has two processes."""
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            words = os.fsdecode(file.read_bytes()).split("\0")
            if words[0].endswith("pg_basebackup") and f"--pgdata={data}" in words:
                if source := re.search(r"\bhost=(\S+) port=(\d{1,5})\b", " ".join(words)):
                    yield Clone(int(file.parent.name), source[1], int(source[2]))
