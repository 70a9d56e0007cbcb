"""Whether a new host has the directories and mounts into which a clone writes."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from reprise_patroni.postgres import places
from reprise_patroni.refusal import require
from reprise_patroni.system import read

# For each path, its kind, and whether it is off the root filesystem.
Volumes = dict[str, tuple[str, bool]]


def survey(data_dir: str) -> Volumes:
    directories = places.present_directories(data_dir)
    return {path: (kind, is_mounted(path)) for path, kind in directories.items()}


def is_mounted(path: str) -> bool:
    start = Path(places.nearest(os.path.abspath(path))).resolve()
    return any(os.path.ismount(one) for one in (start, *start.parents) if one != one.parent)


def check(volumes: Volumes) -> None:
    declared: list[str] = []
    with contextlib.suppress(OSError):
        lines = read("/etc/fstab").splitlines()
        declared = [point for line in lines for point in line.partition("#")[0].split()[1:2]]
    mounted = {line.split()[1] for line in read("/proc/self/mounts").splitlines()} | {"/"}
    for path, (kind, _) in volumes.items():
        for point in filter(Path(path).is_relative_to, declared):
            require(
                os.path.realpath(point) in mounted, f"{point} is in /etc/fstab, but is not mounted"
            )
        if kind == "tablespace":
            require(
                os.access(places.nearest(os.path.abspath(path)), os.W_OK)
                and not (os.path.exists(path) and os.listdir(path)),
                f"the tablespace {path} needs an empty directory that Patroni's user can write to",
            )


def cautions(volumes: Volumes) -> list[str]:
    return [
        f"{path} would be on the ROOT filesystem, unlike on the member that is copied."
        for path, (_, was_mounted) in volumes.items()
        if was_mounted and not is_mounted(path)
    ]
