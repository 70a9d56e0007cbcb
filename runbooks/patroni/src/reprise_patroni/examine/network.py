"""Which of the addresses that a member needs it can connect to."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor

from reprise_patroni.access.dcs import CLIENTS
from reprise_patroni.access.network import connection_error, split_address
from reprise_patroni.documents import Json, section
from reprise_patroni.examine.status import Advertised
from reprise_patroni.facts import NETWORK, Facts

MAX_CONNECTIONS = 64
HEALTH_SECONDS = 5


def complaints(test: Callable[[str], str], addresses: Iterable[str]) -> dict[str, str]:
    """What the test says against each address, if anything."""
    unique = [address for address in dict.fromkeys(addresses) if address]
    with ThreadPoolExecutor(MAX_CONNECTIONS) as pool:
        return {address: text for address, text in zip(unique, pool.map(test, unique)) if text}


def etcd_addresses(settings: Json) -> list[str]:
    etcd = section(settings.get("etcd3") or settings.get("etcd"))
    hosts = etcd.get("hosts") or []
    listed = hosts.split(",") if isinstance(hosts, str) else hosts
    pairs = [split_address(str(host).strip(), etcd.get("port", 2379)) for host in listed]
    return [f"{name}:{port}" for name, port in pairs]


def etcd_complaint(address: str) -> str:
    """An etcd that has dropped out of its cluster still has an open port. Other errors prove nothing."""
    try:
        client = CLIENTS[0]._client
        url = f"{client.protocol}://{address}/health"
        response = client.http.request(
            "GET", url, timeout=HEALTH_SECONDS, retries=False, preload_content=False
        )
        is_ill: bool = json.loads(response.read(4096))["health"] == "false"
    except Exception as error:
        return "no answer to /health" * (type(error).__name__ == "ReadTimeoutError")
    return "it reports itself unhealthy, as it does without a quorum" * is_ill


def add_network(facts: Facts, settings: Json, members: list[Advertised], others: list[str]) -> None:
    """`others` are the addresses that belong into `closed`."""
    etcd = etcd_addresses(settings)
    advertised = [address for member in members for address in (member.rest, member.sql)]
    addresses = [*others, *etcd, *advertised]
    errors = complaints(lambda one: connection_error(*split_address(one, 5432)), addresses)
    # An alarm makes every member unhealthy.
    if not facts.get(Facts.dcs_alarms):
        errors.update(complaints(etcd_complaint, [one for one in etcd if one not in errors]))
    facts.closed = tuple(address for address in others if address in errors)
    facts.dcs_closed = tuple(
        f"{address} ({errors[address]})" for address in etcd if address in errors
    )
    facts.rest_closed = tuple(f"{m.name}\t{errors[m.rest]}" for m in members if m.rest in errors)
    facts.sql_closed = tuple(f"{m.name}\t{errors[m.sql]}" for m in members if m.sql in errors)
    for leader in members:
        if leader.name == facts.dcs_leader and leader.sql in errors:
            facts.leader_closed = leader.sql
    facts.answered(NETWORK)
