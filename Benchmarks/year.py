"""A year of runs every five minutes: what commands cost then, and what retention leaves."""

import contextlib
import functools
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator

import history
import rows
from contestants import HERE, REPRISE, Site, Taken, timed
from loopback import Server
from viewers import Viewer, first_line, started

FEW: int = 100
DAY: int = 86_400_000
MONTH: int = 30 * DAY
# The server's variable for the commands that it starts.
AS_SCHEDULE: str = "REPRISE_SERVED_FOR=schedule job"
LAB: str = str(HERE.parent / "lab/patroni/lab")
PARTS: list[str] = ["queries", "filters", "cleanup", "months", "diagnose"]

Opener = Callable[[str], history.State]


class Service:
    """A state and a host on which a schedule writes a file and checks it."""

    def __init__(self, server: Server, user: str, opener: Opener, name: str) -> None:
        self.state = opener(name)
        self.site = site = Site(server, user, 1, f"year-{self.state.name}-{name}")
        self.options = [*site.options[:-2], f"--state={self.state.place}"]
        self.traces = server.home_of(user) / ".local/state/reprise"
        shutil.rmtree(self.traces, ignore_errors=True)
        self.numbers = itertools.count()
        file = site.on_host / "status"
        file.write_text("old\n")
        shutil.chown(file, user, site.group)
        site.write_body(
            "job",
            f"""input healthy = true
            input ticket = "none"
            step look on all {{ check `df /; : "$ticket"; test $healthy = true` }}
            step note on all {{ write "{file}" {{ content `date +%s%N` }} }}\n""",
        )
        site.write_body("deploy", 'lock "deploy"\n' + site.step("act", "false"))
        self.start("--input=healthy=false", status=1)
        self.failure = history.Model.last(self.state)
        self.start()
        self.success = history.Model.last(self.state)
        self.left = site.directory / "left"
        subprocess.run(["cp", "-a", self.traces, self.left], check=True)

    def reprise(self, *words: str, status: int = 0, served: bool = False) -> Taken:
        options = self.options[-1:] if words[0] in ("show", "runs", "invite") else self.options
        own = f"XDG_STATE_HOME={self.site.directory}/local"
        command = ["env", own, *[AS_SCHEDULE] * served, REPRISE, *words, *options]
        return timed(command, self.site.directory, "log", expected=status)

    def start(self, *words: str, status: int = 0) -> Taken:
        return self.reprise("run", "job.runbook", *words, status=status, served=True)

    def add(self, count: int, span: int, age: int = 0, *, with_traces: bool = False) -> None:
        """Runs spread over `span` milliseconds, up to `age` ago. Without traces, one in a hundred has failed."""
        first = int(time.time() * 1000) - 60_000 - age - span

        def runs() -> Iterator[tuple[history.Model, str, int]]:
            for index in range(count):
                run = f"0{next(self.numbers) * 7_654_321 % (1 << 24):06x}"
                if with_traces:
                    self.leave_traces(run)
                has_failed = index % 100 == 50 and not with_traces
                yield (
                    self.failure if has_failed else self.success,
                    run,
                    first + index * span // count,
                )

        history.add(self.state, runs())

    def leave_traces(self, run: str) -> None:
        for path, relative in self.files:
            copy = self.traces / relative.replace(self.success.id + "-", run + "-")
            copy.mkdir(mode=0o700, exist_ok=True) if path.is_dir() else shutil.copy(path, copy)
            shutil.chown(copy, self.site.user)

    @functools.cached_property
    def files(self) -> list[tuple[pathlib.Path, str]]:
        found = [(path, str(path.relative_to(self.left))) for path in sorted(self.left.rglob("*"))]
        return [(path, name) for path, name in found if self.success.id + "-" in name]

    def inodes(self) -> int:
        return sum(len(names) + len(files) for _, names, files in os.walk(self.traces))

    def count(self) -> int:
        return int(self.state.select("SELECT count(*) FROM run")[0][0])


def ratio_row(work: str, many: list[Taken], few: list[Taken], name: str, goal: str) -> rows.Row:
    row = rows.compared(
        "year", work, [t.seconds for t in many], name, [t.seconds for t in few], goal
    )
    memory = max(taken.peak_bytes for taken in many) / max(taken.peak_bytes for taken in few)
    row.ratio += f"; memory {memory:.2f}"
    return row


