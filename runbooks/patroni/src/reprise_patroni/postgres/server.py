"""Inspects, stops and privately starts PostgreSQL on a data directory."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator

from reprise_patroni.refusal import Refusal, require
from reprise_patroni.system import attempt, read, run, tail, wait_for, write

# A server's last processes outlive `pg_ctl stop` by a moment.
EXIT_SECONDS = 3
STANDBY_SECONDS = 2
JOBS = str(min(os.cpu_count() or 1, 8))


def major_version(bin_dir: str) -> int:
    version = run(f"{bin_dir}/postgres", "--version").split()[2]
    return int(version[:2].rstrip("."))


def parameter_names(bin_dir: str) -> set[str]:
    lines = run(f"{bin_dir}/postgres", "--describe-config").splitlines()
    return {line.partition("\t")[0].lower() for line in lines}


def control_data(bin_dir: str, directory: str) -> dict[str, str]:
    lines = run(f"{bin_dir}/pg_controldata", directory).splitlines()
    return {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}


def server_processes(directory: str) -> Iterator[str]:
    """Their directories in /proc. Every process of a server works in its data directory, even if
    that has been renamed, or its postmaster.pid removed."""
    for process in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            try:
                is_postgres = read(f"{process}/comm").startswith(("postgres", "postmaster"))
                if is_postgres and os.path.samefile(f"{process}/cwd", directory):
                    yield process
            except PermissionError:
                pid = read(f"{directory}/postmaster.pid").partition("\n")[0]
                if process == f"/proc/{pid}":
                    yield process


def has_server(directory: str) -> bool:
    return any(server_processes(directory))


def require_no_server(directory: str) -> None:
    require(
        wait_for(lambda: not has_server(directory), EXIT_SECONDS),
        f"PostgreSQL runs on {directory}, so it is not moved: find out who started it, and stop it",
    )


def is_primary_data(bin_dir: str, directory: str) -> bool:
    """Whether the directory holds a database that is not in recovery, running or not."""
    if not os.path.exists(f"{directory}/global/pg_control"):
        return False
    state = control_data(bin_dir, directory)["Database cluster state"]
    return state not in ("in archive recovery", "shut down in recovery")


def stop_server(bin_dir: str, directory: str, mode: str, seconds: int) -> None:
    if not os.path.exists(f"{directory}/postmaster.pid"):
        return
    done = attempt(f"{bin_dir}/pg_ctl", "stop", "-D", directory, "-m", mode, "-t", str(seconds))
    require(done.returncode == 0 or not has_server(directory), tail(done.stderr))


def stop_primary(bin_dir: str, directory: str, seconds: int) -> None:
    """A primary would wait for a dead standby until wal_sender_timeout, while it refuses clients."""
    deadline = time.monotonic() + seconds
    command = (f"{bin_dir}/pg_ctl", "stop", "-D", directory, "-mfast", f"-t{STANDBY_SECONDS}")
    previous = ""
    while has_server(directory) and attempt(*command).returncode:
        require(time.monotonic() < deadline, "PostgreSQL does not stop: see its log")
        state = control_data(bin_dir, directory)["Database cluster state"]
        # The standbys get their time after the last checkpoint, however long that takes.
        if state == previous != "shutting down":
            end_senders(directory)
        previous = state


def end_senders(directory: str) -> None:
    for process in server_processes(directory):
        with contextlib.suppress(OSError):
            if re.search(r"(^|: )walsender ", read(f"{process}/cmdline")):
                os.kill(int(os.path.basename(process)), signal.SIGTERM)


@contextlib.contextmanager
def private_options(parameters: dict[str, str]) -> Iterator[tuple[str, list[str]]]:
    """A socket directory that only this user can enter, and the options of a server that accepts
    no other connection, starts no background job, and keeps its WAL for archiving later."""
    with tempfile.TemporaryDirectory(prefix="reprise-", dir="/tmp") as home:
        quoted = {n: v.replace("\\", "\\\\").replace("'", "''") for n, v in parameters.items()}
        write(f"{home}/conf", "".join(f"{name} = '{value}'\n" for name, value in quoted.items()))
        write(f"{home}/hba", "local all all trust\n")
        write(f"{home}/ident", "")
        # The command line wins over postgresql.auto.conf.
        options = f"""config_file={home}/conf hba_file={home}/hba ident_file={home}/ident
            listen_addresses= ssl=off synchronous_standby_names= max_worker_processes=0
            archive_mode=on archive_command= hot_standby=off
            logging_collector=off log_destination=stderr log_min_messages=warning lc_messages=C"""
        yield home, [f"--{option}" for option in options.split()]


@contextlib.contextmanager
def private_server(
    bin_dir: str, directory: str, parameters: dict[str, str], *extra: str
) -> Iterator[str]:
    """Waits until the server accepts connections, however long it recovers, or until a standby has
    begun to recover. Yields the directory of its socket and of the file `log`."""
    with private_options(parameters) as (home, options), open(f"{home}/log", "w") as log:
        command = [f"{bin_dir}/postgres", "-D", directory, "-k", home, "-p", "5432"]
        server = subprocess.Popen([*command, *options, *extra], stdout=log, stderr=log)

        def has_settled() -> bool:
            with contextlib.suppress(FileNotFoundError):
                # A server that has crashed leaves its file behind.
                words = read(f"{directory}/postmaster.pid").split()
                state = "standby" if os.path.exists(f"{directory}/standby.signal") else "ready"
                if words[:1] + words[-1:] == [str(server.pid), state]:
                    return True
            return server.poll() is not None

        try:
            wait_for(has_settled, float("inf"))
            if server.poll() is not None:
                # What follows the fatal error is only the shutdown.
                before, fatal, after = read(log.name).partition("FATAL:")
                reason = before + fatal + after.partition("\n")[0]
                raise Refusal(f"PostgreSQL has exited:\n{tail(reason, 12)}")
            yield home
        finally:
            server.send_signal(signal.SIGINT)
            server.wait()
        require(server.returncode == 0, f"PostgreSQL did not shut down:\n{tail(read(log.name))}")
