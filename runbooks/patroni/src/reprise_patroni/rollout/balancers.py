"""The members to which an HAProxy would send no client if they became the leader."""

from __future__ import annotations

import csv
import re
from collections.abc import Iterator
from typing import NamedTuple
from urllib.parse import urlsplit

from reprise_patroni.documents import Json
from reprise_patroni.membership.voters import LOOPBACK, aliases, host_of
from reprise_patroni.refusal import Refusal, require

MOST_BYTES = 4 << 20
# Patroni's health checks that a member passes without being the leader.
FOR_READERS = re.compile(
    r"http.* /(replica|read-only|a?sync|quorum|health|liveness|readiness|patroni)"
)
UNUSED = re.compile(r"\s(disabled|weight\s+0)\b")


class Server(NamedTuple):
    """A row of HAProxy's statistics."""

    host: str
    status: str
    check: str
    weight: str

    def could_replace(self, leader: Server) -> bool:
        # A replica's Patroni answers with 503. A check that fails below HTTP has not reached it.
        is_cut_off = leader.check.startswith("L7") and self.check.startswith(("L4", "L6"))
        is_unused = self.weight == "0" or self.status.startswith(("MAINT", "DRAIN"))
        return self is leader or not (is_cut_off or is_unused)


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
    files, _, statistics = configuration.partition("# pxname,")
    # The files lack what was changed at run time, and may await a reload.
    running, leading = reported("pxname," + statistics), places[leader["name"]]
    proxies = [
        (f"HAProxy's {name} on {own}", usable(running.get(name, []), leading) or found)
        for name, found in configured(files, port)
    ]
    for page in pages.replace(",", " ").split():
        listed = [
            (name, usable(servers, leading))
            for name, servers in reported(fetch(page)).items()
            if follows(servers, leading)
        ]
        require(listed, f"{page} shows no proxy whose only server that is up is {leader['name']}")
        proxies += [(f"HAProxy's {name} at {host_of(page)}", found) for name, found in listed]
    return {
        name: proxy
        for proxy, servers in proxies
        for name, place in places.items()
        if servers & leading and not servers & place
    }


def configured(text: str, port: int) -> Iterator[tuple[str, set[str]]]:
    """The servers of each proxy that asks Patroni's port who leads."""
    defaults, proxies = "", []
    for block in re.split(r"(?m)^\s*(?=(?:listen|backend|frontend|defaults)\b)", text):
        defaults = block if block.startswith("defaults") else defaults
        asks_patroni = re.search(rf"\bport\s+{port}\b", defaults + block)
        servers = re.findall(r"(?m)^\s*server\s+\S+\s+(\S+)(.*)", block)
        is_for_writes = asks_patroni and not FOR_READERS.search(block)
        if servers and is_for_writes and "server-template" not in block:
            proxies.append((block.split()[1], servers))
    for name, servers in proxies:
        hosts = {host_of(address) for address, options in servers if not UNUSED.search(options)}
        # A single server is a fixed route to one member, unless the clients have no other.
        if len(servers) > 1 or (len(proxies) == 1 and hosts.isdisjoint(LOOPBACK)):
            yield name, aliases(*hosts)


def fetch(page: str) -> str:
    # Not the entry itself, in which somebody may have put a password.
    require(
        re.match(r"https?://[^@]+$", page), "each entry of haproxies must be a URL without a login"
    )
    import urllib.request  # Slow, and seldom needed.

    url = page.removesuffix(";csv") + "/" * (not urlsplit(page).path) + ";csv"
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(url, timeout=10) as response:
            return str(response.read(MOST_BYTES).decode(errors="replace"))
    except (OSError, ValueError) as error:
        raise Refusal(f"{url} can't be read: {error}") from None


def reported(text: str) -> dict[str, list[Server]]:
    """The servers of each proxy, from HAProxy's statistics."""
    proxies: dict[str, list[Server]] = {}
    for row in csv.DictReader(text.removeprefix("# ").splitlines(), restval=""):
        if row.get("type") == "2":
            host = host_of(row.get("addr", "")) or row["svname"]
            check = row.get("check_status", "").removeprefix("* ")
            server = Server(host, row["status"], check, row.get("weight", ""))
            proxies.setdefault(row["pxname"], []).append(server)
    return proxies


def follows(servers: list[Server], leader: set[str]) -> bool:
    """Only the leader is up, and it is not the one fixed server."""
    up = [one.host for one in servers if one.status.startswith("UP")]
    return bool(up) and len(servers) > 1 and leader.issuperset(up)


def usable(servers: list[Server], leader: set[str]) -> set[str]:
    """Those that would get clients as the leader. None if the present one is not recognized."""
    present = next((one for one in servers if one.host in leader), None)
    return {one.host for one in servers if present and one.could_replace(present)}
