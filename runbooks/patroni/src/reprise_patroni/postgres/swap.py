"""Exchanges the contents of a member's directories. Every operation can be repeated after an interruption.

The directories themselves stay, with their mounts, owners and modes. Meanwhile the data directory holds a
fence: Patroni neither starts nor fills a directory that has a file in it, but no pg_control.
"""

from __future__ import annotations

import contextlib
import os
import stat

from reprise_patroni.postgres.places import (
    INSIDE,
    Place,
    flush,
    links,
    mounted_in,
    nearest,
    relink,
    remove,
    rename,
)
from reprise_patroni.postgres.server import require_no_server

FENCE = "reprise-has-set-this-data-aside"
# In the staged data directory, from the moment at which it begins to move.
COMPLETE = "reprise-complete"
# With the run's id, in the new data until every member has it.
NEW_DATA = "reprise-new-data-"
# In former data of which only the configuration is left.
DELETED = "reprise-deleted"


def make_directory(path: str, like: str) -> None:
    if os.path.isdir(path):
        return
    model = os.stat(like) if os.path.exists(like) else None
    os.makedirs(path, 0o700)
    if model:
        with contextlib.suppress(PermissionError):
            os.chown(path, -1, model.st_gid)
        os.chmod(path, stat.S_IMODE(model.st_mode))
    flush(nearest(os.path.dirname(path)))


def touch(path: str) -> None:
    with open(path, "a"):
        flush(os.path.dirname(path))


def move_contents(source: str, destination: str, opens: bool) -> None:
    """`global` has pg_control, so it moves last into a directory that this `opens` to Patroni, and
    first out of one."""
    staying = {FENCE, COMPLETE, "lost+found", *mounted_in(source)}
    names = [n for n in os.listdir(source) if n not in staying and not n.startswith(INSIDE + ".")]
    mounted = mounted_in(destination)
    for name in sorted(names, key=lambda name: (name == "global") == opens):
        if name == "global":
            flush(destination)
        if name in mounted:
            remove(f"{source}/{name}")
        else:
            os.rename(f"{source}/{name}", f"{destination}/{name}")
    flush(destination)
    flush(source)


def halfway(one: Place) -> str:
    """What `aside` is called while it is filled or emptied."""
    return f"{one.aside}.part"


def has_begun(places: list[Place]) -> bool:
    return os.path.exists(places[0].aside) or os.path.exists(halfway(places[0]))


def is_replaced(places: list[Place]) -> bool:
    data = places[0]
    signs = (f"{data.final}/global", f"{data.staged}/{COMPLETE}")
    return os.path.exists(data.aside) and any(map(os.path.exists, signs))


def discard(places: list[Place]) -> None:
    for one in places:
        remove(one.staged)
        remove(one.spare)


def stage(places: list[Place]) -> None:
    for one in places:
        remove(one.staged)
        make_directory(one.staged, like=one.present)


def set_aside(places: list[Place]) -> None:
    data = places[0]
    if is_replaced(places):
        return
    if not has_begun(places):
        require_no_server(data.present)
        # A relative link would lead elsewhere from inside.
        relink(data.present, {target: target for target in links(data.present).values()})
    for directory in (data.present, data.final):
        make_directory(directory, like=data.present)
        touch(f"{directory}/{FENCE}")
    for one in places:
        if not os.path.exists(one.aside):
            make_directory(one.present, like=data.present)
            make_directory(halfway(one), like=one.present)
            move_contents(one.present, halfway(one), opens=False)
            rename(halfway(one), one.aside)
        if one.kind == "wal" and not os.path.lexists(f"{data.aside}/pg_wal"):
            os.symlink(one.aside, f"{data.aside}/pg_wal")
    relink(data.aside, {one.present: one.aside for one in places})


def put_back(places: list[Place]) -> None:
    data = places[0]
    relink(data.aside, {one.aside: one.present for one in places})
    for one in reversed(places):
        if os.path.exists(one.aside):
            rename(one.aside, halfway(one))
        if os.path.exists(halfway(one)):
            make_directory(one.present, like=halfway(one))
            move_contents(halfway(one), one.present, opens=True)
            os.rmdir(halfway(one))
        unfence(one.present, one.final)


def abandon(places: list[Place]) -> None:
    """Leaves the directories empty, for Patroni to fill."""
    for one in reversed(places):
        unfence(one.present, one.final)
        if os.path.exists(one.aside):
            rename(one.aside, f"{one.aside}.emptied")


def put_in_place(places: list[Place]) -> None:
    data = places[0]
    if not os.path.exists(f"{data.final}/global"):
        touch(f"{data.staged}/{COMPLETE}")
        relink(data.staged, {one.staged: one.final for one in places})
        for one in reversed(places):
            make_directory(one.final, like=one.aside)
            move_contents(one.staged, one.final, opens=True)
    for one in places:
        remove(one.staged)
        unfence(one.final, one.present)


def unfence(used: str, other: str) -> None:
    """Also removes the directory with the other version's name, if only Patroni's cache is in it."""
    remove(f"{used}/{FENCE}")
    if other != used and os.path.isdir(other):
        left = os.listdir(other)
        if set(left) <= {FENCE, "patroni.dynamic.json"}:
            remove(other)
