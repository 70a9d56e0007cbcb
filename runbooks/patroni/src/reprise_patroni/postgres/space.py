"""How full the disks of a data directory are."""

from __future__ import annotations

import os
from pathlib import Path

from reprise_patroni.postgres.wal import SEGMENT_BYTES


def disk_usage(path: Path) -> tuple[int, int]:
    """The used percentage of blocks or inodes, and the free bytes."""
    disk = os.statvfs(next(p for p in (path, *path.parents) if os.path.exists(p)))
    used = disk.f_blocks - disk.f_bfree
    inodes = 100 * (disk.f_files - disk.f_ffree) // max(1, disk.f_files)
    return max(inodes, 100 * used // max(1, used + disk.f_bavail)), disk.f_bavail * disk.f_frsize


def fullest_disk(data: Path) -> tuple[int, int]:
    disks = map(disk_usage, [data, data / "pg_wal"])
    return max(disks, key=lambda use: (use[1] < SEGMENT_BYTES, use))


def is_full(percent: int, free: int) -> bool:
    """Writes that fit into existing files still succeed, for a while."""
    return percent == 100 or (percent > 0 and free < SEGMENT_BYTES)
