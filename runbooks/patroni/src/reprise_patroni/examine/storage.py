"""What a member's data directory shows, whether or not PostgreSQL runs."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
import shutil
import subprocess
import time
from collections import deque
from pathlib import Path

from reprise_patroni.documents import section
from reprise_patroni.facts import CONTROL, DIRECTORY, Contents, Facts
from reprise_patroni.postgres import places
from reprise_patroni.postgres.space import fullest_disk
from reprise_patroni.postgres.swap import NEW_DATA
from reprise_patroni.postgres.wal import lsn

SCAN_SECONDS = 15
COMMIT_SEGMENTS = 8
MOST_COMMITS = 200
LSN = re.compile(rb"lsn: (\w+/\w+)")
SIGNALS = ("standby.signal", "recovery.signal")


def postgres_runs(data: Path) -> bool:
    try:
        pid = abs(int((data / "postmaster.pid").read_text().split("\n")[0]))
        return Path(f"/proc/{pid}/comm").read_text().startswith(("postgres", "postmaster"))
    except (OSError, ValueError):
        return False


def contents(data: Path) -> Contents:
    try:
        if not os.listdir(data):
            return "none"
        os.stat(data / "global/pg_control")
        # initdb writes pg_control early, and its second database only near its end.
        return "database" if set(os.listdir(data / "base")) - {"1"} else "partial"
    except FileNotFoundError:
        return "partial" if os.path.exists(data) else "none"
    except OSError:
        return "unreadable"


def add_directory(facts: Facts, data: Path) -> None:
    """Patroni may remove the directory at any moment, and its owner may be another user."""
    facts.data_dir = str(data)
    facts.owner = facts.service_owner = f"{os.getuid()}:{os.getgid()}"
    with contextlib.suppress(OSError):
        status = data.stat()
        facts.owner = f"{status.st_uid}:{status.st_gid}"
        facts.data_mode = status.st_mode & 0o777
    with contextlib.suppress(OSError, ValueError):
        dynamic = json.loads((data / "patroni.dynamic.json").read_bytes())
        facts.disk_paused = bool(section(dynamic).get("pause"))
    facts.disk_percent, facts.disk_free = fullest_disk(data)
    ages = []
    for marker in glob.glob(glob.escape(str(data)) + "/pg_wal/archive_status/*.ready"):
        with contextlib.suppress(OSError):
            ages.append(int(time.time() - os.stat(marker).st_mtime))
    facts.data = contents(data)
    facts.postgres = postgres_runs(data)
    if marks := glob.glob(f"{glob.escape(str(data))}/{NEW_DATA}*"):
        facts.replaced_by = tuple(mark.rpartition(NEW_DATA)[2] for mark in marks)
    facts.unarchived = len(ages)
    facts.unarchived_seconds = max(ages, default=0)
    facts.recovery_signal = any(os.path.exists(data / name) for name in SIGNALS)
    if facts.postgres:
        add_postmaster(facts, data)
    with contextlib.suppress(OSError):
        facts.room = tuple(
            f"{name}\t{os.stat(path).st_dev}\t{shutil.disk_usage(path).free}"
            for name, path in cloned_places(data).items()
        )
    facts.answered(DIRECTORY)
    if facts.data == "unreadable":
        del facts.postgres


def add_postmaster(facts: Facts, data: Path) -> None:
    with contextlib.suppress(OSError, ValueError, IndexError):
        lines = (data / "postmaster.pid").read_text(errors="replace").split("\n")
        facts.postmaster = lines[7].strip()
        facts.postmaster_halted = ") T " in Path(f"/proc/{int(lines[0])}/stat").read_text()


def cloned_places(data: Path) -> dict[str, str]:
    found = places.present_directories(str(data)).items()
    return {kind if kind == "data" else path: path for path, kind in found if kind != "wal"}


def add_sizes(facts: Facts, data: Path) -> None:
    with contextlib.suppress(OSError):
        facts.sizes = tuple(f"{k}\t{places.size(path)}" for k, path in cloned_places(data).items())


def records(
    data: Path, timeline: int, start: int, size: int, environment: dict[str, str]
) -> tuple[int, list[int]]:
    """Where the last WAL record starts, or 0; and the last commits. After a crash pg_control does not know."""
    command = ["timeout", str(SCAN_SECONDS), "pg_waldump", f"--path={data}/pg_wal"]
    command += [f"--timeline={timeline}", f"--start={start >> 32:X}/{start & 0xFFFFFFFF:X}"]
    # Without these it takes the segment size from any file, even from one that is still blank.
    first = f"{timeline:08X}{start >> 32:08X}{(start & 0xFFFFFFFF) // size:08X}"
    command += [first, max([first, *segments(data, timeline)])]
    last, commits = b"", deque[bytes](maxlen=MOST_COMMITS)
    with subprocess.Popen(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
    ) as dump:
        for last in dump.stdout or []:
            if last.startswith(b"rmgr: Transaction") and b"desc: COMMIT" in last:
                commits.append(last)
    found = [lsn(at[1].decode()) if (at := LSN.search(line)) else 0 for line in [*commits, last]]
    # pg_waldump reports the end of the WAL as an error.
    return (found[-1], found[:-1]) if dump.returncode in (0, 1) else (0, [])


def segments(data: Path, timeline: int) -> list[str]:
    return [file.name for file in data.glob(f"pg_wal/{timeline:08X}" + "[0-9A-F]" * 16)]


def add_commits(facts: Facts, data: Path, fork: int, size: int, env: dict[str, str]) -> None:
    """Of its own timeline, in the last few segments. They tell what it would lose to another leader."""
    oldest = min(segments(data, facts.timeline))
    begin = int(oldest[8:16], 16) << 32 | int(oldest[16:], 16) * size
    start = max(fork, begin, (facts.position // size - COMMIT_SEGMENTS) * size)
    end, commits = records(data, facts.timeline, start, size, env)
    if end >= facts.position:
        listed_from = commits[0] if len(commits) == MOST_COMMITS else start
        facts.commits = tuple(map(str, [listed_from, *commits]))


def add_wal(facts: Facts, data: Path, environment: dict[str, str], scan: bool) -> None:
    try:
        text = subprocess.check_output(
            ["pg_controldata", data], env=environment, text=True, timeout=10
        )
        control = dict(re.findall(r"(.*?): +(.*)", text))
        facts.identifier = control["Database system identifier"]
        state = control["Database cluster state"]
        facts.was_primary = state not in ("in archive recovery", "shut down in recovery")
        timeline = max(int(file.name[:8], 16) for file in data.glob("pg_wal/" + "[0-9A-F]" * 24))
        history = (data / f"pg_wal/{timeline:08X}.history").read_text() if timeline > 1 else ""
        forks = [(n, lsn(at)) for n, at in re.findall(r"(?m)^(\d+)\t(\S+)", history)]
        facts.timeline = timeline
        facts.forks = tuple(f"{number} {at}" for number, at in forks)
        if scan:
            fork = max((at for _, at in forks), default=0)
            start = max(fork, lsn(control["Latest checkpoint location"]))
            size = int(control["Bytes per WAL segment"])
            facts.position = records(data, timeline, start, size, environment)[0]
            if facts.position:
                add_commits(facts, data, fork, size, environment)
        facts.answered(CONTROL)
    except (OSError, ValueError, KeyError, subprocess.SubprocessError) as error:
        # With another status the program itself has failed, as for lack of a library.
        has_run = getattr(error, "returncode", 1) == 1
        facts.control_error = type(error).__name__ if has_run else "OSError"
