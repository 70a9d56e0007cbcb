"""Who holds a server's connections. The titles of its processes show that even if nobody can log in."""

from __future__ import annotations

import contextlib
import re
from collections import Counter
from pathlib import Path

MOST = 4
# postgres: [CLUSTER: ]USER DATABASE HOST(PORT) ACTIVITY
TITLE = re.compile(r": (?!walsender )([^ :]+) (\S+) (\[local\]|\S+?)(?:\(\d+\))?(?<=[)\]]) (.*)")


def titles(data: Path) -> list[str]:
    found = []
    with contextlib.suppress(OSError):
        postmaster = (data / "postmaster.pid").read_text().split("\n")[0]
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError, IndexError):
                if (process / "stat").read_text().rpartition(")")[2].split()[1] == postmaster:
                    found.append((process / "cmdline").read_text(errors="replace").strip("\0 "))
    return found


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
