"""What clients do not notice yet, but the cluster needs to survive the next minutes.

Undoing a change brings none of it back, so only a procedure's last step asks for it.
"""

from __future__ import annotations

import sys
from pathlib import Path

from reprise_patroni.access.dcs import ask_dcs
from reprise_patroni.access.member import Member
from reprise_patroni.postgres.space import fullest_disk, is_full
from reprise_patroni.refusal import Hopeless, Refusal
from reprise_patroni.rollout.topology import Topology


def room(member: Member) -> None:
    data = Path(str(member.postgresql.get("data_dir")))
    percent, free = fullest_disk(data)
    if is_full(percent, free):
        answer = f"{percent}% of the blocks or inodes used, {free >> 20} MiB free"
        raise Hopeless("its disk is full", f"df {data} {data}/pg_wal", answer)


def dcs(member: Member) -> None:
    """Patroni answers from a cache, and its leader steps down only after retry_timeout."""
    _, error = ask_dcs(member.settings, lambda *_: True)
    if error:
        raise Refusal("the DCS can't be read", "the cluster's keys in the DCS", error)


def failover(cluster: Topology) -> None:
    """A replica that is missing altogether has its own probe, or was left out on purpose."""
    if cluster.is_paused:
        raise Refusal("Patroni is paused", "GET /cluster", '"pause": true')
    able = [m for m in cluster.replicas if cluster.streams(m) and cluster.can_be_synchronous(m)]
    if cluster.is_synchronous and able and not any(m.is_synchronous for m in able):
        raise Refusal("there is no synchronous standby", "GET /cluster", cluster.summary())
    heirs = [m for m in cluster.replicas if cluster.streams(m) and not cluster.never_leads(m)]
    objections = {m.name: cluster.objection(m, max_lag=sys.maxsize) for m in heirs}
    if heirs and all(objections.values()):
        reasons = "; ".join(f"{name} {why}" for name, why in objections.items())
        raise Refusal(reasons, "GET /patroni, on each member", cluster.summary())
