"""Measures reprise against other tools, side by side, and prints the table of docs/benchmarks.md.

measure.py [--rounds N] [CASE…] with the cases of CASES; by default all but `busy`, which takes minutes.
"""

import argparse
import hashlib
import os
import pathlib
import platform
import random
import shutil
import signal
import statistics
import sys
from collections.abc import Iterable

import accounting
import contestants
import distance
import fleet
import job
import large_run
import loopback
import patroni
import rehearsal
import remote
import round_trips
import rows
import scaling
import server_work
import templates
import throwaway
import tree
import upload
import viewers
import year

HOSTS = 30
PLAIN, SLOW = "/bin/sh", "/bin/bash"
CASES = [
    "20",
    "100",
    "slow",
    "busy",
    "job",
    "sudo",
    "template",
    "growth",
    "serial",
    "upload",
    "limited",
    "far",
    "trips",
    "fleet",
    "tree",
    "hosts",
    "rolling",
    "large",
    "memory",
    "viewers",
    "remote",
    "year",
    "test",
    "throwaway",
    "patroni",
    "help",
]
GOALS = {"20": (0.7, 1.0), "100": (0.9, 0.9), "slow": (0.2, 0.2), "busy": (0.2, 0.2)}
START_UP = 0.2
# Start-up files that take so many seconds: one sleeps, one computes until it has used that much.
START_UPS = {
    "slow": ("that sleeps for 0.2 s", "sleep 0.2\n"),
    "busy": (
        "that computes for 0.2 s",
        # Fields 14 and 15 of its own stat: its processor time, in 1/100 s.
        "while read -r -a s </proc/$$/stat && ((s[13] + s[14] < 20)); do\n"
        "  for ((i = 0; i < 500; i++)); do :; done\n"
        "done\nunset s i\n",
    ),
}


def main() -> None:
    # Ended from outside it still ends what it started.
    signal.signal(signal.SIGTERM, end)
    signal.signal(signal.SIGHUP, end)
    parser = argparse.ArgumentParser(prog="make bench")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument(
        "--megabytes", type=int, default=50, help="that each host prints in `memory`"
    )
    parser.add_argument("--hosts", type=int, default=500, help="for `hosts` and `rolling`")
    parser.add_argument("--fleet", type=int, default=1000, help="hosts, for `fleet`")
    parser.add_argument("--tasks", type=int, default=30_000, help="for `large`")
    parser.add_argument("--stored", type=int, default=10_000, help="runs, for `viewers`")
    parser.add_argument("--year-runs", type=int, default=105_120, help="for `year`")
    parser.add_argument(
        "--year-part", action="append", choices=year.PARTS, help="only this part of `year`"
    )
    parser.add_argument("--upload-megabytes", type=int, default=500)
    parser.add_argument(
        "--keep", metavar="DIR", help="copy the state of `large` to this new directory"
    )
    parser.add_argument("case", nargs="*", metavar="CASE", help=" ".join(CASES))
    options = parser.parse_args()
    cases = options.case or [case for case in CASES if case != "busy"]
    if unknown := set(cases) - set(CASES):
        parser.error(f"no such case: {' '.join(sorted(unknown))}")
    if options.rounds < 1 or options.hosts < 10:
        parser.error("it takes at least 1 round and 10 hosts")
    if {"job", "template", "serial"} & set(cases) and not shutil.which("ansible-playbook"):
        parser.error("`job`, `template` and `serial` need Ansible: apt-get install ansible-core")
    if "sudo" in cases and (os.getuid() != 0 or not shutil.which("sudo")):
        parser.error("`sudo` needs root, and sudo: apt-get install sudo")
    if "far" in cases and not shutil.which("rsync"):
        parser.error("`far` needs rsync: apt-get install rsync")
    print(
        f"{platform.system()} {platform.release()}, {os.cpu_count()} cores, "
        f"load {os.getloadavg()[0]:.1f}; /bin/sh is {os.path.realpath('/bin/sh')}"
    )
    table: list[rows.Row] = []
    try:
        with accounting.group() as group, loopback.server([PLAIN, SLOW], group) as server:
            for case in dict.fromkeys(cases):
                if user := known(server, SLOW if case in START_UPS else PLAIN):
                    table += measure(server, user, case, options)
    finally:
        print(f"\n{rows.table(table)}")


