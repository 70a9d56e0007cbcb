"""client ACCOUNT PROGRAM [ARGUMENT...]: runs a PostgreSQL client as Patroni would.

ACCOUNT is "superuser" or "replication"; PGUSER and PGPASSWORD override it. The client
connects to the local server unless its own arguments name another one.
"""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

VARIABLES = {
    "username": "PGUSER",
    "password": "PGPASSWORD",
    "sslmode": "PGSSLMODE",
    "sslcert": "PGSSLCERT",
    "sslkey": "PGSSLKEY",
    "sslrootcert": "PGSSLROOTCERT",
}


def environment(
    postgresql: Mapping[str, Any], account: str, inherited: Mapping[str, str]
) -> dict[str, str]:
    result = {**inherited, "PGDATABASE": "postgres", "PGCONNECT_TIMEOUT": "5"}
    if not inherited.get("PGUSER"):
        login = postgresql["authentication"][account]
        result.update({VARIABLES[k]: str(login[k]) for k in login if k in VARIABLES})
    with contextlib.suppress(OSError, ValueError):
        lines = Path(postgresql["data_dir"], "postmaster.pid").read_text().split("\n")
        port, socket_directory, address = lines[3:6]
        address = address.replace("*", "localhost")
        result.update(PGPORT=port, PGHOST=socket_directory or address)
    return result


def main(argv: list[str]) -> None:
    account, *command = argv
    try:
        settings = yaml.safe_load(Path("/etc/patroni/patroni.yml").read_bytes())
        variables = environment(settings["postgresql"], account, os.environ)
    except (OSError, yaml.YAMLError, KeyError, TypeError):
        # A YAML error quotes its line, which may hold a password.
        sys.exit(f"patroni.yml : postgresql.authentication.{account} ne se lit pas")
    os.execvpe(command[0], command, variables)
