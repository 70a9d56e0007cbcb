"""States with a long history: copies of real runs, each with an id, times and a hash chain of its own."""

import contextlib
import dataclasses
import hashlib
import json
import os
import pathlib
import shutil
import signal
import sqlite3
import struct
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

Value = int | str | bytes | None
Record = tuple[Any, ...]
PROGRAMS: pathlib.Path = pathlib.Path("/usr/lib/postgresql/15/bin")
COLUMNS: dict[str, str] = {
    "run": "number, id, description, plan, sources, binding, start",
    "head": "run, epoch, events, hash",
    "event": "run, sequence, time, body, output, hash",
    "output": 'run, key, stream, generation, "offset", length, bytes',
    "summary": "run, runbook, title, operator, machine, hosts, started, ended, outcome, stopped",
    "sharing": "run, part, digest",
}


class SQLite:
    name: str = "SQLite"

    def __init__(self, directory: pathlib.Path) -> None:
        self.place: str = str(directory)

    @contextlib.contextmanager
    def _connected(self) -> Iterator[sqlite3.Connection]:
        with contextlib.closing(sqlite3.connect(f"{self.place}/reprise.sqlite")) as db, db:
            yield db

    def select(self, query: str) -> list[Record]:
        with self._connected() as db:
            return db.execute(query).fetchall()

    def insert(self, table: str, rows: Sequence[Sequence[Value]]) -> None:
        marks = ", ".join("?" for _ in COLUMNS[table].split(","))
        with self._connected() as db:
            db.executemany(f"INSERT INTO {table} ({COLUMNS[table]}) VALUES ({marks})", rows)

    def settle(self) -> None:
        """Moves the log into the file, so that `size` counts it."""
        self.select("PRAGMA wal_checkpoint(TRUNCATE)")

    def size(self) -> int:
        return os.path.getsize(f"{self.place}/reprise.sqlite")


class Postgres:
    name: str = "PostgreSQL"

    def __init__(self, socket: str, database: str) -> None:
        self.place: str = f"postgres:///postgres?host={socket}&user=reprise"
        self._psql(f"CREATE DATABASE {database}")
        self.place = self.place.replace("/postgres?", f"/{database}?")

    def _psql(self, command: str, data: str = "") -> str:
        words = ["psql", "-XAtq", "-vON_ERROR_STOP=1", self.place, "-c", command]
        options = {**os.environ, "PGOPTIONS": "-csearch_path=reprise"}
        return subprocess.check_output(words, input=data, text=True, env=options)

    def select(self, query: str) -> list[Record]:
        def value(cell: Value) -> Value:
            is_binary = isinstance(cell, str) and cell.startswith("\\x")
            return bytes.fromhex(str(cell)[2:]) if is_binary else cell

        lines = self._psql(f"SELECT row_to_json(found) FROM ({query}) found").splitlines()
        return [tuple(map(value, json.loads(line).values())) for line in lines]

    def insert(self, table: str, rows: Sequence[Sequence[Value]]) -> None:
        def cell(value: Value) -> str:
            if isinstance(value, bytes):
                return "\\\\x" + value.hex()
            return "\\N" if value is None else str(value)

        data = "".join("\t".join(map(cell, row)) + "\n" for row in rows)
        self._psql(f"COPY {table} ({COLUMNS[table]}) FROM STDIN", data)

    def settle(self) -> None:
        """What autovacuum does in time."""
        self._psql("SELECT setval(pg_get_serial_sequence('run', 'number'), max(number)) FROM run")
        self._psql("VACUUM ANALYZE")

    def size(self) -> int:
        ((size,),) = self.select(
            "SELECT sum(pg_total_relation_size(oid)) FROM pg_class"
            " WHERE relnamespace = 'reprise'::regnamespace AND relkind = 'r'"
        )
        return int(size)


State = SQLite | Postgres


