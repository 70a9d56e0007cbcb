"""Replaces a cluster's data while Patroni is paused: what an upgrade and a restore have in common.

`survey` makes a member's plan. Later commands follow it, since the configuration changes under them.
Arguments: CONFIG PLAN COMMAND [ARGUMENT...]
"""

from __future__ import annotations

import json
import os
import shutil
import sys
from collections.abc import Callable
from typing import Any

from reprise_patroni.access.member import SHARED_PARAMETERS, Member
from reprise_patroni.documents import Json, lookup
from reprise_patroni.postgres import backrest, carry, places
from reprise_patroni.postgres.places import Place
from reprise_patroni.postgres.server import (
    control_data,
    is_primary_data,
    is_running,
    major_version,
    require_no_server,
    stop_server,
)
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.system import run, wait_for


class Replacement:
    """Each public method is a command."""

    def __init__(self, config: str, plan: str) -> None:
        self.config = config
        self.member = Member.from_config(config)
        self.plan: Json = json.loads(plan or "{}")

    @property
    def places(self) -> list[Place]:
        return [Place(*fields) for fields in self.plan["places"]]

    @property
    def data(self) -> Place:
        return self.places[0]

    @property
    def is_primary(self) -> bool:
        return bool(self.plan["role"] == "primary")

    def _survey(self, stanza: str, patience: str, is_first: bool) -> None:
        """Starts the plan. Without a leader, the first host becomes the primary."""
        member = self.member
        status, cluster = member.get("/patroni"), member.get("/cluster")
        require("members" in cluster, "Patroni does not respond: start it, or run patroni/diagnose")
        dynamic = member.dynamic_configuration()
        require(not dynamic.get("standby_cluster"), "a standby cluster is not supported")
        require(not member.settings.get("citus"), "a Citus cluster is not supported")
        require(not dynamic.get("pause"), "the cluster is paused: find out why, and resume it")
        name = str(member.settings["name"])
        leader = [entry["name"] for entry in cluster["members"] if entry["role"] == "leader"]
        bin_dir = member.postgresql.get("bin_dir") or os.path.dirname(
            os.path.realpath(shutil.which("postgres") or "/usr/bin/postgres")
        )
        version = major_version(bin_dir)
        require(version >= 12, f"PostgreSQL {version} is not supported: 12 or later is")
        parameters = member.parameters()
        self.plan = {
            "name": name,
            "members": sorted(entry["name"] for entry in cluster["members"]),
            "leader": "".join(leader),
            "role": "primary" if (name in leader if leader else is_first) else "replica",
            "running": status.get("state") == "running",
            "system": status.get("database_system_identifier"),
            "timeline": status.get("timeline", 0),
            "strict": bool(
                dynamic.get("synchronous_mode") and dynamic.get("synchronous_mode_strict")
            ),
            "patience": int(patience),
            "old_version": version,
            "old_bin": bin_dir,
            "new_bin": bin_dir,
            "renamed": {},
            "parameters": {n: parameters[n] for n in SHARED_PARAMETERS if parameters.get(n)},
            "backrest": backrest.find_command(parameters.get("archive_command", ""), stanza),
        }
        if self.is_primary:
            is_readable = member.with_dcs(lambda *_: True)
            require(is_readable, "the DCS can't be read: run patroni/diagnose")

    def _check_space_for_clone(self, keep_copies: str) -> None:
        if keep_copies == "true":
            advice = "make room, or delete the replicas' data first: --input keep_copies=false"
            places.check_space(places.sizes(self.places), advice)

    def agree(self, by_host: str) -> str:
        """Returns the member's role, if the hosts are exactly the members of one cluster."""
        plans = [json.loads(line.split("\t", 1)[1]) for line in by_host.splitlines()]
        names = sorted(plan["name"] for plan in plans)
        require(
            names == self.plan["members"],
            f"the cluster has the members {', '.join(self.plan['members'])}, but the hosts of this"
            f" run are {', '.join(names)}: name each member once, and use no --limit",
        )
        primaries = [plan for plan in plans if plan["role"] == "primary"]
        require(
            len(primaries) == 1 and all(plan["leader"] == self.plan["leader"] for plan in plans),
            "the members disagree about the leader: run patroni/diagnose",
        )
        return str(self.plan["role"])

    def pause(self, is_wanted: str) -> None:
        body = {"pause": is_wanted == "true" or None}
        require(*self.member.send("PATCH", "/config", body))

    def resumed(self) -> None:
        require(not self.member.dynamic_configuration().get("pause"), "the cluster is paused")

    def unchanged(self) -> None:
        """Waits for the pause. Nothing may have failed over since the survey."""
        paused = wait_for(lambda: self.member.get("/patroni").get("pause"), self.plan["patience"])
        require(paused, "Patroni has not noticed the pause")
        entries = self.member.get("/cluster").get("members", [])
        leader = "".join(entry["name"] for entry in entries if entry["role"] == "leader")
        timeline = self.member.get("/patroni").get("timeline", 0)
        require(
            leader == self.plan["leader"]
            and sorted(entry["name"] for entry in entries) == self.plan["members"]
            and (not self.is_primary or timeline == self.plan["timeline"]),
            "the leader or the members have changed since the checks: start a new run",
        )
        present = places.present_directories(self.data.present)
        require(
            present.keys() <= set(self.plan["directories"]),
            "there is a new tablespace since the checks: start a new run",
        )

    def _look_again(self, expected: str) -> Json:
        """Returns the leader, if any. Refuses if that is not the member `expected`, or if Patroni
        is free to act. A run may be resumed long after its survey."""
        cluster: Json = {}

        def responds() -> bool:
            nonlocal cluster
            cluster = self.member.get("/cluster")
            return "members" in cluster

        require(
            wait_for(responds, self.plan["patience"]),
            "Patroni does not say who leads, so nothing is moved: start it, or restore the DCS",
        )
        leader: Json = next((one for one in cluster["members"] if one["role"] == "leader"), {})
        require(
            leader.get("name", expected) == expected,
            f"{leader.get('name')} is the leader now, which this run did not plan, so nothing is"
            " moved. It may have writes that no other member has: decide which data to keep",
        )
        require(
            cluster.get("pause"),
            "the cluster is no longer paused, so nothing is moved: find out who resumed it,"
            " and run `patronictl pause --wait`",
        )
        return leader

    def _require_not_promoted(self) -> None:
        """In a cluster that had no leader, any member may have been the last one."""
        require(
            not (self.plan["leader"] and is_primary_data(self.plan["old_bin"], self.data.present)),
            f"{self.data.present} is not a replica's data, and may have writes that no other member"
            " has. If the cluster is to go on without them, stop its server and move it away",
        )

    def stop(self) -> None:
        if not os.path.exists(self.data.aside):
            self._look_again(self.plan["name"] if self.is_primary else self.plan["leader"])
            if not self.is_primary:
                self._require_not_promoted()
            stop_server(self.plan["old_bin"], self.data.present, "fast", self.plan["patience"])
        if self.is_primary:
            places.set_aside(self.places)

    def checkpoint(self) -> None:
        """Leaves little for the shutdown to write."""
        if is_running(self.plan["old_bin"], self.data.present):
            self.member.execute("CHECKPOINT")

    def _require_unused(self) -> None:
        require(
            not places.is_replaced(self.places),
            "the new data may have been written to, so this is not undone."
            " The guide's page of Patroni procedures says how to go back",
        )

    def put_back(self) -> None:
        self._require_unused()
        places.put_back(self.places)

    def discard(self) -> None:
        self._require_unused()
        stop_server(self.plan["new_bin"], self.data.staged, "immediate", self.plan["patience"])
        places.discard(self.places)

    def absent(self, field: str) -> None:
        """Checks that no directory is `staged`, or `aside`."""
        paths = [getattr(one, field) for one in self.places]
        require(not any(map(os.path.exists, paths)), f"{' or '.join(paths)} still exists")

    def _identify(self, system: str) -> None:
        """Tells the DCS which database the cluster is. Patroni has no interface for that."""

        def write(dcs: Any, cluster: Any) -> bool:
            known = cluster.initialize
            return bool(known == system or dcs.initialize(known is None, system))

        written = wait_for(lambda: self.member.with_dcs(write), self.plan["patience"])
        require(written, "the system identifier could not be written to the DCS")

    def _system(self, directory: str) -> str:
        return control_data(self.plan["new_bin"], directory)["Database system identifier"]

    def _carry_configuration(self, source: str, destination: str) -> list[str]:
        """Returns the parameters that the new version does not know."""
        carry.copy_configuration(source, destination, self.plan["renamed"])
        if self.plan["new_bin"] == self.plan["old_bin"]:
            return []
        folder = self.plan["config_dir"] or destination
        file = os.path.join(folder, self.plan["base_conf"])
        copies = [destination, *{folder}.intersection(self.plan["renamed"].values())]
        return carry.disable_unknown_parameters(self.plan["new_bin"], file, copies)

    def _put_in_place(self) -> None:
        if not places.is_replaced(self.places):
            self._carry_configuration(self.data.aside, self.data.staged)
            places.put_in_place(self.places)

    def _start(self, bin_dir: str, directory: str) -> None:
        """A paused Patroni starts PostgreSQL on request, and promotes nobody."""
        response = ""

        def has_started() -> bool:
            nonlocal response
            if is_running(bin_dir, directory):
                return True
            succeeded, response = self.member.send("POST", "/restart", {})
            return succeeded

        started = wait_for(has_started, self.plan["patience"])
        require(started, f"PostgreSQL does not start; see Patroni's log: {response}")

    def _wait_until_it_serves(self) -> None:
        require(wait_for(self._serves, self.plan["patience"]), "it is not ready: see Patroni's log")

    def _serves(self) -> bool:
        if self.is_primary:
            return self.member.send("GET", "/primary")[0]
        return self.member.get("/patroni").get("state") == "running"

    def start(self) -> None:
        if self.is_primary:
            self._look_again(self.plan["name"])
        self._put_in_place()
        self._start(self.plan["new_bin"], self.data.final)
        self._wait_until_it_serves()

    def is_down(self) -> str:
        was_stopped = not is_running(self.plan["old_bin"], self.data.present)
        return str(self.plan["running"] and was_stopped).lower()

    def revive(self) -> None:
        """Starts the former data again."""
        if self.plan["running"]:
            self._start(self.plan["old_bin"], self.data.present)
            if self.is_primary:
                self._identify(self.plan["system"])
            self._wait_until_it_serves()

    def revived(self) -> None:
        require(not self.plan["running"] or self._serves(), "PostgreSQL does not serve")

    def name(self) -> str:
        return str(self.plan["name"])

    def clone(self, keep_copies: str, source: str) -> None:
        """Does not use create_replica_methods: a backup has the former version or timeline."""
        leader = self._look_again(source)
        if places.is_replaced(self.places):
            return
        require(leader, f"the cluster has no leader, so nothing is moved: start {source}")
        login = self.member.replication_login(leader)
        self._require_idle_replica()
        places.set_aside(self.places)
        if keep_copies != "true":
            for one in self.places:
                for entry in os.scandir(one.aside):
                    if one.kind != "data" or not carry.is_carried(entry.path):
                        places.remove(entry.path)
        for one in self.places[1:]:
            # From an attempt that was interrupted while it renamed the directories.
            places.remove(one.final)
        places.stage(self.places)
        options = ["--checkpoint=fast", "--no-password", f"--pgdata={self.data.staged}"]
        for one in self.places[1:]:
            mapping = "=".join(path.replace("=", "\\=") for path in (one.final, one.staged))
            options.append(f"--waldir={one.staged}" if one.kind == "wal" else f"-T{mapping}")
        run(f"{self.plan['new_bin']}/pg_basebackup", *options, env=login)
        with open(f"{self.data.staged}/standby.signal", "w"):
            self._put_in_place()

    def _require_idle_replica(self) -> None:
        self._require_not_promoted()
        for directory in (self.data.present, self.data.aside, self.data.staged):
            require_no_server(directory)
        # A Patroni that was resumed between two attempts clones into the directories it knows.
        require(
            not os.path.exists(self.data.aside) or places.is_vacant(self.data.present),
            f"{self.data.present} has been filled since it was set aside: move it away",
        )

    def _follows(self) -> bool:
        is_exempt = lookup(self.member.settings, "tags.nostream")
        return self._serves() and bool(is_exempt or self.member.streams())

    def follows(self) -> None:
        require(self._follows(), "it does not stream from the leader")

    def healthy(self) -> None:
        require(not self.member.get("/patroni").get("pause"), "Patroni is paused")
        if self.is_primary:
            require(self._serves(), "it is not the primary")
        else:
            self.follows()

    def archives(self) -> None:
        """Completes a WAL segment with a commit in it, and waits until it is archived."""
        member = self.member
        if member.execute("SHOW archive_mode") == "off":
            return
        member.execute("SELECT txid_current()")
        segment = member.execute("SELECT pg_walfile_name(pg_switch_wal())")
        query = f"SELECT 1 FROM pg_ls_archive_statusdir() WHERE name = '{segment}.ready'"
        archived = wait_for(lambda: not member.execute(query), self.plan["patience"])
        require(archived, f"the WAL segment {segment} is not archived: see PostgreSQL's log")

    def backup(self) -> str:
        command = self.plan["backrest"]
        if not command or backrest.has_repository_host(command):
            return "none was taken: take a full backup now"
        run(*command, "--type=full", "--no-expire-auto", "backup")
        return str(backrest.info(command)["backup"][-1]["label"])

    def leftovers(self) -> str:
        return " ".join(one.aside for one in self.places)


def perform(kind: Callable[[str, str], Replacement], argv: list[str]) -> None:
    config, plan, command, *arguments = argv
    status = 0
    try:
        result = getattr(kind(config, plan), command.replace("-", "_"))(*arguments)
        sys.stdout.buffer.write((result or "").encode(errors="surrogateescape"))
    except (Refusal, OSError, ValueError) as error:
        print(error, file=sys.stderr)
        status = 1
    sys.stdout.flush()
    # The DCS client's threads cannot be stopped, and may crash an orderly exit.
    os._exit(status)


def main(argv: list[str]) -> None:
    perform(Replacement, argv)
