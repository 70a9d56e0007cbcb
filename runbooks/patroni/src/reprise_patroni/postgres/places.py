"""The directories of a member's data, and where their former and their new contents are kept.

The first place is the data directory.
"""

from __future__ import annotations

import collections
import contextlib
import glob
import os
import re
import shutil
from typing import NamedTuple

from reprise_patroni.refusal import require
from reprise_patroni.system import read

RESERVE = 128 << 20
# pg_basebackup and pgBackRest leave out whatever has this prefix.
INSIDE = "pgsql_tmp"


class Place(NamedTuple):
    kind: str  # data, wal or tablespace
    present: str
    aside: str
    staged: str
    final: str

    @property
    def spare(self) -> str:
        """For copies that are of use only during the run."""
        return f"{self.staged}-copy"

    @property
    def is_inside(self) -> bool:
        return os.path.dirname(self.aside) == self.present


def beside(kind: str, present: str, final: str, run: str) -> Place:
    return Place(kind, present, f"{present}.before-{run}", f"{final}.new-{run}", final)


def place(kind: str, present: str, final: str, run: str) -> Place:
    """Beside the directory if files can be renamed to there, and otherwise inside it."""
    if can_rename(present, final):
        return beside(kind, present, final, run)
    inside = f"{present}/{INSIDE}"
    return Place(kind, present, f"{inside}.before-{run}", f"{inside}.new-{run}", present)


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
    if "pg_wal" in mounted_in(data_dir):
        found[f"{data_dir}/pg_wal"] = "wal"
    for link, target in links(data_dir).items():
        found[target] = "wal" if link.endswith("/pg_wal") else "tablespace"
    return found


def nearest(path: str) -> str:
    """The path itself, or its closest ancestor that exists."""
    return path if os.path.exists(path) else nearest(os.path.dirname(path))


def is_vacant(path: str) -> bool:
    return not os.path.lexists(path) or (os.path.isdir(path) and not os.listdir(path))


def mount_points() -> list[str]:
    """os.path.ismount misses a bind mount within one filesystem."""
    fields = [line.split(" ")[4] for line in read("/proc/self/mountinfo").splitlines()]
    return [re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), path) for path in fields]


def mounted_in(directory: str) -> set[str]:
    """The mount points below it, as relative paths."""
    prefix = os.path.realpath(directory) + "/"
    return {mount.removeprefix(prefix) for mount in mount_points() if mount.startswith(prefix)}


def volume(path: str) -> tuple[str, int]:
    """A file can be renamed or linked only within one mount, and one subvolume."""
    real = os.path.realpath(nearest(path))
    above = [mount for mount in mount_points() if os.path.commonpath([mount, real]) == mount]
    return max(above, key=len, default="/"), os.stat(real).st_dev


def can_rename(present: str, final: str) -> bool:
    parents = [nearest(os.path.dirname(path)) for path in (present, final)]
    is_writable = all(os.access(parent, os.W_OK) for parent in parents)
    return is_writable and len({volume(path) for path in (present, final, *parents)}) == 1


def check_separate(places: list[Place]) -> None:
    for one in places:
        path = one.present
        require(not os.path.islink(path), f"{path} is a link to a link, which is not supported")
        for other in places:
            require(
                not other.present.startswith(path + "/") or other.present == f"{path}/pg_wal",
                f"{other.present} is inside {path}, which is not supported",
            )


def check_contents_movable(places: list[Place]) -> None:
    """A mount point stays where it is, so it may be pg_wal, or hold logs or configuration."""
    check_separate(places)
    for one in places:
        require(
            os.access(nearest(one.present), os.W_OK),
            f"Patroni's user can't write to {nearest(one.present)}",
        )
        for name in mounted_in(one.present) - {"pg_wal"}:
            is_data = one.kind != "data" or re.search(r"/|^(base|global|pg_(?!log$)\w+)$", name)
            require(not is_data, f"{one.present}/{name} is a mount point, so it can't be set aside")


def check_renamable(places: list[Place]) -> None:
    check_separate(places)
    for one in places:
        path = one.present
        for mount in mount_points():
            require(
                not f"{mount}/".startswith(os.path.realpath(path) + "/"),
                f"{mount} is a mount point, so {path} can't be set aside",
            )
        require(
            can_rename(path, one.final),
            f"to set {path} aside, Patroni's user must be able to write to {os.path.dirname(path)}",
        )


def size(directory: str) -> int:
    """Without the WAL, and without what a run keeps there."""
    total = 0
    for parent, directories, files in os.walk(directory):
        directories[:] = [n for n in directories if n != "pg_wal" and not n.startswith(INSIDE)]
        for name in files:
            with contextlib.suppress(FileNotFoundError):
                total += os.lstat(f"{parent}/{name}").st_size
    return total


def sizes(places: list[Place]) -> dict[str, int]:
    return {one.final: 0 if one.kind == "wal" else size(one.present) for one in places}


def check_space(needs: dict[str, int], advice: str) -> None:
    totals: dict[int, int] = collections.defaultdict(lambda: RESERVE)
    for path, need in needs.items():
        where = nearest(path)
        device, free = os.stat(where).st_dev, shutil.disk_usage(where).free
        totals[device] += need
        require(
            totals[device] <= free,
            f"{where} has {free >> 20} MiB free and needs {totals[device] >> 20} MiB: {advice}",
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
