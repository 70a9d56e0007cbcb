"""Files, processes and waiting."""

from __future__ import annotations

import http.client
import os
import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

from reprise_patroni.refusal import Hopeless, Refusal, require

T = TypeVar("T")
UNREADABLE = (OSError, ValueError, http.client.HTTPException, subprocess.SubprocessError)


def tail(text: str, lines: int = 25) -> str:
    return "\n".join(line[:500] for line in text.strip().splitlines()[-lines:])


def read(path: str) -> str:
    with open(path, encoding="utf-8", errors="surrogateescape", newline="") as file:
        return file.read()


def write(path: str, text: str) -> None:
    with open(path, "w", encoding="utf-8", errors="surrogateescape", newline="") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())


def attempt(
    *command: str, env: dict[str, str] | None = None, cwd: str = "/"
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        env={**(env or os.environ), "LC_ALL": "C"},
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        errors="surrogateescape",
    )


def run(*command: str, env: dict[str, str] | None = None) -> str:
    done = attempt(*command, env=env)
    require(done.returncode == 0, f"{command[0]} failed:\n{tail(done.stdout + done.stderr)}")
    return done.stdout


def insist(act: Callable[[], T], seconds: float, tries: int = 2) -> T:
    """Repeats it for that long and at least that often, and then passes its failure on."""
    began = time.monotonic()
    while True:
        try:
            return act()
        except (Refusal, *UNREADABLE) as error:
            tries, waited = tries - 1, time.monotonic() - began
            if isinstance(error, Hopeless) or (tries < 1 and waited > seconds):
                raise
        time.sleep(min(0.05 + waited / 10, 1))


def wait_for(condition: Callable[[], object], seconds: float, longest_nap: float = 2) -> bool:
    began = time.monotonic()
    while not condition():
        waited = time.monotonic() - began
        if waited > seconds:
            return False
        time.sleep(min(0.05 + waited / 10, longest_nap))
    return True
