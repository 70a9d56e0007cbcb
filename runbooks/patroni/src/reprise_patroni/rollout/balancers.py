"""The members to which an HAProxy would send no client if they became the leader."""

from __future__ import annotations

import csv
import re
import urllib.request
from collections.abc import Iterator
from urllib.parse import urlsplit

from reprise_patroni.documents import Json
from reprise_patroni.membership.voters import LOOPBACK, aliases, host_of
from reprise_patroni.refusal import Refusal, require

MOST_BYTES = 4 << 20
# Patroni's health checks that a member passes without being the leader.
FOR_READERS = re.compile(
    r"http.* /(replica|read-only|a?sync|quorum|health|liveness|readiness|patroni)"
)


def unrouted(members: list[Json], own: str, configuration: str, pages: str) -> dict[str, str]:
    """For each such member, the proxy that has the present leader and lacks it."""
    leader = next(one for one in members if "leader" in one["role"])
    if pages == "none" or not (configuration or pages.strip()):
        return {}
    places = {
        one["name"]: aliases(
            one.get("host", ""), host_of(one.get("api_url", "")), *LOOPBACK * (one["name"] == own)
        )
        | {one["name"]}
        for one in members
    }
    port = urlsplit(leader["api_url"]).port or 0
    proxies = [
        (f"HAProxy's {name} on {own}", found) for name, found in configured(configuration, port)
    ]
    for page in pages.replace(",", " ").split():
        listed = list(reported(fetch(page), places[leader["name"]]))
        require(listed, f"{page} shows no proxy whose only server that is up is {leader['name']}")
        proxies += [(f"HAProxy's {name} at {host_of(page)}", found) for name, found in listed]
    return {
        name: proxy
        for proxy, servers in proxies
        for name, place in places.items()
        if servers & places[leader["name"]] and not servers & place
    }


def configured(text: str, port: int) -> Iterator[tuple[str, set[str]]]:
    """The servers of each proxy that asks Patroni's port who leads."""
    defaults = ""
    for block in re.split(r"(?m)^\s*(?=(?:listen|backend|frontend|defaults)\b)", text):
        defaults = block if block.startswith("defaults") else defaults
        asks_patroni = re.search(rf"\bport\s+{port}\b", defaults + block)
        servers = re.findall(r"(?m)^\s*server\s+(\S+)\s+(\S+)(?!.*\sdisabled\b)", block)
        if (
            len(servers) > 1
            and asks_patroni
            and not FOR_READERS.search(block)
            and "server-template" not in block
        ):
            yield block.split()[1], aliases(*(host_of(address) for _, address in servers))


def fetch(page: str) -> str:
    # Not the entry itself, in which somebody may have put a password.
    require(
        re.match(r"https?://[^@]+$", page), "each entry of haproxies must be a URL without a login"
    )
    url = page.removesuffix(";csv") + "/" * (not urlsplit(page).path) + ";csv"
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            url, timeout=10
        ) as response:
            return str(response.read(MOST_BYTES).decode(errors="replace"))
    except (OSError, ValueError) as error:
        raise Refusal(f"{url} can't be read: {error}") from None


def reported(text: str, leader: set[str]) -> Iterator[tuple[str, set[str]]]:
    """From the statistics: the servers of each proxy in which only the leader is up."""
    proxies: dict[str, list[tuple[str, set[str]]]] = {}
    for row in csv.DictReader(text.removeprefix("# ").splitlines(), restval=""):
        if row.get("type") == "2":
            names = {host_of(row.get("addr", "")) or row["svname"]}
            proxies.setdefault(row["pxname"], []).append((row["status"], names))
    for name, servers in proxies.items():
        up = [names for status, names in servers if status.startswith("UP")]
        # A proxy for one fixed server does not follow the leader.
        if up and len(servers) > 1 and all(names & leader for names in up):
            yield (
                name,
                {
                    one
                    for status, names in servers
                    if not status.startswith(("MAINT", "DRAIN"))
                    for one in names
                },
            )
