"""Plans a rolling restart, and restarts a member when the cluster and the DCS can spare it."""

from __future__ import annotations

import contextlib
import socket
from typing import Any
from urllib.parse import urlsplit

from access import lookup
from member import Json, dcs_facts, is_open, split_address
from rollout import Rollout, dotted
from topology import Refusal


class Restarting(Rollout):
    def strategy(self, goal: str, reboot: str) -> str:
        """Words that say how the leader is treated, and whether writes stop for a restart."""
        down = [f"{host}: {f['problem']}" for host, f in self.hosts.items() if "problem" in f]
        if down:
            raise Refusal("; ".join(down) + ". Run patroni/repair, or choose hosts with --limit")
        cluster, words = self._read(), []
        cluster.require_unpaused()
        if cluster.leader.name in self.surveyed:
            if goal == "restarted" and cluster.replicas and cluster.lowered():
                words.append("first")
            if not words or reboot == "true":
                is_alone = all(map(cluster.never_leads, cluster.replicas))
                words.append("in-place" if is_alone else "switch")
        if any(cluster.commits_need(m) for m in cluster.replicas if m.name in self.surveyed):
            words.append("blocking")
        return " ".join(words)

    def proposal(self, strategy: str) -> str:
        cluster = self._read()
        leader = cluster.leader.name
        replicas = ", ".join(name for name in self.surveyed if name != leader)
        others = ", ".join(m.name for m in cluster.members if m.name not in self.surveyed)
        words = strategy.split()
        sentences = [
            "first" in words
            and f"To lower {', '.join(cluster.lowered())}, the leader {leader} restarts first, "
            "in place: writes stop meanwhile.",
            replicas and f"One replica at a time: {replicas}.",
            "switch" in words and f"Then one switchover, and {leader}.",
            "switch" in words and self.cautions(""),
            "in-place" in words
            and f"No member can replace {leader}: writes stop while it is down.",
            "blocking" in words and "Commits wait while the only synchronous standby is down.",
            others and f"Left out: {others}.",
        ]
        return " ".join(str(sentence) for sentence in sentences if sentence)

    def may_stop(self, strategy: str, reboot: str) -> None:
        self.may_change(strategy)
        cluster = self._read()
        me = cluster.member(self._name())
        if not me.leads and cluster.commits_need(me) and "blocking" not in strategy.split():
            raise Refusal(f"commits would wait: no other standby can replace {me.name}")
        if reboot == "true":
            self.keeps_quorum(strategy)

    def keeps_quorum(self, strategy: str) -> None:
        # Writes stop in any case while a leader without a successor is down.
        if not self._is_in_place(strategy):
            require_quorum(self.settings)

    def restart(self, strategy: str, patience: str) -> None:
        # The timeout keeps a slow leader from failing over. With the role, Patroni itself refuses
        # a replica that has just been promoted.
        in_place = self._is_in_place(strategy)
        body = {"timeout": int(float(patience))} if in_place else {"role": "replica"}
        # The step's check waits for a slow start.
        with contextlib.suppress(socket.timeout):
            status, text = self._change("POST", "/restart", body)
            if status == 503 and "still starting" not in text:
                raise Refusal(text)

    def restarted(self) -> None:
        status = self._get("/patroni")
        if status.get("postmaster_start_time") in (None, self.surveyed[self._name()]["started"]):
            raise Refusal("PostgreSQL has not restarted")

    def updated(self) -> None:
        running, installed = self._get("/patroni").get("server_version"), self._installed()
        if running != installed:
            raise Refusal(f"{dotted(installed)} is installed, but does not run")

    def nothing_pending(self) -> None:
        members = [member for member in self._read().members if member.name in self.surveyed]
        if names := [member.name for member in members if member.status.get("pending_restart")]:
            raise Refusal(f"a restart is still pending on {', '.join(names)}")


def require_quorum(settings: Json) -> None:
    # In a container, the host's address is known only from the configuration.
    own, _ = split_address(lookup(settings, "restapi.connect_address"), 0)
    everyone = voters(settings)
    others = {voter for voter in everyone if voter[0] != own and not is_local(voter[0])}
    left = sum(is_open(*voter) for voter in others)
    if others != everyone and 2 * left <= len(everyone):
        raise Refusal(
            f"without this host only {left} of {len(everyone)} DCS nodes are up: "
            "the leader would step down"
        )


def voters(settings: Json) -> set[tuple[str, int]]:
    """The nodes of etcd or Raft. Those of another DCS are unknown."""
    if "raft" in settings:
        partners = lookup(settings, "raft.partner_addrs") or []
        return {
            split_address(at, 0) for at in [lookup(settings, "raft.self_addr"), *partners] if at
        }
    if not settings.keys() & {"etcd", "etcd3"}:
        return set()

    # The configuration may name only some of etcd's members, or a proxy.
    def members(dcs: Any, _: Any) -> Json:
        return {"urls": dcs._client.machines}

    urls = dcs_facts({"ttl": 30, "loop_wait": 10, "retry_timeout": 10, **settings}, members).get(
        "urls"
    )
    if not urls:
        raise Refusal("etcd does not list its members")
    nodes = {(str(url.hostname), url.port or 2379) for url in map(urlsplit, urls)}
    # A node may advertise a loopback address beside its own.
    return {node for node in nodes if node[0] not in ("localhost", "127.0.0.1", "::1")} or nodes


def is_local(address: str) -> bool:
    """Sends nothing. Binding proves nothing where keepalived needs ip_nonlocal_bind."""
    try:
        family, kind, _, _, target = socket.getaddrinfo(address, 1, type=socket.SOCK_DGRAM)[0]
        with socket.socket(family, kind) as probe:
            probe.connect(target)
            return target[0] == probe.getsockname()[0] or str(target[0]).startswith("127.")
    except OSError:
        return False


def main() -> None:
    Restarting.run()
