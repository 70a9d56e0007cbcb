"""What a member's data directory shows, whether or not PostgreSQL runs."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
import subprocess
import time
from collections import deque
from pathlib import Path

from member import Json, section

SCAN_SECONDS = 15
DELAY = "recovery_min_apply_delay"


def lsn(text: str) -> int:
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def postgres_runs(data: Path) -> bool:
    try:
        pid = abs(int((data / "postmaster.pid").read_text().split("\n")[0]))
        return Path(f"/proc/{pid}/comm").read_text().startswith(("postgres", "postmaster"))
    except (OSError, ValueError):
        return False


def disk_usage(path: Path) -> tuple[int, int]:
    """The used percentage of blocks or inodes, and the free bytes."""
    disk = os.statvfs(next(p for p in (path, *path.parents) if os.path.exists(p)))
    used = disk.f_blocks - disk.f_bfree
    inodes = 100 * (disk.f_files - disk.f_ffree) // max(1, disk.f_files)
    return max(inodes, 100 * used // max(1, used + disk.f_bavail)), disk.f_bavail * disk.f_frsize


def contents(data: Path) -> str:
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


def directory_facts(data: Path) -> Json:
    """Patroni may remove the directory at any moment, and its owner may be another user."""
    user = f"{os.getuid()}:{os.getgid()}"
    facts: Json = {"data_dir": str(data), "owner": user, "service_owner": user}
    with contextlib.suppress(OSError):
        status = data.stat()
        facts.update(owner=f"{status.st_uid}:{status.st_gid}", data_mode=status.st_mode & 0o777)
    with contextlib.suppress(OSError, ValueError):
        dynamic = json.loads((data / "patroni.dynamic.json").read_bytes())
        facts["disk_paused"] = bool(section(dynamic).get("pause"))
    facts["disk_percent"], facts["disk_free"] = max(map(disk_usage, [data, data / "pg_wal"]))
    ages = []
    for marker in glob.glob(glob.escape(str(data)) + "/pg_wal/archive_status/*.ready"):
        with contextlib.suppress(OSError):
            ages.append(int(time.time() - os.stat(marker).st_mtime))
    return {
        **facts,
        "data": contents(data),
        "postgres": postgres_runs(data),
        "unarchived": len(ages),
        "unarchived_seconds": max(ages, default=0),
    }


def apply_delay(settings: Json, dynamic: Json, environment: dict[str, str]) -> str:
    """The member's recovery_min_apply_delay and where it is set, or nothing. Any place counts,
    because a change may be on its way from one to the next."""
    local = section(settings.get("postgresql"))
    values = {
        f"{name} of {where}": section(section(postgresql).get(name)).get(DELAY)
        for where, postgresql in (
            ("Patroni's configuration", local),
            ("the dynamic configuration", dynamic.get("postgresql")),
        )
        for name in ("recovery_conf", "parameters")
    }
    return first_delay(values) or first_delay(server_delays(local, environment))


def first_delay(values: Json) -> str:
    for where, value in values.items():
        if re.search("[1-9]", str(value)):
            unit = "ms" if str(value).isdigit() else ""
            return f"{DELAY} is {value}{unit} in {where}"
    return ""


def server_delays(postgresql: Json, environment: dict[str, str]) -> Json:
    """Raises an error if PostgreSQL's files can't be read. The server itself may not respond."""
    data = Path(postgresql["data_dir"])
    # Before version 12 it is no parameter of the server.
    if float((data / "PG_VERSION").read_text()) < 12:
        file = data / "recovery.conf"
        text = file.read_text() if file.exists() else ""
        return {file.name: "".join(re.findall(rf"(?m)^\s*{DELAY}[\s=']+([\w.]+)", text)[-1:])}

    def ask(*command: str, check: bool) -> str:
        done = subprocess.run(
            command, env=environment, capture_output=True, text=True, timeout=15, check=check
        )
        return done.stdout.strip()

    directory = str(postgresql.get("config_dir") or data)
    return {
        "the running server": ask("psql", "-XAtqwc", f"SHOW {DELAY}", check=False),
        "PostgreSQL's files": ask(
            "postgres", "-C", DELAY, "-D", directory, f"--data_directory={data}", check=True
        ),
    }


def last_record(data: Path, timeline: int, start: int, environment: dict[str, str]) -> int:
    """Where the last WAL record starts, or 0. After a crash pg_control does not know."""
    command = ["timeout", str(SCAN_SECONDS), "pg_waldump", f"--path={data}/pg_wal"]
    command += [f"--timeline={timeline}", f"--start={start >> 32:X}/{start & 0xFFFFFFFF:X}"]
    with subprocess.Popen(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
    ) as dump:
        last = b"".join(deque(dump.stdout or [], 1))
    found = re.search(rb"lsn: (\w+/\w+)", last)
    # pg_waldump reports the end of the WAL as an error.
    return lsn(found[1].decode()) if found and dump.returncode in (0, 1) else 0


def wal_facts(data: Path, environment: dict[str, str], scan: bool) -> Json:
    facts: Json = {}
    with contextlib.suppress(OSError, ValueError, KeyError, subprocess.SubprocessError):
        text = subprocess.check_output(
            ["pg_controldata", data], env=environment, text=True, timeout=10
        )
        control = dict(re.findall(r"(.*?): +(.*)", text))
        facts["identifier"] = control["Database system identifier"]
        state = control["Database cluster state"]
        facts["was_primary"] = state not in ("in archive recovery", "shut down in recovery")
        timeline = max(int(file.name[:8], 16) for file in data.glob("pg_wal/" + "[0-9A-F]" * 24))
        history = (data / f"pg_wal/{timeline:08X}.history").read_text() if timeline > 1 else ""
        forks = [(n, lsn(at)) for n, at in re.findall(r"(?m)^(\d+)\t(\S+)", history)]
        facts.update(timeline=timeline, forks=[f"{number} {at}" for number, at in forks])
        if scan:
            start = max([lsn(control["Latest checkpoint location"]), *(at for _, at in forks)])
            facts["position"] = last_record(data, timeline, start, environment)
    return facts
