"""One large file to one host, durably: `upload` against `scp` followed by `sync`."""

import filecmp
import os
import random
import shlex
import statistics
from collections.abc import Callable

import rows
from contestants import Site, Taken
from loopback import ADDRESS, Server
from network import far


def measure(server: Server, user: str, megabytes: int, rounds: int) -> list[rows.Row]:
    site = Site(server, user, 1, "upload")
    return [against_scp(site, megabytes, rounds, "", "1.3")]


def measure_limited(server: Server, user: str, megabytes: int, rounds: int) -> list[rows.Row]:
    with far(server, round_trip=0.002, rate=25e6) as limited:
        site = Site(limited, user, 1, "limited")
        return [against_scp(site, megabytes, rounds, " at 200 Mbit/s", "1.05")]


def against_scp(site: Site, megabytes: int, rounds: int, link: str, goal: str) -> rows.Row:
    source, target = site.directory / "data", site.on_host / "data"
    generator = random.Random(3)
    with open(source, "wb") as file:
        for _ in range(megabytes):
            file.write(generator.randbytes(1_000_000))
    site.write_body("upload", f'step copy on all {{ upload "data" to "{target}" }}\n')
    options, login = shlex.join(site.server.client_options), f"{site.user}@{ADDRESS}"
    script = f"scp {options} {source} {login}:{target} && ssh {options} {login} sync {target}"

    def verified(contestant: Callable[[], Taken]) -> Taken:
        os.sync()
        taken = contestant()
        rows.require("the copy is exact", filecmp.cmp(source, target, shallow=False), True)
        target.unlink()
        return taken

    ours, theirs = rows.in_turn(
        rounds,
        lambda: verified(lambda: site.reprise("upload")),
        lambda: verified(lambda: site.served(["sh", "-c", script], "scp.log")),
    )
    source.unlink()
    print(f"\nupload of {megabytes} MB, processor time")
    for name, series in (("reprise", ours), ("scp and sync", theirs)):
        own = statistics.median(taken.processor for taken in series)
        in_all = statistics.median(taken.processor_in_all or 0 for taken in series)
        print(f"  {name:<24} {in_all:6.2f} s with sshd and its shells, {own:.2f} s by itself")
    return rows.compared(
        site.directory.name,
        f"upload of {megabytes} MB{link}",
        [taken.seconds for taken in ours],
        "`scp` and `sync`",
        [taken.seconds for taken in theirs],
        goal,
    )
