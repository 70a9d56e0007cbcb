"""The directories of a member's data, and their replacement by others that are built beside them.

The first place is the data directory. Every operation can be repeated after an interruption.
"""

from __future__ import annotations

import collections
import contextlib
import glob
import os
import re
import shutil
from typing import NamedTuple

from reprise_patroni.postgres.server import require_no_server
from reprise_patroni.refusal import require
from reprise_patroni.system import read

RESERVE = 128 << 20


class Place(NamedTuple):
    kind: str  # data, wal or tablespace
    present: str
    aside: str
    staged: str
    final: str


def place(kind: str, present: str, final: str, run: str) -> Place:
    return Place(kind, present, f"{present}.before-{run}", f"{final}.new-{run}", final)


def links(directory: str) -> dict[str, str]:
    """The links of a data directory to its WAL and its tablespaces, and their targets."""
    paths = [f"{directory}/pg_wal", *glob.glob(f"{glob.escape(directory)}/pg_tblspc/*")]
    return {
        path: os.path.normpath(os.path.join(os.path.dirname(path), os.readlink(path)))
        for path in paths
        if os.path.islink(path)
    }


def present_directories(data_dir: str) -> dict[str, str]:
    """Each directory with its kind."""
    data_dir = os.path.normpath(data_dir)
    data_dir = os.path.realpath(data_dir) if os.path.islink(data_dir) else data_dir
    found = {data_dir: "data"}
    for link, target in links(data_dir).items():
        found[target] = "wal" if link.endswith("/pg_wal") else "tablespace"
    return found


def existing_ancestor(path: str) -> str:
    parent = os.path.dirname(path)
    return parent if os.path.exists(parent) else existing_ancestor(parent)


def is_vacant(path: str) -> bool:
    return not os.path.lexists(path) or (os.path.isdir(path) and not os.listdir(path))


def can_rename(present: str, final: str) -> bool:
    parents = [existing_ancestor(path) for path in (present, final)]
    is_writable = all(os.access(parent, os.W_OK) for parent in parents)
    return is_writable and len({os.stat(parent).st_dev for parent in parents}) == 1


def mount_points() -> list[str]:
    """os.path.ismount misses a bind mount within one filesystem."""
    fields = [line.split(" ")[4] for line in read("/proc/self/mountinfo").splitlines()]
    return [re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), path) for path in fields]


def check_movable(places: list[Place]) -> None:
    for one in places:
        path = one.present
        require(not os.path.islink(path), f"{path} is a link to a link, which is not supported")
        for mount in mount_points():
            require(
                not f"{mount}/".startswith(os.path.realpath(path) + "/"),
                f"{mount} is a mount point, so {path} can't be set aside",
            )
        require(
            can_rename(path, one.final),
            f"to set {path} aside, Patroni's user must be able to write to {existing_ancestor(path)}",
        )
        for other in places:
            require(
                not other.present.startswith(path + "/"),
                f"{other.present} is inside {path}, which is not supported",
            )


def size(directory: str) -> int:
    """Without the WAL."""
    total = 0
    for parent, directories, files in os.walk(directory):
        directories[:] = [name for name in directories if name != "pg_wal"]
        for name in files:
            with contextlib.suppress(FileNotFoundError):
                total += os.lstat(f"{parent}/{name}").st_size
    return total


def sizes(places: list[Place]) -> dict[str, int]:
    return {one.final: 0 if one.kind == "wal" else size(one.present) for one in places}


def check_space(needs: dict[str, int], advice: str) -> None:
    totals: dict[int, int] = collections.defaultdict(lambda: RESERVE)
    for path, need in needs.items():
        parent = existing_ancestor(path)
        device, free = os.stat(parent).st_dev, shutil.disk_usage(parent).free
        totals[device] += need
        require(
            totals[device] <= free,
            f"{parent} has {free >> 20} MiB free and needs {totals[device] >> 20} MiB: {advice}",
        )


def flush(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def rename(source: str, destination: str) -> None:
    """Fails rather than replace a directory that has content."""
    os.rename(source, destination)
    flush(os.path.dirname(destination))


def remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.unlink(path)


def relink(directory: str, targets: dict[str, str]) -> None:
    for link, target in links(directory).items():
        if target in targets:
            remove(f"{directory}/reprise-link")
            os.symlink(targets[target], f"{directory}/reprise-link")
            rename(f"{directory}/reprise-link", link)


def discard(places: list[Place]) -> None:
    for one in places:
        remove(one.staged)


def stage(places: list[Place]) -> None:
    discard(places)
    for one in places:
        os.makedirs(one.staged, 0o700)


def set_aside(places: list[Place]) -> None:
    if not os.path.exists(places[0].aside):
        require_no_server(places[0].present)
    for one in places:
        if not os.path.exists(one.aside):
            os.makedirs(one.present, 0o700, exist_ok=True)
            rename(one.present, one.aside)
    relink(places[0].aside, {one.present: one.aside for one in places})


def is_replaced(places: list[Place]) -> bool:
    return os.path.exists(places[0].aside) and not is_vacant(places[0].final)


def put_back(places: list[Place]) -> None:
    relink(places[0].aside, {one.aside: one.present for one in places})
    for one in reversed(places):
        if os.path.exists(one.aside):
            rename(one.aside, one.present)


def put_in_place(places: list[Place]) -> None:
    relink(places[0].staged, {one.staged: one.final for one in places})
    for one in reversed(places):
        if os.path.exists(one.staged):
            rename(one.staged, one.final)
