"""Files, processes and waiting."""

from __future__ import annotations

import contextlib
import os
import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

from reprise_patroni.refusal import Refusal, require

T = TypeVar("T")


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


def insist(act: Callable[[], T], seconds: float) -> T:
    """Repeats it while it is refused, and finally passes the refusal on."""
    results: list[T] = []

    def succeeds() -> bool:
        with contextlib.suppress(Refusal):
            results.append(act())
        return bool(results)

    return results[0] if wait_for(succeeds, seconds) else act()


def wait_for(condition: Callable[[], object], seconds: float) -> bool:
    began = time.monotonic()
    while not condition():
        waited = time.monotonic() - began
        if waited > seconds:
            return False
        time.sleep(min(0.05 + waited / 10, 2))
    return True
