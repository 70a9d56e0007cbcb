"""Which PgBouncers follow the leader, and whether they have reached it."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from functools import cached_property, partial
from typing import NamedTuple

from reprise_patroni.access.console import Console
from reprise_patroni.access.network import split_address
from reprise_patroni.access.pgbouncer import Pooler, Route, poolers
from reprise_patroni.access.psql import Row
from reprise_patroni.documents import lookup
from reprise_patroni.membership.voters import aliases, host_of
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.rollout.base import Rollout
from reprise_patroni.rollout.settling import Settling
from reprise_patroni.rollout.topology import Topology
from reprise_patroni.system import UNREADABLE, insist

RETRY_SECONDS = 0.3


class Unrouted(Refusal):
    """Its clients do not reach the leader, so a pause would spare them nothing."""


class Routes(NamedTuple):
    """Those of one PgBouncer, before the leader changes."""

    leading: set[Route]
    # They don't lead to this cluster, as far as this member can tell.
    foreign: set[Route]
    databases: list[Row]

    def unchanged(self, databases: list[Row]) -> list[Row]:
        before = {(row["name"], row["host"], row["port"]) for row in self.databases}
        return [row for row in databases if (row["name"], row["host"], row["port"]) in before]


class Routing(Rollout):
    @cached_property
    def _poolers(self) -> list[Pooler]:
        listed = [facts["pools"] for facts in self.surveyed.values() if "pools" in facts]
        found = [one for pools in listed for one in poolers(pools["listed"], pools["address"])]
        return list({str(one): one for one in found if str(one) not in self._beside}.values())

    @cached_property
    def _beside(self) -> list[str]:
        """A pause would only hold their clients on a member that no longer leads."""
        return self._seen("pools.beside")

    def _seen(self, key: str) -> list[str]:
        return sorted({one for facts in self.surveyed.values() for one in lookup(facts, key) or []})

    @cached_property
    def _consoles(self) -> dict[Pooler, Console]:
        return {pooler: Console(pooler, self.member) for pooler in self._poolers}

    def _read(self) -> Topology:
        """If the leader's clients use the PgBouncer beside it, its successor needs one too; and
        one that answers queries, if the leader's does."""
        cluster = super()._read()
        for listed in filter(None, [self._beside, self._seen("pools.serving")]):
            hosts = aliases(*map(host_of, listed))
            bare = [
                one["name"]
                for one in cluster.listing["members"]
                if not hosts & aliases(one.get("host", ""))
            ]
            if not any(self.surveyed.get(name, {}).get("leads") for name in bare):
                # Clients reached the first leader, even if it is outside the run.
                first = {facts["cluster"][1] for facts in self.surveyed.values()}
                cluster.unrouted.update(dict.fromkeys(set(bare) - first, "any working PgBouncer"))
        return cluster

    def _survey_routes(self, pooler: Pooler) -> Routes:
        """At least one must lead to the primary."""
        leading, foreign, reasons = set(), set(), []
        console = self._consoles[pooler]
        rows = (
            console.show("DATABASES")
            if console.processes
            else pooler.command(self.member, "SHOW DATABASES")
        )
        for route in sorted(pooler.routes(rows), key=str):
            try:
                # One failed login must not make a route foreign: nobody would wait for it.
                if insist(partial(self._leads, route), RETRY_SECONDS):
                    leading.add(route)
                reasons.append(f"{route}: a replica")
            except Refusal as error:
                foreign.add(route)
                reasons.append(f"{route}: {error}")
        why = "; ".join(reasons[:5]) or "it lists no database"
        if not leading:
            raise Unrouted(f"PgBouncer at {pooler} is not seen to follow the leader ({why})")
        if len(leading) > 1:
            # One that spreads reads over all members may have reached the leader by chance.
            leading = set(filter(Settling(self._leads).holds, leading)) or leading
        return Routes(leading, foreign, rows)

    def _is_routed(self) -> bool:
        """Whether each PgBouncer that still answers reaches the leader."""
        for pooler in self._poolers:
            try:
                self._survey_routes(pooler)
            except Refusal as error:
                if isinstance(error, Unrouted):
                    return False
        return True

    def _leads(self, route: Route) -> bool:
        server = route.server(self.member)
        system = next(iter(self.surveyed.values()))["system"]
        require(server["system"] == str(system), "another cluster")
        is_fixed = route.is_on_pooler and server["port"] == route.port
        require(not is_fixed, "the member beside it, which its clients can't leave")
        return server["recovers"] == "f"

    def _is_direct(self, route: Route) -> bool:
        """A member's own address does not follow the leader."""
        with contextlib.suppress(Refusal, *UNREADABLE):
            members = self._get("/cluster")["members"]
            hosts = [one.get("host", "") for one in members if str(one.get("port")) == route.port]
            return bool(aliases(*hosts) & aliases(route.host))
        return False

    def _leads_on(self, pooler: Pooler, holds: Callable[[Route], bool], known: Routes) -> bool:
        """The routes are read again, since a callback may have rewritten them."""
        leading, foreign = known.leading, known.foreign
        with contextlib.suppress(Refusal):
            console = self._consoles[pooler]
            # A process lists the fallback `*` only once a client has used it.
            tables = [routes or leading for routes in console.routes()]
            listed = {route for routes in tables for route in routes}
            good = set(filter(holds, listed - foreign))
            if len(good) < len(leading) or not all(routes & good for routes in tables):
                return False
            # A route for reads reaches the new leader too, until the balancer drops that.
            if behind := (leading & listed) - good:
                kept = pooler.routes(known.unchanged(console.show("DATABASES")))
                if not all(map(self._is_direct, behind & kept)):
                    return False
            # PgBouncer keeps a name's former address for dns_max_ttl.
            stale = [
                int(row["ttl"])
                for row in console.show("DNS_HOSTS")
                for route in good
                if route.host == row["hostname"]
                and row["addrs"]
                and not any(
                    holds(Route(split_address(at, 0)[0], route.port, False))
                    for at in row["addrs"].split(",")
                )
            ]
            if stale and not any(stale):
                # It rounds the time down.
                time.sleep(1)
            return not any(stale)
        return False
