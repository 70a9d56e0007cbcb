"""Collects the current errors from Patroni's and PostgreSQL's logs."""

from __future__ import annotations

import contextlib
import re
import subprocess
from datetime import datetime
from pathlib import Path

TAIL_BYTES = 1 << 20
MAX_ERRORS = 15
MAX_LENGTH = 400
# Not PostgreSQL's ERROR and STATEMENT lines, which may quote data and passwords.
ERROR = re.compile(
    r"\b(FATAL|PANIC|CRITICAL)[:,\"]|^\w+Error: |(initdb|pg_basebackup): error|could not bind"
    r"|My wal position exceeds|consider doing reinitialize"
)
NOISE = re.compile("database system is|administrator command|ConnectionReset|BrokenPipe|STATEMENT:")
RECEIVER = re.compile("primary server|WAL stream")
TIMESTAMP = re.compile(r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)[.,\d]*( UTC| GMT)?")


def lines_since(path: Path, since: int) -> list[str]:
    lines, is_current = [], False
    with contextlib.suppress(OSError, ValueError), path.open("rb") as file:
        file.seek(max(0, path.stat().st_size - TAIL_BYTES))
        for line in file.read(TAIL_BYTES).decode(errors="replace").splitlines():
            if found := TIMESTAMP.search(line[:100]):
                written = datetime.fromisoformat(found[1] + ("+00:00" if found[2] else ""))
                is_current = written.timestamp() >= since
            if is_current:
                lines.append(line)
    return lines


def postgres_logs(data: Path, config_dir: str, environment: dict[str, str]) -> list[Path]:
    """The logging collector's files. A server that has stopped no longer lists them."""
    with contextlib.suppress(OSError):
        lines = (data / "current_logfiles").read_text().splitlines()
        return [data / line.partition(" ")[2] for line in lines]
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        command = ["postgres", "-C", "log_directory", "-D", config_dir]
        name = subprocess.check_output(command, env=environment, text=True, timeout=10).strip()
        return sorted((data / name).glob("postgres*"), key=lambda file: file.stat().st_mtime)[-2:]
    return []


def latest_errors(lines: list[str]) -> list[str]:
    """Oldest first. Of lines that differ only in their numbers, the last one."""
    errors: dict[str, str] = {}
    for line in lines:
        if "starting PostgreSQL" in line:
            # The data may have been cloned in between.
            errors = {kind: text for kind, text in errors.items() if not RECEIVER.search(text)}
        if (found := ERROR.search(line)) and not NOISE.search(line):
            message = line[found.start() :][:MAX_LENGTH]
            kind = re.sub(r"\d+", "", message)
            errors.pop(kind, None)
            errors[kind] = message
    return list(errors.values())[-MAX_ERRORS:]
