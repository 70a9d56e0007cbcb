"""Inspects a Patroni member through its configuration, its REST API and the DCS.

Runs in Patroni's container and changes nothing. Prints no password.
"""

from __future__ import annotations

import argparse
import http.client
import importlib
import json
import socket
import ssl
import sys
import threading
from collections.abc import Callable
from typing import Any

import yaml

Json = dict[str, Any]
TIMEOUT = 10
DCS_TIMEOUT = 25
MAX_RESPONSE = 1 << 20
LEADER_ROLES = ("primary", "master", "standby_leader")


def section(value: object) -> Json:
    return value if isinstance(value, dict) else {}


def split_address(address: object, default_port: int) -> tuple[str, int]:
    name, colon, port = str(address).rpartition(":")
    if colon and port.isdigit():
        return name.strip("[]"), int(port)
    return str(address).strip("[]"), default_port


class RestApi:
    """The REST API at the scheme, address and port that the configuration gives."""

    def __init__(self, settings: Json, port: int) -> None:
        self.restapi = section(settings.get("restapi"))
        self.ctl = section(settings.get("ctl"))
        address = self.restapi.get("connect_address") or self.restapi.get("listen")
        name, configured_port = split_address(address or "", 8008)
        self.address = "localhost" if name in ("", "*", "0.0.0.0", "::") else name
        self.port = port or configured_port

    def get(self, path: str, address: str = "") -> Json:
        """The response, or {"error": reason}. "down" means that nothing serves."""
        try:
            connection = self.connect(address or self.address)
            connection.request("GET", path)
            body = json.loads(connection.getresponse().read(MAX_RESPONSE))
        except ConnectionError:
            return {"error": "down"}
        except (OSError, ValueError, http.client.HTTPException) as error:
            return {"error": f"{type(error).__name__}: {error}"[:200]}
        is_patroni = section(body).keys() & {"state", "members"}
        return section(body) if is_patroni else {"error": "unexpected response"}

    def connect(self, address: str) -> http.client.HTTPConnection:
        if not self.restapi.get("certfile"):
            return http.client.HTTPConnection(address, self.port, timeout=TIMEOUT)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # Peers are reached by IP address. Without a CA nothing can be verified, as
        # between Patroni's own members; these requests carry no password.
        context.check_hostname = False
        authority = self.ctl.get("cacert") or self.restapi.get("cafile")
        if authority and not self.ctl.get("insecure"):
            context.load_verify_locations(authority)
        else:
            context.verify_mode = ssl.CERT_NONE
        own = self.ctl if self.ctl.get("certfile") else self.restapi
        if own is self.ctl or self.restapi.get("verify_client") == "required":
            context.load_cert_chain(
                own["certfile"], own.get("keyfile"), own.get("keyfile_password")
            )
        return http.client.HTTPSConnection(address, self.port, timeout=TIMEOUT, context=context)


def rest_facts(api: RestApi) -> Json:
    status = api.get("/patroni")
    return {
        "rest_error": status.get("error", ""),
        "role": status.get("role") or "",
        "state": status.get("state") or "",
        "replication": status.get("replication_state") or "",
        "unlocked": bool(status.get("cluster_unlocked")),
        "rest_paused": bool(status.get("pause")),
    }


def dcs_facts(settings: Json, details: Callable[[Any, Any], Json] | None = None) -> Json:
    """Reads the DCS as patronictl does: no JSON interface shows the initialize key."""
    facts: Json = {"dcs_read": False}
    as_client = {**settings, "patronictl": True}
    if "raft" in settings:
        # Patroni would create this directory and test it by writing there.
        as_client["raft"] = {**section(settings["raft"]), "data_dir": ""}

    def read() -> None:
        dcs = importlib.import_module("patroni.dcs").get_dcs(as_client)
        cluster = dcs.get_cluster()
        names = {None: "uninitialized", "": "initializing"}
        facts.update(
            details(dcs, cluster) if details else {},
            dcs_read=True,
            initialize=names.get(cluster.initialize, cluster.initialize),
            dcs_leader=cluster.leader.name if cluster.leader else "",
            dcs_paused=bool(cluster.config and cluster.config.data.get("pause")),
        )

    # Without a quorum the Raft client waits forever.
    reader = threading.Thread(target=read, daemon=True)
    reader.start()
    reader.join(DCS_TIMEOUT)
    return dict(facts)


def is_open(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), 5).close()
    except (OSError, ValueError, OverflowError):
        return False
    return True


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


def main() -> str:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--config", default="/etc/patroni/patroni.yml")
    parser.add_argument("--rest-port", type=int, default=0)
    parser.add_argument("query", choices=["status", "pause", "leader"])
    parser.add_argument("peers", nargs="*", help="addresses; default: this member")
    options = parser.parse_args()
    try:
        settings = load(options.config)
    except (OSError, ValueError) as error:
        sys.exit(f"{options.config} : {error}")
    api = RestApi(settings, options.rest_port)
    peers = options.peers or [api.address]
    queries: dict[str, Callable[[], str]] = {
        "status": lambda: "\n".join(status_line(api, address) for address in peers),
        "pause": lambda: pause_state(api, peers),
        "leader": lambda: leader_address(api, peers),
    }
    return queries[options.query]()


if __name__ == "__main__":
    print(main())