@contextlib.contextmanager
def postgres() -> Iterator[str]:
    """A server of its own. Yields the directory of its socket."""
    with tempfile.TemporaryDirectory(prefix="bench-postgres-") as directory:
        user = []
        # The server refuses to run as root.
        if os.getuid() == 0:
            shutil.chown(directory, "postgres")
            user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        initdb = [str(PROGRAMS / "initdb"), *"-D data -U reprise -A trust -E UTF8 -N".split()]
        subprocess.run([*user, *initdb], cwd=directory, check=True, stdout=subprocess.DEVNULL)
        words = [*user, str(PROGRAMS / "postgres"), "-D", "data", "-h", "", "-k", directory]
        with subprocess.Popen(words, cwd=directory, stderr=subprocess.PIPE, text=True) as server:
            try:
                assert server.stderr
                next(line for line in server.stderr if "ready to accept" in line)
                with subprocess.Popen(["cat"], stdin=server.stderr, stdout=subprocess.DEVNULL):
                    try:
                        yield directory
                    finally:
                        server.send_signal(signal.SIGINT)
            finally:
                server.send_signal(signal.SIGINT)


@dataclasses.dataclass
class Model:
    """A run that has ended."""

    rows: dict[str, list[Record]]
    # The plan, the sources and the binding, as they are hashed.
    parts: bytes

    @staticmethod
    def last(state: State) -> "Model":
        number = state.select("SELECT max(number) FROM run")[0][0]
        rows = {
            table: state.select(
                f"SELECT {columns} FROM {table} WHERE {columns.split(',')[0]} = {number} ORDER BY 2"
            )
            for table, columns in COLUMNS.items()
        }
        shared: dict[str, bytes] = dict(
            state.select(
                f"SELECT part, bytes FROM sharing JOIN shared USING (digest) WHERE run = {number}"
            )
        )
        own = zip(("plan", "sources", "binding"), rows["run"][0][3:6], strict=True)
        return Model(rows, b"".join(sized(shared.get(name, part)) for name, part in own))

    @property
    def id(self) -> str:
        return str(self.rows["run"][0][1])

    def copy(self, number: int, run: str, start: int) -> dict[str, list[Record]]:
        """The rows of a like run that began at that millisecond."""
        _, _, description, *parts, _ = self.rows["run"][0]
        description = description.replace(f'"run":"{self.id}"'.encode(), f'"run":"{run}"'.encode())
        first = digest = hashlib.sha256(
            sized(run.encode()) + sized(description) + self.parts
        ).digest()
        _, *names, started, ended, outcome, stopped = self.rows["summary"][0]
        shift, events = start - started, []
        for _, sequence, time, body, output, _ in self.rows["event"]:
            body = description if sequence == 1 else body
            chained = digest + struct.pack(">qq", sequence, time + shift) + sized(body)
            digest = hashlib.sha256(chained + (output or b"")).digest()
            events.append((number, sequence, time + shift, body, output, digest))
        return {
            "run": [(number, run, description, *parts, first)],
            "head": [(number, *self.rows["head"][0][1:3], digest)],
            "event": events,
            "summary": [(number, *names, start, ended + shift, outcome, stopped)],
            **{
                name: [(number, *row[1:]) for row in self.rows[name]]
                for name in ("output", "sharing")
            },
        }


def sized(part: bytes) -> bytes:
    return struct.pack(">q", len(part)) + part


def add(state: State, runs: Iterable[tuple[Model, str, int]]) -> None:
    """Adds a copy of each model, with that id and start."""
    number = state.select("SELECT max(number) FROM run")[0][0]
    pending: dict[str, list[Record]] = {table: [] for table in COLUMNS}

    def flush() -> None:
        for table, rows in pending.items():
            state.insert(table, rows)
            rows.clear()

    for model, run, start in runs:
        number += 1
        for table, rows in model.copy(number, run, start).items():
            pending[table] += rows
        if len(pending["run"]) == 1000:
            flush()
    flush()
    state.settle()
