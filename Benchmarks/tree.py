"""Directory uploads of files of 4 KB, a hundred in each subdirectory."""

import os
import random
import shlex
import shutil
import statistics
import subprocess
from collections.abc import Callable

import rows
from contestants import Site, Taken
from loopback import ADDRESS, Server


def fill(site: Site, count: int) -> None:
    generator = random.Random(4)
    for number in range(count):
        path = site.directory / "tree" / str(number // 100) / f"file-{number}"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(generator.randbytes(4096))
    site.write_body("tree", f'step copy on all {{ upload "tree/" to "{site.on_host}/tree/" }}\n')


def verified(site: Site, contestant: Callable[[], Taken]) -> Taken:
    os.sync()
    taken = contestant()
    copy = site.on_host / "tree"
    difference = subprocess.run(["diff", "-r", site.directory / "tree", copy], check=False)
    rows.require("the status of `diff -r`", difference.returncode, 0)
    shutil.rmtree(copy)
    return taken


def against_rsync(site: Site, rounds: int) -> rows.Row:
    fill(site, 300)
    shell = shlex.join(["ssh", *site.server.client_options])
    rsync = [
        "rsync",
        "-r",
        "--fsync",
        "-e",
        shell,
        "tree/",
        f"{site.user}@{ADDRESS}:{site.on_host}/tree/",
    ]
    ours, theirs = rows.in_turn(
        rounds,
        lambda: verified(site, lambda: site.reprise("tree")).seconds,
        lambda: verified(site, lambda: site.served(rsync, "rsync.log")).seconds,
    )
    return rows.compared(
        "far", "300 files of 4 KB to one host 40 ms away", ours, "`rsync --fsync`", theirs, "1.5"
    )


def measure(server: Server, user: str, rounds: int) -> list[rows.Row]:
    small, large = Site(server, user, 1, "tree-small"), Site(server, user, 1, "tree-large")
    fill(small, 1000)
    fill(large, 10_000)
    few, many = rows.in_turn(
        rounds,
        lambda: verified(small, lambda: small.reprise("tree")),
        lambda: verified(large, lambda: large.reprise("tree")),
    )
    work = "upload of 10,000 files"
    peak = statistics.median(taken.peak_bytes for taken in many)
    return [
        rows.compared(
            "tree",
            work,
            [taken.seconds for taken in many],
            "1,000 files",
            [taken.seconds for taken in few],
            "11",
        ),
        rows.Row("tree", work + ": peak memory", f"{peak / 1e6:.0f} MB", goal="100 MB"),
    ]