def measure(
    server: loopback.Server, user: str, case: str, options: argparse.Namespace
) -> Iterable[rows.Row]:
    rounds = options.rounds
    if case in ("20", "100"):
        return compare(server, user, f"{HOSTS} hosts × {case} steps", case, int(case), rounds)
    if case in START_UPS:
        what, code = START_UPS[case]
        # sshd's bash reads it for every command, although that is no login.
        (server.home(SLOW) / ".bashrc").write_text(code)
        title = f"{HOSTS} hosts × 20 steps, a start-up file {what}"
        return compare(server, user, title, case, 20, rounds)
    if case == "job":
        return job.measure(server, user, HOSTS, rounds)
    if case == "template":
        return templates.against_ansible(server, user, HOSTS, rounds)
    if case == "growth":
        return templates.growth(server, user, HOSTS, rounds)
    if case == "serial":
        return distance.one_by_one(server, user, HOSTS, rounds)
    if case == "upload":
        return upload.measure(server, user, options.upload_megabytes, rounds)
    if case == "sudo":
        return job.measure_through_sudo(server, user, HOSTS, rounds)
    if case == "limited":
        return upload.measure_limited(server, user, options.upload_megabytes, rounds)
    if case == "trips":
        return round_trips.measure(server, user, rounds)
    if case == "fleet":
        return fleet.measure(server, user, options.fleet)
    if case == "test":
        return rehearsal.measure(server.directory)
    if case == "throwaway":
        return throwaway.measure(server.directory, rounds)
    if case == "patroni":
        return patroni.measure(rounds)
    if case == "far":
        return distance.measure(server, user, rounds)
    if case == "tree":
        return tree.measure(server, user, rounds)
    if case in ("hosts", "rolling"):
        return scaling.measure(server, user, case, options.hosts, rounds)
    if case == "large":
        found = large_run.measure(server, user, options.tasks, rounds)
        if options.keep:
            shutil.copytree(server.directory / "large" / "state", options.keep)
        return found
    if case == "viewers":
        return viewers.measure(server, user, options.stored)
    if case == "remote":
        return remote.measure(server, user, HOSTS, rounds)
    if case == "year":
        return year.measure(
            server, user, options.year_runs, options.year_part or year.PARTS, rounds
        )
    if case == "memory":
        return memory(server, user, options.megabytes)
    return start_up(server.directory, rounds)


def end(number: int, _: object) -> None:
    signal.signal(number, signal.SIG_IGN)  # A second one would break into the ending.
    sys.exit(1)


def known(server: loopback.Server, shell: str) -> str | None:
    user = server.user(shell)
    if not user:
        print(f"not measured: this needs root, or a user whose login shell is {shell}")
    return user


def compare(
    server: loopback.Server, user: str, title: str, case: str, steps: int, rounds: int
) -> list[rows.Row]:
    site = contestants.Site(server, user, HOSTS, f"site-{case}")
    site.write_body("steps", site.counted_steps(steps))
    bare = []

    def one() -> contestants.Taken:
        with site.counting(HOSTS * steps):
            return site.reprise("steps")

    def other() -> contestants.Taken:
        with site.counting(HOSTS * steps):
            taken, own = site.parallel_ssh(steps)
        bare.append(own)
        return taken

    ours, theirs = rows.in_turn(rounds, one, other)
    print(f"\n{title}, {rounds} rounds")
    row("reprise", [taken.seconds for taken in ours], "s")
    row("parallel-ssh", [taken.seconds for taken in theirs], "s")
    row("  without Python's start", bare, "s")
    processor("reprise", ours)
    processor("parallel-ssh", theirs)
    goal, limit = GOALS[case]
    ratio("whole processes", ours, [taken.seconds for taken in theirs], goal, limit)
    ratio("against parallel-ssh without Python's start", ours, bare, goal, limit)
    if case in ("slow", "100"):
        floor(site, steps, ours, theirs, START_UP if case == "slow" else 0)
    return [
        rows.compared(
            case,
            title,
            [taken.seconds for taken in ours],
            "parallel-ssh",
            [taken.seconds for taken in theirs],
            str(goal),
        )
    ]


