"""What Patroni says about a member, through its REST API and in the DCS."""

from __future__ import annotations

from typing import Any

from reprise_patroni.access.dcs import dynamic_configuration, leader_name
from reprise_patroni.access.member import Member
from reprise_patroni.access.network import is_open
from reprise_patroni.access.rest import RestApi
from reprise_patroni.documents import Json
from reprise_patroni.facts import Facts


def add_rest(facts: Facts, api: RestApi) -> None:
    status = api.get("/patroni")
    facts.rest_error = status.get("error", "")
    facts.role = status.get("role") or ""
    facts.state = status.get("state") or ""
    facts.replication = status.get("replication_state") or ""
    facts.unlocked = bool(status.get("cluster_unlocked"))
    facts.rest_paused = bool(status.get("pause"))


def add_dcs(facts: Facts, member: Member) -> Json:
    """Returns the dynamic configuration. It may hold passwords, so it is not a fact."""
    answer = member.with_dcs(read_dcs)
    facts.dcs_read = answer is not None
    if answer is None:
        return {}
    found, dynamic = answer
    facts.add(found)
    return dynamic


def read_dcs(dcs: Any, cluster: Any) -> tuple[Facts, Json]:
    """Collects into facts of its own, because it may still run after the timeout."""
    facts, dynamic = Facts(), dynamic_configuration(cluster)
    facts.dcs_members = tuple(member.name for member in cluster.members)
    facts.dcs_position = getattr(cluster, "status", cluster).last_lsn or 0
    facts.dcs_timeline = cluster.timeline
    if type(dcs).__name__ == "Etcd3":
        # A full etcd still answers reads.
        try:
            response = dcs._client.call_rpc("/maintenance/alarm", {"action": "GET"})
            facts.dcs_alarms = tuple(alarm.get("alarm") for alarm in response.get("alarms", []))
        except Exception as error:
            facts.alarms_error = type(error).__name__
    if cluster.leader and cluster.leader.conn_url:
        target = cluster.leader.conn_kwargs()
        if not is_open(target["host"], int(target["port"])):
            facts.leader_closed = f"{target['host']}:{target['port']}"
    names = {None: "uninitialized", "": "initializing"}
    facts.initialize = names.get(cluster.initialize, cluster.initialize)
    facts.dcs_leader = leader_name(cluster)
    facts.dcs_paused = bool(dynamic.get("pause"))
    return facts, dynamic
