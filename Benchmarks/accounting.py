"""Processor time of everything that a contestant causes: its process, sshd, the hosts' shells.

A control group counts it, since a session's processes outlive the process that began them. Making
one needs root; without it nothing is counted, and the report leaves that line out.
"""

import contextlib
import os
import pathlib
from collections.abc import Iterator

# Version 1 counts nanoseconds in one file, version 2 microseconds in a line of another.
PLACES = [
    (pathlib.Path("/sys/fs/cgroup/cpuacct"), "cpuacct.usage", 1e9),
    (pathlib.Path("/sys/fs/cgroup"), "cpu.stat", 1e6),
]


class Group:
    """`enter` is for `preexec_fn`: the process and all its children count from then on."""

    def __init__(self, directory: pathlib.Path | None, file: str, scale: float):
        self._directory, self._file, self._scale = directory, file, scale

    def enter(self) -> None:
        if self._directory:
            (self._directory / "cgroup.procs").write_text(str(os.getpid()))

    def seconds(self) -> float | None:
        if not self._directory:
            return None
        words = (self._directory / self._file).read_text().split()
        return int(words[0] if len(words) == 1 else words[1]) / self._scale


@contextlib.contextmanager
def idle(pid: int) -> Iterator[None]:
    """The process, and those that it starts, get only the processor time that nothing else wants."""
    version_1 = pathlib.Path("/sys/fs/cgroup/cpu")
    place = version_1 if version_1.exists() else version_1.parent
    lines = [line.split(":") for line in pathlib.Path(f"/proc/{pid}/cgroup").read_text().split()]
    controller = "cpu" if place == version_1 else ""
    home = place / next(path[1:] for _, names, path in lines if controller in names.split(","))
    directory = place / f"reprise-bench-idle-{os.getpid()}"
    try:
        directory.mkdir()
        (directory / "cpu.idle").write_text("1")
        (directory / "cgroup.procs").write_text(str(pid))
    except OSError as error:
        with contextlib.suppress(OSError):
            directory.rmdir()
        raise SystemExit(f"this case needs root and cpu.idle (Linux 5.15): {error}") from error
    try:
        yield
    finally:
        for member in (directory / "cgroup.procs").read_text().split():
            with contextlib.suppress(ProcessLookupError):
                (home / "cgroup.procs").write_text(member)
        with contextlib.suppress(OSError):
            directory.rmdir()


@contextlib.contextmanager
def group():
    for place, file, scale in PLACES:
        directory = place / f"reprise-bench-{os.getpid()}"
        try:
            directory.mkdir()
        except OSError:
            continue
        if not (directory / file).exists():
            directory.rmdir()
            continue
        try:
            yield Group(directory, file, scale)
        finally:
            with contextlib.suppress(OSError):  # Something of it is still ending.
                directory.rmdir()
        return
    yield Group(None, "", 1)
