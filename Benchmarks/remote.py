"""The command line through a server that is 40 ms away, against the same command on that server."""

import contextlib
import copy
import os
import pathlib
import re
import shutil
import subprocess
import time
from collections.abc import Iterator

import rows
from contestants import REPRISE, Site
from loopback import ADDRESS, Server
from network import relayed_ports
from viewers import first_line, percentile_95, started

STEPS: int = 20
FOLLOWERS: int = 50
LINES: int = 20


class Caller:
    """A command line on another machine."""

    def __init__(self, site: Site, url: str, token: str, process: int) -> None:
        self.site, self.server_process = site, process
        self.prefix = ["env", f"REPRISE_SERVER={url}", f"REPRISE_TOKEN={token}", REPRISE]

    def start(self, *words: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [*self.prefix, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
        )


@contextlib.contextmanager
def serving(site: Site) -> Iterator[Caller]:
    options = [*site.options[:-1], "served"]
    with started(site, "serve", f"--listen={ADDRESS}:0", "--runbooks=.", *options) as process:
        link = first_line(process, r"(http://\S+)")
        near = copy.copy(site.server)
        near.port = int(re.findall(r":(\d+)/", link)[0])
        with relayed_ports(near, 1) as (port,):
            yield Caller(site, f"http://{ADDRESS}:{port}", link.split("/")[-1], process.pid)


def measure(server: Server, user: str, hosts: int, rounds: int) -> list[rows.Row]:
    site = Site(server, user, hosts, "remote")
    site.write_body("steps", site.counted_steps(STEPS))
    site.write_body(
        "clock",
        f"step tell on all {{ run `for i in $(seq {LINES}); do date +%s.%N; sleep 0.53; done` "
        'no rollback "a measurement" }\n',
    )
    site.write_body("watched", "".join(site.step(f"s{n}", "seq 20; sleep 1") for n in range(STEPS)))
    with serving(site) as caller:
        return [whole_run(caller, rounds), delay(caller), *followers(caller)]


def whole_run(caller: Caller, rounds: int) -> rows.Row:
    site = caller.site

    def there() -> float:
        with site.counting(site.hosts * STEPS):
            return site.served([*caller.prefix, "run", "steps"], "remote.log").seconds

    def here() -> float:
        with site.counting(site.hosts * STEPS):
            return site.reprise("steps").seconds

    remote, local = rows.in_turn(rounds, there, here)
    shutil.rmtree(site.directory / "state")
    work = f"{site.hosts} hosts × {STEPS} steps, through a server 40 ms away"
    return rows.compared("remote", work, remote, "on the server", local, "1.3")


def delay(caller: Caller) -> rows.Row:
    """Each line is the time at which it was printed. Most of the delay is the engine's, which polls the hosts for output."""
    site = caller.site

    def within(process: subprocess.Popen[str]) -> str:
        assert process.stdout
        delays = [
            time.time() - float(found[1])
            for line in process.stdout
            if (found := re.search(r"\| (\d+\.\d+)", line))
        ]
        rows.require("the lines that arrived", len(delays), LINES * site.hosts)
        return rows.duration(percentile_95(delays))

    with caller.start("run", "clock") as process:
        remote = within(process)
    with started(site, "run", "clock.runbook", *site.options) as process:
        local = within(process)
    work = "from a step's line to that screen: 95% within"
    return rows.Row("remote", work, remote, f"on the server: {local}", goal="250 ms")


def followers(caller: Caller) -> list[rows.Row]:
    with caller.start("run", "watched", "--json") as engine:
        run = first_line(engine, r'"run":"([^"]+)"')
        logs = [caller.site.directory / f"follower-{number}" for number in range(FOLLOWERS)]
        with contextlib.ExitStack() as stack:
            following = [
                subprocess.Popen(
                    [*caller.prefix, "logs", run, "--follow"],
                    stdout=stack.enter_context(log.open("w")),
                )
                for log in logs
            ]
            together = 0
            assert engine.stdout
            os.set_blocking(engine.stdout.fileno(), False)
            while engine.poll() is None:
                with contextlib.suppress(BlockingIOError):
                    os.read(engine.stdout.fileno(), 1 << 24)
                together = max(together, share(caller.server_process, b"logs"))
                time.sleep(0.5)
            rows.require("the followers' exit codes", {each.wait() for each in following}, {0})
    lines = {len(log.read_text().splitlines()) for log in logs}
    rows.require("the lines of each follower", lines, {caller.site.hosts * STEPS * 20})
    peak = kilobytes(caller.server_process, "status", "VmHWM") << 10
    work = f"{FOLLOWERS} of `logs --follow`: the server's peak memory"
    return [
        rows.Row("remote", work, f"{peak / 1e6:.0f} MB", goal="150 MB"),
        rows.Row(
            "remote",
            "the same with its processes for them",
            f"{together / 1e6:.0f} MB",
            goal="150 MB",
        ),
    ]


def share(process: int, command: bytes) -> int:
    """The bytes of a process and of those below it that run this command. A shared page counts once."""
    total = kilobytes(process, "smaps_rollup", "Pss") << 10
    for file in pathlib.Path(f"/proc/{process}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            for child in map(int, file.read_text().split()):
                if command in pathlib.Path(f"/proc/{child}/cmdline").read_bytes().split(b"\0"):
                    total += share(child, command)
    return total


def kilobytes(process: int, file: str, field: str) -> int:
    text = pathlib.Path(f"/proc/{process}/{file}").read_text()
    return int((re.findall(rf"(?m)^{field}:\s*(\d+)", text) or ["0"])[0])
