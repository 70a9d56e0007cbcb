"""The round trips of a step: how much longer it takes when the host is further away."""

import itertools
import os
import shutil
import statistics

import rows
from contestants import Site
from loopback import Server
from network import ROUND_TRIP, far

FARTHER = 0.140
KINDS = {
    "is silent": 'run `echo new >FILE` no rollback "a measurement"',
    "prints": 'run `echo new >FILE; echo done` no rollback "a measurement"',
    "checks": 'run `echo new >FILE` check `test -s FILE` no rollback "a measurement"',
    "writes": 'write "FILE" { content "new\\n" }',
}


def measure(server: Server, user: str, rounds: int) -> list[rows.Row]:
    table = []
    with far(server) as near, far(server, FARTHER) as distant:
        sites = Site(near, user, 1, "trips-near"), Site(distant, user, 1, "trips-far")
        for kind, body in KINDS.items():
            short, long = (seconds_of_step(site, body, 10 * rounds) for site in sites)
            trips = (long - short) / (FARTHER - ROUND_TRIP)
            work = f"a step that {kind}, 40 ms away; the ratio is its round trips"
            other = f"140 ms away: {rows.duration(long)}"
            table.append(
                rows.Row("trips", work, rows.duration(short), other, f"{trips:.2f}", "1.25")
            )
    return table


def seconds_of_step(site: Site, body: str, steps: int) -> float:
    """From the times of the files that the steps replace. The first step also sends code, and is left out."""
    files = [site.on_host / f"f{number}" for number in range(steps + 2)]
    for file in files:
        file.write_text("old\n")
        shutil.chown(file, site.user, site.group)
    lines = [f"step {file.name} on all {{ {body.replace('FILE', str(file))} }}\n" for file in files]
    site.write_body("steps", "".join(lines))
    os.sync()
    site.reprise("steps")
    rows.require("the files", {file.read_text() for file in files}, {"new\n"})
    times = [file.stat().st_mtime for file in files[1:]]
    return statistics.mean(later - earlier for earlier, later in itertools.pairwise(times))
