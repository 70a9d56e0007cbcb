"""Many people watch a run on many hosts, in a state that holds many runs."""

import collections
import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import random
import re
import shutil
import socket
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator

import rows
from contestants import HERE, REPRISE, Site
from loopback import Server

VIEWERS: int = 50
HOSTS: int = 100
STEPS: int = 20
# The page reloads a list at this interval.
PAUSE_SECONDS: float = 5
# After the server's start, these read every stored run.
FIRST_REQUESTS: dict[str, str] = {"/": "the first list", "/?input=number=-1": "the first search"}


class Viewer:
    """Follows the run's events as an open page does, and opens other pages."""

    def __init__(self, address: str, token: str, run: str, seed: int) -> None:
        self.address, self.run = address, run
        self.headers = {"Authorization": f"Bearer {token}"}
        self.random = random.Random(seed)
        self.seconds: list[tuple[str, float]] = []
        self.updates: int = 0

    def pages(self) -> dict[str, str]:
        run = f"/run/{self.run}"
        return {
            "run": run,
            "step": f"{run}/step?step=s1",
            "log": f"{run}/log?step=s1",
            "list": "/",
            "filtered list": "/?state=failed&runbook=stored",
            "list by input": f"/?input=number={self.random.randrange(100)}",
            "API list": "/api/v1/runs",
        }

    def get(self, path: str) -> bytes:
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=120)) as link:
            link.request("GET", path, headers=self.headers)
            response = link.getresponse()
            rows.require(f"the status of {path}", response.status, 200)
            return response.read()

    def time(self, path: str) -> float:
        start = time.monotonic()
        self.get(path)
        return time.monotonic() - start

    def follow(self, stream: http.client.HTTPResponse) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            for line in stream:
                self.updates += line.startswith(b"data:")

    def watch(self, over: threading.Event) -> None:
        over.wait(self.random.uniform(0, PAUSE_SECONDS))
        link = http.client.HTTPConnection(self.address, timeout=120)
        link.request("GET", f"/run/{self.run}/events", headers=self.headers)
        channel = link.sock
        follower = threading.Thread(target=self.follow, args=(link.getresponse(),))
        follower.start()
        try:
            while not over.is_set():
                name, path = self.random.choice(list(self.pages().items()))
                self.seconds.append((name, self.time(path)))
                over.wait(PAUSE_SECONDS)
        finally:
            channel.shutdown(socket.SHUT_RDWR)
            follower.join()


def stored_runs(count: int) -> pathlib.Path:
    """A state with so many real runs, one in a hundred failed. It is kept for the next time."""
    kept = HERE.parent / f".build/benchmarks/stored-{count}"
    if kept.exists():
        return kept
    with tempfile.TemporaryDirectory(dir="/dev/shm") as place:
        pathlib.Path(place, "stored.runbook").write_text(
            "runbook stored {\ninput number = 0\nstep a { check `test $number != 99` }\n}\n"
        )

        def run(number: int) -> int:
            return subprocess.run(
                [
                    REPRISE,
                    "run",
                    "stored.runbook",
                    "--state=state",
                    f"--input=number={number % 100}",
                ],
                cwd=place,
                env={"PATH": "/usr/bin:/bin", "HOME": place},
                capture_output=True,
            ).returncode

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            succeeded = sum(status == 0 for status in pool.map(run, range(count)))
        rows.require("stored runs that succeeded", succeeded, count - count // 100)
        shutil.copytree(pathlib.Path(place, "state"), kept)
    return kept


@contextlib.contextmanager
def started(site: Site, *words: str) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(
        [REPRISE, *words],
        cwd=site.directory,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.terminate()


def first_line(process: subprocess.Popen[str], pattern: str) -> str:
    """What the pattern's group matches in the process's first line."""
    line = process.stdout.readline() if process.stdout else ""
    if not (found := re.search(pattern, line)):
        raise SystemExit(f"unexpected output: {line}")
    return found[1]


def measure(server: Server, user: str, stored: int) -> list[rows.Row]:
    site = Site(server, user, HOSTS, "viewers")
    shutil.copytree(stored_runs(stored), site.directory / "state")
    steps = (site.step(f"s{number}", "seq 20; sleep 3") for number in range(1, STEPS + 1))
    site.write_body("watched", "".join(steps))
    invite = [REPRISE, "invite", "viewer", "--read-only", "--token", "--state=state"]
    token = subprocess.check_output(invite, cwd=site.directory, text=True).strip()

    with contextlib.ExitStack() as stack:
        served = stack.enter_context(
            started(site, "serve", "--listen=127.0.0.1:0", "--state=state")
        )
        address = first_line(served, r"http://([0-9.:]+)")
        first = {path: Viewer(address, token, "", 0).time(path) for path in FIRST_REQUESTS}
        stack.enter_context(server.idle())
        engine = stack.enter_context(
            started(site, "run", "watched.runbook", "--json", *site.options)
        )
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(VIEWERS))
        run = first_line(engine, r'"run":"([^"]+)"')
        viewers = [Viewer(address, token, run, seed) for seed in range(VIEWERS)]
        over = threading.Event()
        watching = [pool.submit(viewer.watch, over) for viewer in viewers]
        try:
            engine.communicate()
        finally:
            over.set()
        for viewer in watching:
            viewer.result()
        state = json.loads(viewers[0].get(f"/api/v1/runs/{run}"))["state"]
        rows.require("the run's state", state, "succeeded")
        rows.require("every viewer got updates", all(viewer.updates for viewer in viewers), True)
        status = pathlib.Path(f"/proc/{served.pid}/status").read_text()
    peak = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) << 10

    by_page: dict[str, list[float]] = collections.defaultdict(list)
    for name, seconds in (request for viewer in viewers for request in viewer.seconds):
        by_page[name].append(seconds)
        by_page["all"].append(seconds)
    print()
    for name, times in sorted(by_page.items()):
        median, high = rows.duration(statistics.median(times)), rows.duration(percentile_95(times))
        print(f"  {name:<14} {len(times):4} requests: median {median}, 95% within {high}")
    work = f"{VIEWERS} viewers of a run on {HOSTS} hosts, {stored:,} stored runs"
    slowest = rows.duration(percentile_95(by_page["all"]))
    return [
        rows.Row("viewers", f"{work}: 95% of page requests", slowest, goal="300 ms"),
        rows.Row(
            "viewers", "the same: the server's peak memory", f"{peak / 1e6:.0f} MB", goal="150 MB"
        ),
        *(
            rows.Row("viewers", f"{name} after the server's start", rows.duration(first[path]))
            for path, name in FIRST_REQUESTS.items()
        ),
    ]


def percentile_95(times: list[float]) -> float:
    return statistics.quantiles(times, n=20, method="inclusive")[-1]
