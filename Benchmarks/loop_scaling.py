#!/usr/bin/env python3
"""Compare the engine's processor time for a `for` loop and one with ten times the items."""

import argparse
import contextlib
import os
import socket
import subprocess
import sys
import tempfile
import termios
from pathlib import Path

ALLOWED_RATIO: int = 12
RUNBOOK: str = """runbook loop {
  input count: int
  step find { output names: list from `seq "$count"` }
  for name in names {
    step work { run `test -n "$name"` rollback `test -n "$name"` }
  }
}
"""
FAILING: str = """runbook failing {
  input count: int
  step find { output names: list from `seq "$count"` }
  for name in names {
    on failure continue
    step work { require name == "none" run `true` no rollback "it changes nothing" }
  }
}
"""
LOST: str = """runbook lost {
  input count: int
  inventory "hosts.tsv"
  hosts far dispensable where name == "far"
  step find { output names: list from `seq "$count"` }
  for name in names {
    on failure continue
    step work on far { check `test -n "$name"` }
  }
}
"""


def engine_seconds(
    command: list[str], home: Path, *, terminal: bool = False, status: int = 0
) -> float:
    """Run the program and return its user and system time, without that of its children."""
    reader, writer = os.openpty() if terminal else os.pipe()
    if terminal:
        termios.tcsetwinsize(writer, (24, 100))
    environment = {"PATH": os.environ["PATH"], "HOME": str(home), "TERM": "xterm"}
    process = subprocess.Popen(
        command, cwd=home, env=environment, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer
    )
    os.close(writer)
    tail = b""
    with contextlib.suppress(OSError):  # A terminal ends with EIO.
        while chunk := os.read(reader, 65536):
            tail = (tail + chunk)[-2000:]
    os.close(reader)
    # Unlike wait4, the stat file of an unreaped process separates its time from its children's.
    os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
    fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    if process.wait() != status:
        sys.exit(f"{' '.join(command)} failed:\n{tail.decode(errors='replace')}")
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(program: str, items: int) -> dict[str, float]:
    with tempfile.TemporaryDirectory() as directory, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))  # Nothing listens there.
        home = Path(directory)
        (home / "loop.runbook").write_text(RUNBOOK)
        (home / "failing.runbook").write_text(FAILING)
        (home / "lost.runbook").write_text(LOST)
        port = closed.getsockname()[1]
        (home / "hosts.tsv").write_text(f"name\taddress\tport\nfar\t127.0.0.1\t{port}\n")
        run, failing, lost = (
            [program, "run", f"{name}.runbook", "--input", f"count={items}"]
            for name in ("loop", "failing", "lost")
        )
        return {
            "run, log": engine_seconds(run, home),
            "rollback": engine_seconds([program, "rollback", "loop", "--yes"], home),
            "run, live view": engine_seconds(run, home, terminal=True),
            "failed items": engine_seconds(failing, home, status=1),
            "their resume": engine_seconds([program, "resume", "failing"], home, status=1),
            "a lost host": engine_seconds(lost, home, status=1),
        }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="a built reprise")
    parser.add_argument("--items", type=int, default=1000, help="the length of the shorter list")
    arguments = parser.parse_args()
    program, items = str(arguments.program.resolve()), arguments.items
    short, long = measure(program, items), measure(program, 10 * items)
    print(f"{'items':16}{items:>10}{10 * items:>10}{'ratio':>8}")
    for case, seconds in short.items():
        print(f"{case:16}{seconds:8.2f} s{long[case]:8.2f} s{long[case] / seconds:8.1f}")
    return int(any(long[case] > ALLOWED_RATIO * seconds for case, seconds in short.items()))


if __name__ == "__main__":
    sys.exit(main())
