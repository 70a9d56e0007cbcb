"""Who holds a server's connections. The titles of its processes show that even if nobody can log in."""

from __future__ import annotations

import contextlib
import os
import re
import time
from collections import Counter
from pathlib import Path

MOST = 4
SLOW_SECONDS = 20
COMMANDS = {"archiver": "archive_command", "startup": "restore_command"}
# postgres: [CLUSTER: ]USER DATABASE HOST(PORT) ACTIVITY
TITLE = re.compile(r": (?!walsender )([^ :]+) (\S+) (\[local\]|\S+?)(?:\(\d+\))?(?<=[)\]]) (.*)")


def process_table() -> dict[Path, list[str]]:
    """Each process's status, from its state on."""
    table = {}
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            status = (process / "stat").read_text(errors="replace")
            table[process] = status.rpartition(")")[2].split()
    return table


def titles(data: Path) -> list[str]:
    """That of a process whose command is slow says so. The command itself may hold a password."""
    found, table = [], process_table()
    starts = {status[1]: int(status[19]) for status in table.values() if len(status) > 19}
    with contextlib.suppress(OSError):
        postmaster = (data / "postmaster.pid").read_text(errors="replace").split("\n")[0]
        for process in (one for one, status in table.items() if status[1:2] == [postmaster]):
            with contextlib.suppress(OSError):
                title = (process / "cmdline").read_text(errors="replace").strip("\0 ")
                found.append(title + slow_command(title, starts.get(process.name)))
    return found


def slow_command(title: str, start: int | None) -> str:
    setting = COMMANDS.get(title.split(": ", 2)[-1].partition(" ")[0])
    if not setting or start is None:
        return ""
    seconds = int(time.clock_gettime(time.CLOCK_BOOTTIME) - start / os.sysconf("SC_CLK_TCK"))
    return f" ({setting} has been running for {seconds} s)" * (seconds >= SLOW_SECONDS)


def holders(titles: list[str]) -> str:
    """The largest groups of sessions."""
    sessions = Counter(found.groups() for title in titles if (found := TITLE.search(title)))
    return "; ".join(
        f"{count} of {user} on {database} from {host} ({activity})"
        for (user, database, host, activity), count in sessions.most_common(MOST)
    )


def workers(titles: list[str]) -> tuple[str, ...]:
    """Those for which a start or a shutdown may be waiting. The idle helpers are left out."""
    helpers = "logger|stats collector|checkpointer$|background writer|walwriter|.* launcher"
    names = [title.split(": ", 2)[-1][:120] for title in titles]
    return tuple(name for name in names if name and not re.match(helpers, name))[: 2 * MOST]
