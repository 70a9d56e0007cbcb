"""The directory into which a backup is restored. Its name is the same for every run, so a run also
removes what a crash has left."""

from __future__ import annotations

import contextlib
import fcntl
import os
import shutil
import signal
from collections.abc import Iterator

from reprise_patroni.postgres import places
from reprise_patroni.postgres.server import require_no_server, server_processes
from reprise_patroni.refusal import Refusal, require

MARK = "reprise-verifies-a-backup-here"
WATCH_SECONDS = 0.5


def location(data_dir: str, directory: str) -> str:
    data, *others = places.present_directories(data_dir)
    if directory:
        real = os.path.realpath(directory)
        for taken in map(os.path.realpath, (data, *others)):
            require(os.path.commonpath([taken, real]) != taken, f"{directory} is inside {taken}")
        require(
            os.path.isdir(real) and os.access(real, os.W_OK),
            f"{directory} is not a directory that Patroni's user can write to",
        )
        return f"{real}/reprise-verify"
    return f"{data}.verify" if places.can_rename(data, data) else f"{data}/{places.INSIDE}.verify"


def empty(path: str) -> None:
    """The mark stays to the last."""
    data = f"{path}/data"
    for process in server_processes(data) if os.path.isdir(data) else ():
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(os.path.basename(process)), signal.SIGQUIT)
    require_no_server(data)
    for name in set(os.listdir(path)) - {MARK}:
        places.remove(f"{path}/{name}")


@contextlib.contextmanager
def claimed(path: str) -> Iterator[None]:
    """Empty for this process alone, and gone afterwards."""
    require(
        places.is_vacant(path) or os.path.exists(f"{path}/{MARK}"),
        f"{path} holds something else: move it away, or give --input directory",
    )
    os.makedirs(path, 0o700, exist_ok=True)
    with open(f"{path}/{MARK}", "a") as mark:
        try:
            fcntl.flock(mark, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Refusal(f"another run is verifying a backup in {path}") from None
        try:
            empty(path)
            yield
        finally:
            empty(path)
            os.unlink(mark.name)
            os.rmdir(path)


@contextlib.contextmanager
def sparing_the_disk(path: str) -> Iterator[None]:
    """Interrupts the work before it fills a disk that the member may need."""

    def look(*_: object) -> None:
        if (free := shutil.disk_usage(path).free) < places.RESERVE // 2:
            signal.setitimer(signal.ITIMER_REAL, 0)
            raise Refusal(f"{path} has only {free >> 20} MiB free, so the verification has stopped")

    signal.signal(signal.SIGALRM, look)
    signal.setitimer(signal.ITIMER_REAL, WATCH_SECONDS, WATCH_SECONDS)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
