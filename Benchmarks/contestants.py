"""What is measured: each call runs one contestant as a process and says what it took."""

import contextlib
import dataclasses
import os
import pathlib
import pwd
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import rows
from loopback import ADDRESS, Server

HERE = pathlib.Path(__file__).parent
REPRISE = os.environ.get("REPRISE_BINARY", "")


@dataclasses.dataclass
class Taken:
    """One process from its start to its end."""

    seconds: float
    processor: float
    peak_bytes: int
    output: bytes
    # Seconds since 1970.
    started: float
    # With what the server and the hosts' shells used for it.
    processor_in_all: float | None = None


def timed(
    arguments: list[str], directory: pathlib.Path, output: str, enter=None, expected: int = 0
) -> Taken:
    """Runs a process with its output in a file; an unexpected exit status ends the benchmark."""
    target = directory / output
    with open(target, "wb") as out:
        started, start = time.time(), time.monotonic()
        process = subprocess.Popen(
            arguments,
            cwd=directory,
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=subprocess.STDOUT,
            preexec_fn=enter,
        )
        _, status, usage = os.wait4(process.pid, 0)
        seconds = time.monotonic() - start
        process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != expected:
        tail = target.read_bytes()[-2000:].decode(errors="replace")
        raise SystemExit(f"{arguments[0]} ended with {process.returncode}:\n{tail}")
    small = target.read_bytes() if target.stat().st_size < 1 << 20 else b""
    return Taken(seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss << 10, small, started)


class Site:
    """A directory with a runbook, an inventory whose hosts are all the one server, a state."""

    def __init__(self, server: Server, user: str, hosts: int, name: str):
        self.server, self.user, self.hosts = server, user, hosts
        self.group = pwd.getpwnam(user).pw_gid
        self.directory = server.directory / name
        self.directory.mkdir()
        # A directory that the hosts' user can write to.
        self.on_host = server.home_of(user) / name
        self.on_host.mkdir()
        shutil.chown(self.on_host, user)
        self._tally = self.on_host / "tally"
        self.count = f"printf . >>{self._tally}"
        self.names = [f"h{number:02}" for number in range(1, hosts + 1)]
        lines = [f"{host}\t{ADDRESS}\t{user}\t{server.port}" for host in self.names]
        (self.directory / "servers.tsv").write_text(
            "\n".join(["NAME\tADDRESS\tUSER\tPORT"] + lines) + "\n"
        )

    @property
    def options(self) -> list[str]:
        return [
            "--identity",
            self.server.identity,
            "--known-hosts",
            self.server.known_hosts,
            "--state",
            "state",
        ]

    def step(self, name: str, code: str, check: str = "") -> str:
        checked = check and f"check `{check}` "
        return f'step {name} on all {{ run `{code}` {checked}no rollback "a measurement" }}\n'

    def counted_steps(self, count: int) -> str:
        return "".join(self.step(f"s{number}", self.count) for number in range(1, count + 1))

    @contextlib.contextmanager
    def counting(self, expected: int) -> Iterator[None]:
        """Requires that the hosts run exactly so many counted steps meanwhile."""
        self._tally.unlink(missing_ok=True)
        yield
        rows.require("commands that the hosts ran", self._tally.stat().st_size, expected)

    def write_body(self, name: str, body: str) -> None:
        (self.directory / f"{name}.runbook").write_text(
            f'runbook {name} {{\ninventory "servers.tsv"\nhosts all where name != ""\n{body}}}\n'
        )

    def reprise(self, name: str, status: int = 0) -> Taken:
        """A whole run with a state directory of its own, which the next one removes."""
        shutil.rmtree(self.directory / "state", ignore_errors=True)
        return self.served(
            [REPRISE, "run", f"{name}.runbook", *self.options], "reprise.log", status
        )

    def logs(self, run: str, task: str, output: str) -> pathlib.Path:
        timed([REPRISE, "logs", run, task, "--state", "state"], self.directory, output)
        return self.directory / output

    def parallel_ssh(self, steps: int, command: str = "") -> tuple[Taken, float]:
        """The whole process, and its own time without Python's start."""
        taken = self.served(
            [
                sys.executable,
                str(HERE / "parallel_ssh_steps.py"),
                ADDRESS,
                str(self.server.port),
                self.user,
                self.server.identity,
                str(self.hosts),
                str(steps),
                command or self.count,
            ],
            "parallel-ssh.log",
        )
        return taken, float(taken.output.split()[-1])

    def served(
        self,
        arguments: list[str],
        output: str,
        status: int = 0,
        then: Callable[[], None] = lambda: None,
    ) -> Taken:
        """Times a client of the server. `then` closes the connections that it leaves open."""
        self.server.settle()
        before = self.server.group.seconds()
        try:
            taken = timed(arguments, self.directory, output, self.server.group.enter, status)
        finally:
            then()
        self.server.settle()
        if before is not None:
            taken.processor_in_all = self.server.group.seconds() - before
        return taken


def least_supervisors(directory: pathlib.Path, cores: int, count: int) -> float:
    """Seconds in which so many actions are run for each core by a supervisor that does the least."""
    with tempfile.TemporaryDirectory(dir=directory) as place, contextlib.ExitStack() as stack:
        running = []
        start = time.monotonic()
        for core in range(cores):
            files = pathlib.Path(place, str(core))
            files.mkdir()
            frames, says = files / "frames", files / "says"
            frames.write_text("".join(f"exchange k{number}\n" for number in range(count)))
            running.append(
                (
                    says,
                    subprocess.Popen(
                        ["sh", HERE / "least_supervisor.sh"],
                        cwd=files,
                        stdin=stack.enter_context(open(frames)),
                        stderr=stack.enter_context(open(says, "w")),
                    ),
                )
            )
        for _, process in running:
            process.wait()
        seconds = time.monotonic() - start
        ended = sum(says.read_text().count(" 0\n") for says, _ in running)
        if ended != cores * count:
            raise SystemExit(f"the least supervisor ended {ended} of {cores * count} actions")
    return seconds


def help_page(directory: pathlib.Path) -> Taken:
    return timed([REPRISE, "--help"], directory, "help.log")
