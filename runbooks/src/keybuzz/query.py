"""Asks the members' REST API for their status, the pause or the leader.

Runs in Patroni's container and changes nothing. Prints no password.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable

import yaml

from reprise_patroni.access.rest import LEADER_ROLES, RestApi
from reprise_patroni.documents import Json, section


def status_line(api: RestApi, address: str) -> str:
    """The member's name, system identifier, "Leader" or "Replica", and state."""
    status = api.get("/patroni", address)
    if "error" in status:
        return f"{address or api.address} ne répond pas ({status['error']})"
    name = section(status.get("patroni")).get("name", address)
    start = f"{name} {status.get('database_system_identifier', '-')}"
    if status.get("role") in LEADER_ROLES:
        return f"{start} Leader {status['state']}"
    return f"{start} Replica {status.get('replication_state') or status['state']}"


def pause_state(api: RestApi, peers: list[str]) -> str:
    """Only a member that sees a leader is known to be in touch with the DCS."""
    statuses = [api.get("/patroni", address) for address in peers]
    if any(status.get("pause") for status in statuses):
        return "paused"
    informed = any("state" in s and not s.get("cluster_unlocked") for s in statuses)
    return "active" if informed else "unknown"


def leader_address(api: RestApi, peers: list[str]) -> str:
    """The address and port of the leader's PostgreSQL."""
    for address in peers:
        for entry in api.get("/cluster", address).get("members", []):
            if entry.get("role") in ("leader", "standby_leader"):
                return f"{entry['host']} {entry.get('port', 5432)}"
    sys.exit("aucun membre ne connaît de Leader")


def load(path: str) -> Json:
    with open(path, "rb") as file:
        try:
            settings = yaml.safe_load(file)
        except yaml.YAMLError as error:
            # The error's own text quotes the line, which may hold a password.
            mark = getattr(error, "problem_mark", None)
            where = f" ligne {mark.line + 1}" if mark else ""
            raise ValueError(f"erreur YAML{where}") from None
    if not section(settings):
        raise ValueError("aucune section")
    return section(settings)


def main(argv: list[str]) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--config", default="/etc/patroni/patroni.yml")
    parser.add_argument("query", choices=["status", "pause", "leader"])
    parser.add_argument("peers", nargs="*", help="addresses; default: this member")
    options = parser.parse_args(argv)
    try:
        settings = load(options.config)
    except (OSError, ValueError) as error:
        sys.exit(f"{options.config} : {error}")
    api = RestApi(settings)
    peers = options.peers or [api.address]
    queries: dict[str, Callable[[], str]] = {
        "status": lambda: "\n".join(status_line(api, address) for address in peers),
        "pause": lambda: pause_state(api, peers),
        "leader": lambda: leader_address(api, peers),
    }
    print(queries[options.query]())