def queries(new: Callable[[str], Service], runs: int, rounds: int) -> Iterator[rows.Row]:
    many, few = services = [new("many"), new("few")]
    for service, count in ((many, runs), (few, FEW)):
        service.add(count, count * 300_000)
        service.start()
        service.state.settle()
        service.reprise("run", "deploy.runbook", status=1)
    title = f"{many.state.name}, {runs:,} runs"
    commands: dict[str, Callable[[Service], Taken]] = {
        "`show`": lambda service: service.reprise("show", service.success.id),
        "`runs`": lambda service: service.reprise("runs"),
        "`runs --json`": lambda service: service.reprise("runs", "--json"),
        "`resume`": lambda service: service.reprise("resume", status=1),
        "`run`": Service.start,
    }
    for name, command in commands.items():
        large, small = rows.in_turn(rounds, *(functools.partial(command, s) for s in services))
        yield ratio_row(f"{title}: {name}", large, small, f"{FEW} runs", "2")
    # Each of the runs since may have changed what it is about to change.
    for service in services:
        service.reprise("run", "deploy.runbook", status=1)
    many.add(7 * 288, 0, -60_000)
    large, small = rows.in_turn(
        rounds, *(functools.partial(s.reprise, "resume", "deploy", status=1) for s in services)
    )
    yield ratio_row(f"{title}: `resume` after a week of others", large, small, "none since", "")
    with served(many) as one, served(few) as other:
        for path in ("/", "/metrics"):
            large, small = rows.in_turn(
                5 * rounds, *(functools.partial(get, path) for get in (one, other))
            )
            yield ratio_row(f"{title}: `{path}`", large, small, f"{FEW} runs", "2")


def filters(new: Callable[[str], Service], runs: int, rounds: int) -> Iterator[rows.Row]:
    """Each state has one run with the rare input, which is older than all the copies."""
    services = [new("filtered"), new("unfiltered")]
    for service, count in zip(services, (runs, FEW), strict=True):
        service.start("--input=ticket=rare")
        service.add(count, count * 300_000)
        service.start()
    title = f"{services[0].state.name}, {runs:,} runs"
    host = services[0].reprise("show", services[0].success.id, "--json").output.splitlines()[0]
    usual = f"host={json.loads(host)['host']}"
    searches = {
        "an unknown host": ("host=unknown", 0),
        "a rare input": ("input=ticket=rare", 1),
        "the host of all": (usual, FEW),
        "that host and input": (f"{usual}&input=ticket=rare", 1),
    }
    with served(services[0]) as get:
        work = f"{title}: the first filter, which labels them"
        yield rows.Row("year", work, rows.duration(get("/?host=unknown").seconds))
    for service in services:
        service.state.settle()
    for name, (query, count) in searches.items():

        def search(service: Service, path: str, count: int = count) -> Taken:
            # A server keeps the runs that it has read, so each search gets a new one.
            with served(service) as get:
                taken = get(path)
                found = json.loads(get(f"/api/v1/runs?limit={FEW}&{path.split('?')[1]}").output)
            rows.require(f"the runs of {path}", len(found["items"]), count)
            return taken

        for place, path in (("the page", "/"), ("the API", "/api/v1/runs")):
            large, small = rows.in_turn(
                rounds, *(functools.partial(search, s, f"{path}?{query}") for s in services)
            )
            yield ratio_row(f"{title}: {place} by {name}", large, small, f"{FEW} runs", "5")


@contextlib.contextmanager
def served(service: Service) -> Iterator[Callable[[str], Taken]]:
    token = service.reprise("invite", "viewer", "--token").output.decode().split()[-1]
    with started(service.site, "serve", "--listen=127.0.0.1:0", service.options[-1]) as server:
        viewer = Viewer(first_line(server, r"http://([0-9.:]+)"), token, "", 0)

        def get(path: str) -> Taken:
            start = time.monotonic()
            body = viewer.get(path)
            seconds = time.monotonic() - start
            status = pathlib.Path(f"/proc/{server.pid}/status").read_text()
            return Taken(seconds, 0, int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) << 10, body, 0)

        yield get


