"""Hosts that are 40 ms away, behind `relay.py`: a directory, several files, many steps, a rollout."""

import os
import subprocess
from collections.abc import Callable

import job
import rows
import tree
from contestants import Site, Taken
from loopback import Server
from network import far


def measure(server: Server, user: str, rounds: int) -> list[rows.Row]:
    with far(server) as distant:
        return [
            tree.against_rsync(Site(distant, user, 1, "far-tree"), rounds),
            writes(Site(distant, user, 3, "far-writes"), rounds),
            printing_steps(Site(distant, user, 1, "far-steps"), rounds),
        ]


def one_by_one(server: Server, user: str, hosts: int, rounds: int) -> list[rows.Row]:
    steps = 3
    with far(server) as distant:
        site = Site(distant, user, hosts, "serial")
        site.write_body("steps", f"rolling all by 1 {{\n{site.counted_steps(steps)}}}\n")
        play: dict[str, object] = {"serial": 1, "tasks": [{"shell": site.count}] * steps}

        def counted(contestant: Callable[[], Taken]) -> float:
            with site.counting(steps * hosts):
                return contestant().seconds

        # Ansible begins, because an early login is not used if its user was made a moment before.
        theirs, ours = rows.in_turn(
            rounds,
            lambda: counted(lambda: job.playbook(site, play)),
            lambda: counted(lambda: site.reprise("steps")),
        )
    work = f"`rolling by 1` with {steps} steps, on {hosts} hosts 40 ms away"
    return [rows.compared("serial", work, ours, "Ansible's `serial: 1`", theirs, "0.15")]


def writes(site: Site, rounds: int) -> rows.Row:
    numbers = range(10)
    files = {site.on_host / f"{host}.{number}": host for host in site.names for number in numbers}
    site.write_body(
        "writes",
        "".join(
            f'step s{number} on all {{ write "{site.on_host}/$host.{number}" {{ content "$host" }} }}\n'
            for number in numbers
        ),
    )
    deploy = f"for n in {numbers!r}:\n    files.put(StringIO(host.name), f'{site.on_host}/{{host.name}}.{{n}}')\n"

    def verified(contestant: Callable[[], Taken]) -> float:
        for path in files:
            path.write_text("old")
        subprocess.run(["chown", f"{site.user}:", *files], check=True)
        os.sync()
        taken = contestant()
        for path, host in files.items():
            rows.require(str(path), path.read_text(), host)
        return taken.seconds

    ours, theirs = rows.in_turn(
        rounds,
        lambda: verified(lambda: site.reprise("writes")),
        lambda: verified(lambda: job.deploy(site, deploy)),
    )
    return rows.compared(
        "far", "10 `write` steps on 3 hosts 40 ms away", ours, "pyinfra", theirs, "0.22"
    )


def printing_steps(site: Site, rounds: int) -> rows.Row:
    """parallel-ssh runs the action and its check as one command."""
    steps, check = 100, f"test -d {site.on_host}"
    action = f"echo done; {site.count}"
    site.write_body("steps", "".join(site.step(f"s{n}", action, check) for n in range(steps)))

    def counted(contestant: Callable[[], Taken]) -> float:
        with site.counting(steps * site.hosts):
            return contestant().seconds

    ours, theirs = rows.in_turn(
        rounds,
        lambda: counted(lambda: site.reprise("steps")),
        lambda: counted(lambda: site.parallel_ssh(steps, f"{action} && {check}")[0]),
    )
    work = "100 steps that print and check, 40 ms away"
    return rows.compared("far", work, ours, "parallel-ssh", theirs, "0.6")
