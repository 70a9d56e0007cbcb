"""Finds out whether a replica is delayed on purpose."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from reprise_patroni.documents import Json, section

DELAY = "recovery_min_apply_delay"


def apply_delay(settings: Json, dynamic: Json, environment: dict[str, str]) -> str:
    """The member's recovery_min_apply_delay and where it is set, or nothing. Any place counts,
    because a change may be on its way from one to the next."""
    local = section(settings.get("postgresql"))
    values = {
        f"{name} of {where}": section(section(postgresql).get(name)).get(DELAY)
        for where, postgresql in (
            ("Patroni's configuration", local),
            ("the dynamic configuration", dynamic.get("postgresql")),
        )
        for name in ("recovery_conf", "parameters")
    }
    return first_delay(values) or first_delay(server_delays(local, environment))


def first_delay(values: Json) -> str:
    for where, value in values.items():
        if re.search("[1-9]", str(value)):
            unit = "ms" if str(value).isdigit() else ""
            return f"{DELAY} is {value}{unit} in {where}"
    return ""


def server_delays(postgresql: Json, environment: dict[str, str]) -> Json:
    """Raises an error if PostgreSQL's files can't be read. The server itself may not respond."""
    data = Path(postgresql["data_dir"])
    # Before version 12 it is no parameter of the server.
    if float((data / "PG_VERSION").read_text()) < 12:
        file = data / "recovery.conf"
        text = file.read_text() if file.exists() else ""
        return {file.name: "".join(re.findall(rf"(?m)^\s*{DELAY}[\s=']+([\w.]+)", text)[-1:])}

    def ask(*command: str, check: bool) -> str:
        done = subprocess.run(
            command, env=environment, capture_output=True, text=True, timeout=15, check=check
        )
        return done.stdout.strip()

    directory = str(postgresql.get("config_dir") or data)
    return {
        "the running server": ask("psql", "-XAtqwc", f"SHOW {DELAY}", check=False),
        "PostgreSQL's files": ask(
            "postgres", "-C", DELAY, "-D", directory, f"--data_directory={data}", check=True
        ),
    }
