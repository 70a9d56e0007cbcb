"""One run of many tasks: the engine's memory, `resume`, and the commands that read the run."""

import contextlib
import functools
import json
import shutil
import sqlite3
import statistics
import subprocess
import time

import rows
from contestants import REPRISE, Site, timed
from loopback import Server
from viewers import Viewer, first_line, started

STEPS: int = 100
SCREEN_LINES: int = 24


def measure(server: Server, user: str, tasks: int, rounds: int) -> list[rows.Row]:
    site = Site(server, user, max(1, tasks // STEPS), "large")
    tasks = site.hosts * STEPS
    # The last step records when it starts, and fails until its gate is open.
    starts, gate = site.on_host / "starts", site.on_host / "gate"
    last = site.step("last", f"date +%s%N >>{starts}; test -e {gate}")
    site.write_body("large", site.counted_steps(STEPS - 1) + last)

    def resume(*, succeeds: bool) -> float:
        starts.unlink()
        if succeeds:
            gate.touch()
        taken = site.served([REPRISE, "resume", "large", *site.options], "resume.log", 1 - succeeds)
        return min(map(int, starts.read_text().split())) / 1e9 - taken.started

    with site.counting(tasks - site.hosts):
        run = site.reprise("large", status=1)
        resumes = [resume(succeeds=number == rounds - 1) for number in range(rounds)]
    shown = timed([REPRISE, "show", "large", "--json", "--state", "state"], site.directory, "tasks")
    with open(site.directory / "tasks") as lines:
        done = sum(json.loads(line)["state"] == "done" for line in lines)
    rows.require("tasks that are done", done, tasks)
    print(f"\n{tasks:,} tasks: run {run.seconds:.1f} s, engine {run.processor:.1f} s")
    print(f"  show --json {shown.seconds:.2f} s")

    size = f"run of {tasks:,} tasks"
    return [
        rows.Row("large", f"{size}: peak memory", f"{run.peak_bytes / 1e6:.0f} MB", goal="80 MB"),
        rows.Row(
            "large", f"{size}: `resume` to first action", rows.duration(statistics.median(resumes))
        ),
        *readers(site, size, rounds),
        graph(site, size, rounds),
    ]


def graph(site: Site, size: str, rounds: int) -> rows.Row:
    """The first request to a new server, which has not read the run yet."""
    invite = [REPRISE, "invite", "viewer", "--read-only", "--token", "--state=state"]
    token = subprocess.check_output(invite, cwd=site.directory, text=True).strip()
    seconds = []
    for _ in range(rounds):
        with started(site, "serve", "--listen=127.0.0.1:0", "--state=state") as server:
            viewer = Viewer(first_line(server, r"http://([0-9.:]+)"), token, "", 0)
            path = f"/run/{json.loads(viewer.get('/api/v1/runs'))['items'][0]['run']}/graph"
            seconds.append(viewer.time(path))
            page = viewer.get(path).decode()
    finished = page.count(f"<b>{site.hosts} of {site.hosts} host")
    rows.require("steps that the graph shows as done", finished, STEPS)
    work = f"{size}: its graph, of {len(page) / 1000:.0f} KB"
    return rows.Row("large", work, rows.duration(statistics.median(seconds)), goal="1 s")


def readers(site: Site, size: str, rounds: int) -> list[rows.Row]:
    shutil.copytree(site.directory / "state", site.directory / "events-only")
    with contextlib.closing(sqlite3.connect(site.directory / "events-only/reprise.sqlite")) as db:
        db.execute("DROP TABLE IF EXISTS snapshot")

    def whole(expected: str, *words: str, state: str = "state") -> float:
        taken = timed([REPRISE, *words, "--state", state], site.directory, "read.log")
        text = (site.directory / "read.log").read_text()
        rows.require(f"`{words[0]}` mentions {expected}", expected in text, True)
        return taken.seconds

    runs, show, replay, screen, history, report = rows.in_turn(
        rounds,
        functools.partial(whole, "large", "runs"),
        functools.partial(whole, "last", "show", "large"),
        functools.partial(whole, "last", "show", "large", state="events-only"),
        functools.partial(first_screen, site),
        functools.partial(whole, "last", "history", "large"),
        functools.partial(whole, "last", "report", "large"),
    )
    return [
        rows.compared("large", f"{size}: `show`", show, "`runs`", runs, "10"),
        rows.compared("large", f"{size}: `show` without its snapshot", replay, "`runs`", runs),
        rows.compared("large", f"{size}: first screen of `history`", screen, "`runs`", runs, "10"),
        rows.compared("large", f"{size}: all of `history`", history, "`runs`", runs),
        rows.compared("large", f"{size}: `report`", report, "`runs`", runs),
    ]


def first_screen(site: Site) -> float:
    """Seconds until a pager would have a screen to show."""
    start = time.monotonic()
    with subprocess.Popen(
        [REPRISE, "history", "large", "--state", "state"],
        cwd=site.directory,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
    ) as process:
        assert process.stdout
        lines = [process.stdout.readline() for _ in range(SCREEN_LINES)]
        seconds = time.monotonic() - start
        process.terminate()
    rows.require("lines on the first screen", sum(map(bool, lines)), SCREEN_LINES)
    return seconds
