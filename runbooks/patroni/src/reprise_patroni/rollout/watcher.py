"""A daemon on each member, which ends a pause of the pools if the process that began it has died."""

from __future__ import annotations

import contextlib
import errno
import os
import socket
import struct
import time
from collections.abc import Callable, Sequence

from reprise_patroni.system import read

INTERVAL = 1


def address(run: str) -> str:
    """An abstract socket needs no disk, and goes away with its process."""
    return f"\0reprise-pools-{run}"


def start(
    run: str,
    pause: Callable[[], str],
    resume: Callable[[str], None],
    limit: float,
    lifetime: float,
    kept: Sequence[int] = (),
) -> None:
    """`pause` identifies the pause that is noted now, if any. The descriptors in `kept` stay open.
    Does nothing if the watcher runs."""
    with socket.socket(socket.AF_UNIX) as listener:
        try:
            listener.bind(address(run))
        except OSError as error:
            if error.errno == errno.EADDRINUSE:
                return
            raise
        listener.listen()
        listener.settimeout(INTERVAL)
        if os.fork() == 0:
            try:
                detach([listener.fileno(), *kept])
                watch(lambda: is_stopped(listener), pause, resume, limit, lifetime)
            finally:
                os._exit(0)


def runs(run: str) -> bool:
    return f" @{address(run)[1:]}\n" in read("/proc/net/unix")


def detach(kept: list[int]) -> None:
    os.setsid()
    nothing = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):
        os.dup2(nothing, stream)
    for descriptor in set(range(3, 1024)).difference(kept):
        os.closerange(descriptor, descriptor + 1)


def is_stopped(listener: socket.socket) -> bool:
    """Waits for one interval. Only the same user can stop the watcher."""
    with contextlib.suppress(socket.timeout), listener.accept()[0] as peer:
        credentials = peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
        if struct.unpack("3i", credentials)[1] == os.getuid():
            # Before `stop` returns, so that the next watcher can start.
            listener.close()
            return True
    return False


def watch(
    is_over: Callable[[], bool],
    pause: Callable[[], str],
    resume: Callable[[str], None],
    limit: float,
    lifetime: float,
    clock: Callable[[], float] = time.monotonic,
) -> None:
    began = since = clock()
    seen = ended = ""
    while not is_over():
        # While the DCS can't be read, what was seen last counts.
        with contextlib.suppress(Exception):
            if (noted := pause()) != seen:
                seen, since = noted, clock()
        is_pending = seen not in ("", ended)
        if is_pending and clock() - since > limit:
            with contextlib.suppress(Exception):
                resume(seen)
                ended = seen
        if clock() - began > lifetime and not (is_pending and clock() - since < lifetime):
            return


def stop(run: str) -> None:
    with socket.socket(socket.AF_UNIX) as client, contextlib.suppress(OSError):
        client.settimeout(30)
        client.connect(address(run))
        client.recv(1)