def cleanup(new: Callable[[str], Service], runs: int) -> Iterator[rows.Row]:
    taken: dict[str, list[Taken]] = {"gc": [], "archive": []}
    for count in (runs, runs // 10):
        service = new(f"cleanup{count}")
        service.add(count, count * 300_000, with_traces=True)
        service.start()
        service.state.settle()
        taken["gc"].append(service.reprise("gc", "--older-than=0"))
        rows.require("directories after gc", len(list(service.traces.glob("0??????-*"))), 0)
        rows.require("backups after gc", len(list(service.traces.glob("kept-files/*/*/was"))), 0)
        taken["archive"].append(service.reprise("archive", "--older-than=0", "--to=archive"))
        rows.require("runs after archive", service.count(), 2)
    for name, (many, few) in taken.items():
        work = f"{service.state.name}: `{name}` of {runs:,} runs"
        yield ratio_row(work, [many], [few], f"{runs // 10:,} runs", "11")


def months(new: Callable[[str], Service], each: int) -> Iterator[rows.Row]:
    """A run can't be made older, so the last 30 days stay while each month's runs arrive expired."""
    service = new("months")
    service.add(each, MONTH - DAY, with_traces=True)
    sizes = []
    for month in range(11):
        for week in range(4):
            service.add(
                each // 4,
                MONTH // 4,
                (11 - month) * MONTH + (3 - week) * MONTH // 4,
                with_traces=True,
            )
            words = ("--older-than=30d", "--to=archive", "--by-month", "--clean-hosts")
            service.reprise("archive", *words, served=True)
            service.state.settle()
        rows.require("runs within the retention", service.count(), each + 2)
        sizes.append((service.state.size(), service.inodes()))
    (bytes_then, inodes_then), (bytes_now, inodes_now) = sizes[0], sizes[-1]
    work = f"{service.state.name}: month 12 of {each:,} runs each"
    now, then = f"{bytes_now / 1e6:.1f} MB", f"month 2: {bytes_then / 1e6:.1f} MB"
    yield rows.Row("year", f"{work}: the state", now, then, f"{bytes_now / bytes_then:.2f}", "1.1")
    now, then = f"{inodes_now:,}", f"month 2: {inodes_then:,}"
    yield rows.Row("year", f"{work}: inodes", now, then, f"{inodes_now / inodes_then:.2f}", "1.1")


def printed(run: history.Model) -> int:
    """The bytes of its actions' and probes' output, each counted once."""
    answers = (json.loads(row[3]).get("answer", {}) for row in run.rows["event"])
    texts = [answer.get("text", "").encode() for answer in answers]
    return sum(map(len, texts)) + sum(row[5] for row in run.rows["output"])


def diagnose(directory: pathlib.Path, openers: list[Opener]) -> Iterator[rows.Row]:
    if subprocess.run([LAB, "check"]).returncode != 0:
        print("not measured: `patroni/diagnose` needs the lab")
        return
    lab = {**os.environ, "PATRONI_LAB": f"/var/lib/reprise-bench-{os.getpid()}"}
    try:
        subprocess.run([LAB, "up"], env=lab, check=True, stdout=subprocess.DEVNULL)
        for state in (opener("diagnose") for opener in openers):
            words = [f"--inventory={lab['PATRONI_LAB']}/hosts.txt", f"--state={state.place}"]
            words.append(f"--runbooks={HERE.parent}/runbooks")
            sizes = []
            for _ in range(16):
                command = [LAB, "run", REPRISE, "run", "patroni/diagnose", *words]
                subprocess.run(
                    command, env=lab, cwd=directory, check=True, stdout=subprocess.DEVNULL
                )
                state.settle()
                sizes.append(state.size())
            added = (sizes[-1] - sizes[0]) / (len(sizes) - 1)
            work = f"{state.name}: one more `patroni/diagnose`"
            yield rows.Row("year", work, f"{added / 1000:.0f} KB")
            rest = f"{(added - printed(history.Model.last(state))) / 1000:.0f} KB"
            yield rows.Row("year", "the same, less what its commands printed", rest, goal="50 KB")
    finally:
        subprocess.run([LAB, "down"], env=lab, stdout=subprocess.DEVNULL)


def measure(
    server: Server, user: str, runs: int, parts: list[str], rounds: int
) -> Iterator[rows.Row]:
    with history.postgres() as socket:
        openers: list[Opener] = [
            lambda name: history.SQLite(server.directory / f"state-{name}"),
            functools.partial(history.Postgres, socket),
        ]
        for opener in openers:
            new = functools.partial(Service, server, user, opener)
            if "queries" in parts:
                yield from queries(new, runs, rounds)
            if "filters" in parts:
                yield from filters(new, runs, rounds)
            if "cleanup" in parts:
                yield from cleanup(new, runs // 10)
            if "months" in parts:
                # Its ratios don't depend on the number of runs, and all of them would take hours.
                yield from months(new, runs * 30 // 365 // 6)
        if "diagnose" in parts:
            yield from diagnose(server.directory, openers)
