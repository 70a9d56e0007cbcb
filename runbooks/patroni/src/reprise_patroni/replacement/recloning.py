"""Sets a replica's data aside, so that Patroni clones the leader. Only `delete` deletes.

Arguments: CONFIG RUN COMMAND [ARGUMENT...]. Each public method of Recloning is a command.
"""

from __future__ import annotations

import json
import os
import shlex
import shutil
from typing import Any, NamedTuple

from reprise_patroni.access.dcs import dynamic_configuration, leader_name
from reprise_patroni.access.member import Member
from reprise_patroni.access.network import is_open, split_address
from reprise_patroni.access.rest import LEADER_ROLES
from reprise_patroni.documents import Json, section
from reprise_patroni.postgres import places
from reprise_patroni.postgres.delay import apply_delay
from reprise_patroni.postgres.server import is_primary_data, require_no_server
from reprise_patroni.refusal import Refusal, require

FREE = """
SELECT current_setting('max_wal_senders')::int - (SELECT count(*) FROM pg_stat_replication) AS senders,
  current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots) AS slots
"""


class ClusterState(NamedTuple):
    leader: str
    # The leader's `host` and `port`.
    source: Json
    dynamic: Json


def read_state(dcs: Any, cluster: Any) -> ClusterState:
    source = cluster.leader.conn_kwargs() if cluster.leader else {}
    return ClusterState(leader_name(cluster), source, dynamic_configuration(cluster))


