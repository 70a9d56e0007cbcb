"""The process between the runner and a unit. Nothing that the unit starts outlives it.

It has a session of its own and adopts the unit's orphans, so it can end them all, also after the
runner was killed. Their processor time becomes its own.
"""

import contextlib
import ctypes
import os
import shlex
import signal
import time
import traceback
from enum import IntEnum
from pathlib import Path

from .unit import Unit

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
SIGNALS = {signal.SIGCHLD, signal.SIGTERM}
# Seconds from SIGTERM to SIGKILL: for the unit, which may have a lab to take down, and for what it
# has left running.
UNIT_GRACE, ORPHAN_GRACE = 120, 5
CLEANUP_TIMEOUT = 120


class Ending(IntEnum):
    """The keeper's exit status."""

    SUCCEEDED = 0
    FAILED = 1
    TIMED_OUT = 2
    INTERRUPTED = 3
    UNAVAILABLE = 4


def start(unit: Unit, log: Path) -> int:
    """Returns the keeper's process id. SIGTERM interrupts it; the caller has SIGNALS blocked."""
    runner = os.getpid()
    if keeper := os.fork():
        return keeper
    ending = Ending.FAILED
    try:
        detach(log)
        ending = keep(unit) if os.getppid() == runner else Ending.INTERRUPTED
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(ending)


def detach(log: Path) -> None:
    os.setsid()
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    output = os.open(log, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND, 0o666)
    os.dup2(output, 1)
    os.dup2(output, 2)
    libc = ctypes.CDLL(None, use_errno=True)
    for option, value in ((PR_SET_CHILD_SUBREAPER, 1), (PR_SET_PDEATHSIG, signal.SIGTERM)):
        if libc.prctl(option, ctypes.c_ulong(value), 0, 0, 0) != 0:
            raise OSError(ctypes.get_errno(), "prctl")


def keep(unit: Unit) -> Ending:
    os.environ.update(unit.variables)
    shown = ("REPRISE", "REPRISE_SEED", "REPRISE_SOAK", *unit.variables)
    variables = [f"{name}={os.environ[name]}" for name in shown if name in os.environ]
    say(shlex.join(["env", *variables, *unit.command]))
    deadline = time.monotonic() + unit.timeout
    if unit.probe:
        ending, status = run(unit.probe, deadline)
        if ending == Ending.FAILED and status == os.EX_UNAVAILABLE:
            return Ending.UNAVAILABLE
        if ending != Ending.SUCCEEDED:
            return ending
    ending, status = run(unit.command, deadline)
    if ending == Ending.FAILED:
        say(f"Exit status {status}." if status > 0 else f"Ended by signal {-status}.")
    if unit.cleanup and ending != Ending.SUCCEEDED:
        run(unit.cleanup, time.monotonic() + CLEANUP_TIMEOUT, is_interruptible=False)
    return ending


def run(
    command: tuple[str, ...], deadline: float, is_interruptible: bool = True
) -> tuple[Ending, int]:
    """Returns when the command and all its descendants are gone."""
    defaults = (signal.SIGPIPE, signal.SIGXFSZ, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM)
    child = os.posix_spawnp(
        command[0], command, os.environ, setpgroup=0, setsigmask=(), setsigdef=defaults
    )
    outcome = wait(child, deadline, is_interruptible)
    if outcome[0] in (Ending.TIMED_OUT, Ending.INTERRUPTED):
        # Only the command: its children may be taking a lab down.
        os.kill(child, signal.SIGTERM)
        wait(child, time.monotonic() + UNIT_GRACE, is_interruptible=False)
    end_descendants()
    return outcome


def wait(child: int, deadline: float, is_interruptible: bool) -> tuple[Ending, int]:
    while (status := reap().get(child)) is None:
        remaining = deadline - time.monotonic()
        if remaining <= 0:
            return Ending.TIMED_OUT, 0
        received = signal.sigtimedwait(SIGNALS, remaining)
        if is_interruptible and received and received.si_signo == signal.SIGTERM:
            return Ending.INTERRUPTED, 0
    return Ending.FAILED if status else Ending.SUCCEEDED, status


def reap() -> dict[int, int]:
    """The exit status of each child that has ended."""
    ended = {}
    with contextlib.suppress(ChildProcessError):
        while (found := os.waitpid(-1, os.WNOHANG))[0]:
            ended[found[0]] = os.waitstatus_to_exitcode(found[1])
    return ended


def end_descendants() -> None:
    for number, seconds in ((signal.SIGTERM, ORPHAN_GRACE), (signal.SIGKILL, CLEANUP_TIMEOUT)):
        deadline = time.monotonic() + seconds
        signalled: set[int] = set()
        while time.monotonic() < deadline:
            reap()
            if not (remaining := descendants()):
                return
            for process in remaining - signalled:
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.kill(process, number)
            signalled |= remaining
            signal.sigtimedwait({signal.SIGCHLD}, 0.1)
    say(f"These processes could not be ended: {sorted(descendants())}")


def descendants() -> set[int]:
    children: dict[int, list[int]] = {}
    for process in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):
            parent = Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()[1]
            children.setdefault(int(parent), []).append(int(process))
    found = children.pop(os.getpid(), [])
    for descendant in found:
        found += children.pop(descendant, [])
    return set(found)


def say(text: str) -> None:
    os.write(1, f"{text}\n".encode())