def floor(
    site: contestants.Site,
    steps: int,
    ours: list[contestants.Taken],
    theirs: list[contestants.Taken],
    start_up_file: float,
) -> None:
    """What is left of reprise's time if engine and journal cost nothing, and its supervisor did only
    what it has to (least_supervisor.sh); and with reprise's own process as it is.

    All hosts have logged in before the last start-up file begins; while it sleeps the others can do
    no more than the first step, since each step waits for all hosts; then come the frames and the
    actions of the other steps. All cores are at work on each of that, and on nothing else.
    """
    cores = os.cpu_count() or 1
    if site.server.group.seconds() is None:
        return
    exchanges = HOSTS * (steps - 1)
    works = [server_work.measure(site.server, site.user, HOSTS, steps - 1) for _ in range(3)]
    logins, frames = zip(*works)
    actions = statistics.median(
        contestants.least_supervisors(site.server.home(SLOW), cores, exchanges // cores)
        for _ in range(3)
    )
    parts = [
        (median_of(logins, "server"), f"of sshd for {HOSTS} logins"),
        (median_of(logins, "client"), "of a bare client for them"),
        (median_of(frames, "server"), f"of sshd for {exchanges} frames and answers"),
        (median_of(frames, "client"), "of a bare client for them"),
    ]
    least = sum(seconds for seconds, _ in parts) / cores + start_up_file + actions
    own = statistics.median(taken.processor for taken in ours) - parts[1][0] - parts[3][0]
    whole = statistics.median(taken.seconds for taken in theirs)
    print(
        f"  floor: {least:.2f} s, {least / whole:.2f} of parallel-ssh's time, without engine and journal; "
        f"{least + own / cores:.2f} s, {(least + own / cores) / whole:.2f}, with reprise's own process:"
    )
    parts.append((own, "of reprise's process besides"))
    for seconds, what in parts:
        print(f"    {seconds / cores:.3f} s {what} ({seconds:.3f} s of processor time)")
    print(
        f"    {start_up_file:.3f} s the last host's start-up file\n"
        f"    {actions:.3f} s {exchanges} actions under a supervisor that does the least, on all cores"
    )


def median_of(works: tuple[server_work.Work, ...], which: str) -> float:
    return statistics.median(getattr(work, which) for work in works)


def processor(name: str, taken: list[contestants.Taken]) -> None:
    own = statistics.median(one.processor for one in taken)
    in_all = [one.processor_in_all for one in taken if one.processor_in_all is not None]
    if in_all:
        print(
            f"  {name:<24} processor time {statistics.median(in_all):6.2f} s with sshd and its "
            f"shells, {own:.2f} s by itself"
        )


def ratio(
    what: str, ours: list[contestants.Taken], theirs: list[float], goal: float, limit: float
) -> None:
    mine = [taken.seconds for taken in ours]
    of_medians = statistics.median(mine) / statistics.median(theirs)
    of_rounds = statistics.median(one / other for one, other in zip(mine, theirs))
    verdict = "goal met" if of_medians <= goal else "limit met" if of_medians <= limit else "missed"
    print(
        f"  ratio, {what}: {of_medians:.2f} (median of the rounds' ratios {of_rounds:.2f}); "
        f"goal {goal}, limit {limit}: {verdict}"
    )


def row(name: str, values: list[float], unit: str) -> None:
    print(
        f"  {name:<24} median {statistics.median(values):7.3f} {unit}   "
        f"min {min(values):7.3f}   max {max(values):7.3f}"
    )


def start_up(directory: pathlib.Path, rounds: int) -> list[rows.Row]:
    pages = [contestants.help_page(directory) for _ in range(10 * rounds)]
    verdict = "goal met" if statistics.median(page.seconds for page in pages) <= 0.010 else "missed"
    print(f"\nreprise --help, {len(pages)} runs (goal 10 ms: {verdict})")
    row("reprise --help", [1000 * page.seconds for page in pages], "ms")
    row("  its processor time", [1000 * page.processor for page in pages], "ms")
    median = statistics.median(page.seconds for page in pages)
    return [rows.Row("help", "`reprise --help`", rows.duration(median), goal="10 ms")]


def memory(server: loopback.Server, user: str, megabytes: int) -> list[rows.Row]:
    """One step prints so many MB on each host; every byte has to be in `logs`."""
    site = contestants.Site(server, user, HOSTS, "site-memory")
    data = random.Random(2).randbytes(megabytes << 20)
    source = server.directory / "data"
    source.write_bytes(data)
    site.write_body("print", site.step("print", f"cat {source}"))
    taken = site.reprise("print")
    expected = hashlib.sha256(data).hexdigest()
    wrong = 0
    for number in range(1, HOSTS + 1):
        log = site.logs("print", f"print@h{number:02}", "logs.bin")
        with open(log, "rb") as file:
            wrong += hashlib.file_digest(file, "sha256").hexdigest() != expected
    print(f"\n{HOSTS} hosts x one step that prints {megabytes} MB (goal under 150 MB resident)")
    verdict = "goal met" if taken.peak_bytes < 150e6 else "missed"
    print(
        f"  peak resident {taken.peak_bytes / 1e6:.0f} MB: {verdict}; {taken.seconds:.1f} s; "
        f"output exact in `logs` on {HOSTS - wrong} of {HOSTS} hosts"
    )
    if wrong:
        sys.exit("an output is not what was printed")
    work = f"{HOSTS} hosts that print {megabytes} MB each: peak memory"
    return [rows.Row("memory", work, f"{taken.peak_bytes / 1e6:.0f} MB", goal="150 MB")]


if __name__ == "__main__":
    sys.exit(main())