class Recloning:
    def __init__(self, member: Member, run: str) -> None:
        self.member = member
        data_dir = os.path.normpath(member.postgresql["data_dir"])
        data_dir = os.path.realpath(data_dir) if os.path.islink(data_dir) else data_dir
        self.data = places.beside("data", data_dir, data_dir, run)
        self.places = [self.data]
        # After an interruption the former data says which directories belong to it.
        self.has_begun = os.path.exists(self.data.aside)
        suffix = self.data.aside.removeprefix(data_dir)
        for link, target in places.links(self.data.aside if self.has_begun else data_dir).items():
            kind = "wal" if link.endswith("/pg_wal") else "tablespace"
            path = target.removesuffix(suffix)
            self.places.append(places.beside(kind, path, path, run))

    def measure(self) -> str:
        """On the leader, the bytes that a clone copies: by tablespace, and the rest as "data"."""
        if self.member.get("/patroni").get("role") not in LEADER_ROLES:
            return ""
        return json.dumps(
            {
                one.present if one.kind == "tablespace" else one.kind: places.size(one.present)
                for one in self.places
                if one.kind != "wal"
            }
        )

    def check_source(self) -> None:
        """On the leader, refuses unless it has what pg_basebackup needs: two WAL senders and a slot."""
        if self.member.get("/patroni").get("role") not in LEADER_ROLES:
            return
        (free,) = self.member.rows(FREE)
        require(free["senders"] >= 2, "the leader has no two WAL senders left: see max_wal_senders")
        require(free["slots"] >= 1, "the leader has no slot left: see max_replication_slots")

    def check(self, sizes_by_host: str, deletes: str = "false") -> None:
        """Refuses unless this is a replica that can be cloned now, and has room for the clone."""
        # From the DCS, since this member's Patroni may be stopped.
        cluster = self.member.with_dcs(read_state)
        if cluster is None:
            raise Refusal("the DCS can't be read, so the leader is unknown")
        require(cluster.leader, "the cluster has no leader to clone")
        require(
            cluster.leader != str(self.member.settings["name"]),
            "this member is the leader now",
        )
        require(
            not cluster.dynamic.get("pause"), "the cluster is paused, so Patroni would not clone"
        )
        environment = self.member.environment()
        program = shutil.which("pg_controldata", path=environment["PATH"])
        require(program, "pg_controldata was not found: set postgresql.bin_dir")
        require(
            not is_primary_data(os.path.dirname(program or ""), self.data.present),
            f"{self.data.present} is not a replica's data, and may have writes of its own",
        )
        if not self.has_begun:
            delay = apply_delay(self.member.settings, cluster.dynamic, environment)
            require(not delay, f"{delay}: a delayed replica may have the only copy of deleted data")
        places.check_renamable(self.places)
        self._check_space(sizes_by_host, deletes == "true")
        self._check_methods(cluster.dynamic, environment["PATH"])
        self._check_raft()
        self.member.replication_login(cluster.source)

    def _check_methods(self, dynamic: Json, path: str) -> None:
        """Patroni tries each method in turn, so one that exists is enough."""
        postgresql = {**section(dynamic.get("postgresql")), **self.member.postgresql}
        methods = postgresql.get("create_replica_methods") or ["basebackup"]
        basebackup = section(postgresql.get("bin_name")).get("pg_basebackup", "pg_basebackup")
        commands = [
            basebackup
            if name == "basebackup"
            else section(postgresql.get(name)).get("command", name)
            for name in methods
        ]
        programs = [word for command in commands for word in shlex.split(str(command))[:1]]
        require(
            any(shutil.which(program, path=path) for program in programs),
            f"nothing can make the clone: {' and '.join(programs)} can't be found",
        )

    def _check_space(self, sizes_by_host: str, deletes: bool) -> None:
        measured = [line.partition("\t")[2] for line in sizes_by_host.splitlines()]
        measured = [text for text in measured if text]
        require(len(measured) == 1, "the size of the leader's data is unknown")
        sizes = json.loads(measured[0])
        needs = {one.present: 0 for one in self.places}
        needs[self.data.present] = sizes.pop("data")
        needs.update(sizes)
        if not deletes:
            return places.check_space(
                needs, "make room, or give up the former data with delete_data"
            )
        for one in self.places:
            former = one.aside if os.path.exists(one.aside) else one.present
            needs[one.present] -= places.size(former)
        places.check_space(dict(sorted(needs.items(), key=lambda need: need[1])), "make room")

    def _check_raft(self) -> None:
        if raft := section(self.member.settings.get("raft")):
            partners = set(raft.get("partner_addrs") or []) - {raft.get("self_addr")}
            running = sum(is_open(*split_address(partner, 0)) for partner in partners)
            require(
                2 * running > len(partners) + bool(raft.get("self_addr")),
                "Raft would lose its quorum while this member's Patroni is stopped",
            )

    def set_aside(self, sizes_by_host: str, deletes: str = "false") -> str:
        """Looks again, now that Patroni is stopped. Can be repeated after an interruption."""
        self.check(sizes_by_host, deletes)
        require(self.member.get("/patroni").get("error") == "down", "Patroni is still running")
        require_no_server(self.data.present)
        for one in self.places:
            if not os.path.exists(one.aside):
                os.makedirs(one.present, 0o700, exist_ok=True)
                places.rename(one.present, one.aside)
        places.relink(self.data.aside, {one.present: one.aside for one in self.places})
        for one in self.places:
            os.makedirs(one.present, 0o700, exist_ok=True)
            shutil.copymode(one.aside, one.present)
        return "\n".join(
            f"The former data of {one.present} is in {one.aside}" for one in self.places
        )

    def delete(self, sizes_by_host: str) -> None:
        """Deletes what this run has set aside. An empty directory stays, by which `progress` knows."""
        if os.listdir(self.data.aside):
            self.check(sizes_by_host, "true")
        for one in self.places[1:]:
            places.remove(one.aside)
        for name in os.listdir(self.data.aside):
            places.remove(os.path.join(self.data.aside, name))

    def tidy(self) -> None:
        if self.has_begun and not os.listdir(self.data.aside):
            os.rmdir(self.data.aside)

    def progress(self) -> str:
        """How far set_aside has come."""
        if not self.has_begun:
            return "untouched"
        is_done = all(
            os.path.exists(one.aside) and os.path.exists(one.present) for one in self.places
        )
        return "done" if is_done else "begun"

    def former(self) -> str:
        return " ".join(one.aside for one in self.places if os.path.exists(one.aside))
