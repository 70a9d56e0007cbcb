"""Saves a place's state as a fixture, and loads one. Without a database it is SQLite."""

import shutil
import sqlite3
import subprocess
from contextlib import closing

from served import HERE

FIXTURES = HERE.parent / "EndToEndTests/Fixtures/stored"


def save(place, database, stem):
    state = place.directory / "state"
    if database:
        dump = subprocess.check_output(["pg_dump", "--no-owner", "-x", database], text=True)
        # Older versions of psql don't know these lines.
        lines = [line for line in dump.splitlines(True) if "restrict " not in line[:12]]
        stem.with_name(f"{stem.name}.pgsql").write_text("".join(lines))
        return
    shutil.copy(state / "people", f"{stem}.people")
    with closing(sqlite3.connect(state / "reprise.sqlite")) as db:
        db.execute("VACUUM INTO ?", (f"{stem}.sqlite",))


def load(place, database, file):
    if database:
        drop = "DROP SCHEMA IF EXISTS reprise CASCADE"
        psql = ["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-c", drop, "-f", file, database]
        subprocess.run(psql, check=True, capture_output=True)
    else:
        shutil.copy(file, place.directory / "state/reprise.sqlite")
        if file.with_suffix(".people").exists():
            shutil.copy(file.with_suffix(".people"), place.directory / "state/people")
