"""Runs PostgreSQL's programs, and talks to this member's Patroni and PostgreSQL."""

from __future__ import annotations

import contextlib
import glob
import http.client
import json
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from access import lookup, postgres_environment, request
from member import Json, RestApi, section

# Maintenance must not wait for a standby that is still to be cloned, or obey a role's limits.
SESSION = (
    "-c synchronous_commit=local -c statement_timeout=0 -c lock_timeout=0"
    " -c default_transaction_read_only=off"
)
# A server's last processes outlive `pg_ctl stop` by a moment.
EXIT_SECONDS = 3
JOBS = str(min(os.cpu_count() or 1, 8))
# What a private server shares with the cluster, and Patroni's defaults.
SHARED_PARAMETERS = {
    "wal_level": "replica",
    "wal_log_hints": "on",
    "wal_keep_size": "",
    "track_commit_timestamp": "off",
    "max_connections": "100",
    "max_locks_per_transaction": "64",
    "max_prepared_transactions": "0",
    "max_replication_slots": "10",
    "shared_buffers": "",
    "shared_preload_libraries": "",
    "dynamic_library_path": "",
}


class Refusal(Exception):
    """A message for the operator."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Refusal(message)


def tail(text: str, lines: int = 25) -> str:
    return "\n".join(line[:500] for line in text.strip().splitlines()[-lines:])


def read(path: str) -> str:
    with open(path, encoding="utf-8", errors="surrogateescape", newline="") as file:
        return file.read()


def write(path: str, text: str) -> None:
    with open(path, "w", encoding="utf-8", errors="surrogateescape", newline="") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())


def attempt(
    *command: str, env: dict[str, str] | None = None, cwd: str = "/"
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        env={**(env or os.environ), "LC_ALL": "C"},
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        errors="surrogateescape",
    )


def run(*command: str, env: dict[str, str] | None = None) -> str:
    done = attempt(*command, env=env)
    require(done.returncode == 0, f"{command[0]} failed:\n{tail(done.stdout + done.stderr)}")
    return done.stdout


def wait_for(condition: Callable[[], object], seconds: float) -> bool:
    began = time.monotonic()
    while not condition():
        waited = time.monotonic() - began
        if waited > seconds:
            return False
        time.sleep(min(0.05 + waited / 10, 2))
    return True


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


class Member:
    def __init__(self, settings: Json) -> None:
        self.settings = settings
        self.postgresql = section(settings.get("postgresql"))

    def get(self, path: str) -> Json:
        return RestApi(self.settings, 0).get(path)

    def send(self, method: str, path: str, body: Json | None = None) -> tuple[bool, str]:
        try:
            text = "" if body is None else json.dumps(body)
            status, response = request(self.settings, method, path, text)
        except (OSError, http.client.HTTPException) as error:
            return False, str(error)
        return status == 200, response

    def dynamic_configuration(self) -> Json:
        succeeded, text = self.send("GET", "/config")
        require(succeeded, f"Patroni does not return its configuration: {text}")
        return section(json.loads(text))

    def environment(self, database: str = "") -> dict[str, str]:
        # PGDATABASE is always a name, whereas --dbname may be a connection string.
        chosen = {"PGDATABASE": database} if database else {}
        session = {"PGOPTIONS": SESSION, "PGCLIENTENCODING": "SQL_ASCII"}
        return {**postgres_environment(self.settings), **session, **chosen}

    def replication_login(self, leader: Json) -> dict[str, str]:
        """The variables for cloning the leader at that `host` and `port`, once it has accepted
        them. Its key in the DCS outlives it."""
        login = section(lookup(self.postgresql, "authentication.replication"))
        login = {**login, "host": leader["host"], "port": leader.get("port", 5432)}
        names = {"username": "user", "channel_binding": "channelbinding"}
        variables = {f"PG{names.get(k, k).upper()}": str(value) for k, value in login.items()}
        path = postgres_environment(self.settings)["PATH"]
        variables = {**os.environ, **variables, "PATH": path, "PGCONNECT_TIMEOUT": "10"}
        done = attempt("psql", "-XAtw", "-dreplication=true", "-cIDENTIFY_SYSTEM", env=variables)
        require(done.returncode == 0, f"the leader can't be cloned: {tail(done.stderr)}")
        return variables

    def execute(self, statement: str, database: str = "") -> str:
        return run("psql", "-XAtqw", "-c", statement, env=self.environment(database)).strip()

    def rows(self, query: str, database: str = "") -> list[Json]:
        text = self.execute(f"SELECT json_agg(found) FROM ({query}) found", database)
        return list(json.loads(text or "[]"))

    def column(self, query: str, database: str = "") -> list[Any]:
        return [value for row in self.rows(query, database) for value in row.values()]

    def databases(self) -> dict[str, str]:
        query = "SELECT oid::text, datname FROM pg_database WHERE datallowconn ORDER BY datname"
        return {row["oid"]: row["datname"] for row in self.rows(query)}

    def streams(self) -> bool:
        try:
            return self.execute("SELECT status FROM pg_stat_wal_receiver") == "streaming"
        except Refusal:
            return False

    def parameters(self) -> dict[str, str]:
        """The server's parameters; those of Patroni's configuration if it is down."""
        if self.get("/patroni").get("state") == "running":
            found = self.rows("SELECT name, current_setting(name) AS value FROM pg_settings")
            return {row["name"]: row["value"] for row in found}
        dynamic = section(section(self.dynamic_configuration().get("postgresql")).get("parameters"))
        merged = {**SHARED_PARAMETERS, **dynamic, **section(self.postgresql.get("parameters"))}
        return {name: str(value) for name, value in merged.items()}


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
