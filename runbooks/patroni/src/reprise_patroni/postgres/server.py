"""Inspects, stops and privately starts PostgreSQL on a data directory."""

from __future__ import annotations

import contextlib
import glob
import os
import signal
import subprocess
import tempfile
from collections.abc import Iterator

from reprise_patroni.refusal import Refusal, require
from reprise_patroni.system import attempt, read, run, tail, wait_for, write

# A server's last processes outlive `pg_ctl stop` by a moment.
EXIT_SECONDS = 3
JOBS = str(min(os.cpu_count() or 1, 8))


def major_version(bin_dir: str) -> int:
    version = run(f"{bin_dir}/postgres", "--version").split()[2]
    return int(version[:2].rstrip("."))


def control_data(bin_dir: str, directory: str) -> dict[str, str]:
    lines = run(f"{bin_dir}/pg_controldata", directory).splitlines()
    return {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}


def is_running(bin_dir: str, directory: str) -> bool:
    return attempt(f"{bin_dir}/pg_ctl", "status", "-D", directory).returncode == 0


def has_server(directory: str) -> bool:
    """Every process of a server works in its data directory, even if that has been renamed, or
    its postmaster.pid removed."""
    for process in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            try:
                is_postgres = read(f"{process}/comm").startswith(("postgres", "postmaster"))
                if is_postgres and os.path.samefile(f"{process}/cwd", directory):
                    return True
            except PermissionError:
                pid = read(f"{directory}/postmaster.pid").partition("\n")[0]
                if process == f"/proc/{pid}":
                    return True
    return False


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
    done = attempt(f"{bin_dir}/pg_ctl", "stop", "-D", directory, "-m", mode, "-t", str(seconds))
    require(done.returncode == 0 or not is_running(bin_dir, directory), tail(done.stderr))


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
    """Waits until the server accepts connections, however long it recovers. Yields the directory
    of its socket and of the file `log`."""
    with private_options(parameters) as (home, options), open(f"{home}/log", "w") as log:
        command = [f"{bin_dir}/postgres", "-D", directory, "-k", home, "-p", "5432"]
        server = subprocess.Popen([*command, *options, *extra], stdout=log, stderr=log)

        def has_settled() -> bool:
            with contextlib.suppress(FileNotFoundError):
                if read(f"{directory}/postmaster.pid").split()[-1:] == ["ready"]:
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
