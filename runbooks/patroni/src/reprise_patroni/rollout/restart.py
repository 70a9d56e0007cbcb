"""Plans a rolling restart, and restarts a member when the cluster and the DCS can spare it."""

from __future__ import annotations

import contextlib
import socket

from reprise_patroni.documents import Json
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.base import dotted
from reprise_patroni.rollout.pools import Pausing
from reprise_patroni.rollout.quorum import require_quorum
from reprise_patroni.rollout.topology import Topology


class Restarting(Pausing):
    def strategy(self, goal: str, reboot: str) -> str:
        """Words that say how the leader is treated, and whether writes stop for a restart."""
        down = [f"{host}: {f['problem']}" for host, f in self.hosts.items() if "problem" in f]
        if down:
            raise Refusal("; ".join(down) + ". Run patroni/repair, or choose hosts with --limit")
        cluster, words = self._read(), []
        cluster.require_unpaused()
        if cluster.leader.name in self.surveyed:
            if goal == "restarted" and cluster.replicas and self._lowered(cluster):
                words.append("first")
            if not words or reboot == "true":
                is_alone = all(map(cluster.never_leads, cluster.replicas))
                words.append("in-place" if is_alone else "switch")
        if any(cluster.commits_need(m) for m in cluster.replicas if m.name in self.surveyed):
            words.append("blocking")
        return " ".join(words)

    def _lowered(self, cluster: Topology) -> list[str]:
        return cluster.lowered(self.surveyed[cluster.leader.name].get("pending"))

    def proposal(self, strategy: str) -> str:
        cluster = self._read()
        leader = cluster.leader.name
        replicas = ", ".join(name for name in self.surveyed if name != leader)
        others = ", ".join(m.name for m in cluster.members if m.name not in self.surveyed)
        words = strategy.split()
        sentences = [
            "first" in words
            and f"To lower {', '.join(self._lowered(cluster))}, the leader {leader} restarts first, "
            "in place: writes stop meanwhile.",
            replicas and f"One replica at a time: {replicas}.",
            "switch" in words and f"Then one switchover, and {leader}.",
            "switch" in words and self.cautions(""),
            ("first" in words or "switch" in words) and self.pooling(),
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
            require_quorum(self.member)

    def restart(self, strategy: str, patience: str) -> None:
        # The timeout keeps a slow leader from failing over. With the role, Patroni itself refuses
        # a replica that has just been promoted.
        in_place = self._is_in_place(strategy)
        self._restart({"timeout": int(float(patience))} if in_place else {"role": "replica"})

    def _restart(self, body: Json) -> None:
        # The step's check waits for a slow start.
        with contextlib.suppress(socket.timeout):
            status, text = self._change("POST", "/restart", body)
            if status == 503 and "still starting" not in text:
                raise Refusal(text)

    def restart_paused(self, patience: str, run: str) -> None:
        """Restarts the leader in place, while the pools hold their clients."""
        with self._paused(run, patience):
            self.restart("in-place", patience)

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
