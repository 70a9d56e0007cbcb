"""One run and rollback of `rotate-certificate` by `reprise test --image`, against the same on containers that are up."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

import rows
from contestants import HERE, REPRISE, timed

HOSTS: list[str] = ["web-01", "web-02"]
BOOT: str = 'printf "host_role=web\\n" >/etc/reprise-host; exec /lib/systemd/systemd'
WAIT: str = 'until [ "$(systemctl is-system-running 2>&1)" = running ]; do sleep 0.1; done'
LIMITS: list[str] = ["--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096"]


def podman(*words: str) -> None:
    subprocess.run(["podman", *words], check=True, stdout=subprocess.DEVNULL)


def at_once(commands: list[list[str]]) -> None:
    started = [subprocess.Popen(["podman", *c], stdout=subprocess.DEVNULL) for c in commands]
    rows.require("podman's exit statuses", {process.wait() for process in started}, {0})


@contextlib.contextmanager
def hosts() -> Iterator[None]:
    podman("network", "create", "--internal", "--disable-dns", "bench")
    try:
        options = ["--detach", "--network=bench", "--systemd=always", *LIMITS]
        at_once([["run", *options, f"--name={h}", "examples", "sh", "-c", BOOT] for h in HOSTS])
        at_once([["exec", host, "sh", "-c", WAIT] for host in HOSTS])
        yield
    finally:
        podman("rm", "--all", "--force", "--time=0")
        podman("network", "rm", "bench")


@contextlib.contextmanager
def own_storage(directory: pathlib.Path) -> Iterator[None]:
    """Keeps the benchmark apart from the machine's own images and containers."""
    storage, settings = directory / "storage.conf", directory / "containers.conf"
    storage.write_text(
        f'[storage]\ndriver = "overlay"\ngraphroot = "{directory}/images"\nrunroot = "{directory}/run"\n'
    )
    settings.write_text(f'[network]\nnetwork_config_dir = "{directory}/networks"\n')
    os.environ.update(CONTAINERS_STORAGE_CONF=str(storage), CONTAINERS_CONF=str(settings))
    try:
        yield
    finally:
        del os.environ["CONTAINERS_STORAGE_CONF"], os.environ["CONTAINERS_CONF"]
        subprocess.run(["umount", "--quiet", directory / "images/overlay"])


def measure(parent: pathlib.Path, rounds: int) -> list[rows.Row]:
    if os.getuid() != 0 or not shutil.which("podman"):
        print("not measured: `throwaway` needs root and Podman")
        return []
    directory = parent / "throwaway"
    shutil.copytree(HERE.parent / "runbooks/examples", directory / "runbooks")
    inventory = "".join(f"{host},web,podman\n" for host in HOSTS)
    (directory / "up.csv").write_text("name,role,ansible_connection\n" + inventory)
    boots: list[float] = []

    def reprise(*words: str) -> float:
        return timed([REPRISE, *words], directory, "log").seconds

    def on_running_hosts() -> float:
        start = time.monotonic()
        with hosts():
            boot = time.monotonic() - start
            podman("cp", f"{HOSTS[0]}:/runbooks/tls", str(directory / "runbooks"))
            seconds = reprise("run", "rotate-certificate", "--inventory=up.csv")
            seconds += reprise("rollback", "rotate-certificate", "--yes")
            start = time.monotonic()
        boots.append(boot + time.monotonic() - start)
        return seconds

    def trial() -> float:
        return reprise("test", "rotate-certificate", "--image=examples", "--stops=0")

    with own_storage(directory):
        archive = subprocess.check_output([HERE.parent / "lab/examples-image"], text=True)
        podman("load", "--quiet", "--input", archive.strip())
        whole, plain = rows.in_turn(rounds, trial, on_running_hosts)
    work = "`test --image`: one round of `rotate-certificate`"
    rest = [seconds - boot for seconds, boot in zip(whole, boots)]
    return [
        rows.compared("throwaway", work, whole, "`run` and `rollback`", plain),
        rows.compared(
            "throwaway", "less two hosts' boot and removal", rest, "the same", plain, "3"
        ),
    ]
