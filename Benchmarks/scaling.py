"""The engine's processor time for ten times the hosts, all at once and one by one."""

import functools

import rows
from contestants import Site
from loopback import Server

STEPS: int = 3


def measure(server: Server, user: str, case: str, hosts: int, rounds: int) -> list[rows.Row]:
    def run(site: Site) -> float:
        with site.counting(site.hosts * STEPS):
            return site.reprise("steps").processor

    sites = [Site(server, user, count, f"{case}-{count}") for count in (hosts // 10, hosts)]
    for site in sites:
        if case == "rolling":
            site.write_body("steps", f"rolling all by 1 {{\n{site.counted_steps(STEPS)}}}\n")
        else:
            site.write_body("steps", site.counted_steps(STEPS))
    few, many = rows.in_turn(rounds, *(functools.partial(run, site) for site in sites))
    manner = ", `rolling by 1`" if case == "rolling" else ""
    work = f"{hosts} hosts × {STEPS} steps{manner}: the engine's processor time"
    return [rows.compared(case, work, many, f"{hosts // 10} hosts", few, "11")]
