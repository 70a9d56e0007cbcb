"""One step on many distant hosts, of which every twentieth accepts connections and never answers."""

import contextlib
import resource
import shutil
import socket
import subprocess
import sys
import time

import rows
from contestants import HERE, REPRISE, Site
from loopback import ADDRESS, Server
from network import relayed_ports


def measure(server: Server, user: str, hosts: int) -> list[rows.Row]:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    site = Site(server, user, hosts, "fleet")
    healthy = hosts - hosts // 20
    command = f"printf . >>{site.on_host}/done"
    with relayed_ports(server, healthy) as ports, contextlib.ExitStack() as stack:
        for number in range(hosts // 20):
            silent = stack.enter_context(socket.create_server((ADDRESS, 0)))
            ports.insert(20 * number, silent.getsockname()[1])
        lines = [f"{name}\t{ADDRESS}\t{user}\t{port}\n" for name, port in zip(site.names, ports)]
        (site.directory / "servers.tsv").write_text("NAME\tADDRESS\tUSER\tPORT\n" + "".join(lines))
        site.write_body("fleet", site.step("one", command))
        # All hosts share this machine's cores. With more logins at once, healthy ones time out.
        engine = ["env", "REPRISE_LOGINS=64", REPRISE, "run", "fleet.runbook"]
        peer = [sys.executable, str(HERE / "parallel_ssh_fleet.py"), ADDRESS, user, server.identity]
        ours, theirs = rows.in_turn(
            1,
            lambda: until_done(site, healthy, [*engine, *site.options]),
            lambda: until_done(site, healthy, [*peer, command, *map(str, ports)]),
        )
    work = f"one step on {hosts:,} hosts 40 ms away, 5% of them silent: until the others are done"
    return [rows.compared("fleet", work, ours, "parallel-ssh", theirs, "1.0")]


def until_done(site: Site, count: int, arguments: list[str]) -> float:
    """The contestant is killed once that many hosts have run the command."""
    done, log = site.on_host / "done", site.directory / "log"
    done.write_text("")
    shutil.chown(done, site.user)
    shutil.rmtree(site.directory / "state", ignore_errors=True)
    start = time.monotonic()
    with log.open("w") as output:
        process = subprocess.Popen(
            arguments, cwd=site.directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
    try:
        while (
            done.stat().st_size < count
            and process.poll() is None
            and time.monotonic() < start + 600
        ):
            time.sleep(0.05)
        seconds = time.monotonic() - start
    finally:
        process.kill()
        process.wait()
    site.server.settle()
    rows.require(
        f"{log.read_text()[-2000:]}\nhosts that ran the command", done.stat().st_size, count
    )
    return seconds
