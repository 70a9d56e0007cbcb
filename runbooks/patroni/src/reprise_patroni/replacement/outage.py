"""From the pause until the primary serves again, with its new data or with its former data."""

from __future__ import annotations

import os

from reprise_patroni.access import temporary
from reprise_patroni.documents import Json
from reprise_patroni.postgres import carry, places, swap
from reprise_patroni.postgres.server import (
    control_data,
    has_server,
    is_primary_data,
    stop_primary,
    stop_server,
)
from reprise_patroni.refusal import require
from reprise_patroni.replacement.base import NO_DCS, Look, Replacement
from reprise_patroni.system import insist, wait_for

# Several members change the configuration at once, and Patroni may just be starting.
PATCH_SECONDS = 30


def require_leader(leader: str, expected: str) -> None:
    require(
        leader in ("", expected),
        f"{leader} is the leader now, which this run did not plan, so nothing is moved."
        " It may have writes that no other member has: decide which data to keep",
    )


class Outage(Replacement):
    def pause(self) -> None:
        run = self.plan.run
        insist(lambda: temporary.change(self.member, run, "pause", True), PATCH_SECONDS)

    def _await_pause(self) -> None:
        paused = wait_for(lambda: self.member.get("/patroni").get("pause"), self.plan.patience)
        require(paused, "Patroni has not noticed the pause")

    def unpause(self) -> None:
        insist(lambda: temporary.restore(self.member, "pause"), PATCH_SECONDS)

    def release(self) -> None:
        """Ends the pause of a run that is rolled back, and gives an election its time."""
        self.unpause()
        if self.plan.leader and not swap.has_begun(self.places):
            wait_for(lambda: not self.member.get("/patroni").get("cluster_unlocked"), PATCH_SECONDS)

    def resumed(self) -> None:
        require(not self.member.dynamic_configuration().get("pause"), "the cluster is paused")

    def unchanged(self) -> None:
        """Waits for the pause. Nothing may have failed over since the survey."""
        require(
            self._look().is_paused,
            "the primary could not pause Patroni, or somebody has resumed it: start a new run",
        )
        self._await_pause()
        entries = self.member.get("/cluster").get("members", [])
        leader = "".join(entry["name"] for entry in entries if entry["role"] == "leader")
        timeline = self.member.get("/patroni").get("timeline", 0)
        require(
            leader == self.plan.leader
            and {entry["name"] for entry in entries} <= set(self.plan.members)
            and (not self.is_primary or timeline == self.plan.timeline),
            "the leader or the members have changed since the checks: start a new run",
        )
        present = places.present_directories(self.data.present)
        require(
            present.keys() <= set(self.plan.directories),
            "there is a new tablespace since the checks: start a new run",
        )

    def checkpoint(self) -> None:
        """Leaves little for the shutdown to write."""
        if has_server(self.data.present):
            self.member.execute("CHECKPOINT")

    def _require_planned_cluster(self) -> None:
        look = self._look()
        require_leader(look.leader, self.plan.name if self.is_primary else self.plan.leader)
        require(look.is_paused, "somebody has resumed Patroni, so nothing is moved")

    def _require_planned_data(self) -> None:
        """In a cluster that had no leader, any member may have been the last one."""
        plan, directory = self.plan, self.data.present
        if not plan.leader or not os.path.exists(f"{directory}/global/pg_control"):
            return
        control = control_data(plan.old_bin, directory)
        require(
            plan.system in (None, control["Database system identifier"]),
            f"{directory} holds another database than at the checks, so it is not moved",
        )
        is_primarys = is_primary_data(plan.old_bin, directory)
        if self.is_primary:
            timeline = int(control["Latest checkpoint's TimeLineID"])
            require(
                is_primarys and timeline <= plan.timeline,
                f"{directory} has been through a failover since the checks, so it is not moved",
            )
        else:
            require(
                not is_primarys,
                f"{directory} is not a replica's data, and may have writes that no other member"
                " has. If the cluster is to go on without them, stop its server and move it away",
            )

    def stop(self) -> None:
        """Sets the data aside, after which Patroni can neither start nor promote it."""
        if not swap.has_begun(self.places):
            self._require_planned_cluster()
            self._require_planned_data()
            self._shut_down()
        swap.set_aside(self.places)

    def _shut_down(self) -> None:
        if self.is_primary:
            stop_primary(self.plan.old_bin, self.data.present, self.plan.patience)
        else:
            stop_server(self.plan.old_bin, self.data.present, "fast", self.plan.patience)

    def _carry_configuration(self, source: str, destination: str) -> list[str]:
        """Returns the parameters that the new version does not know."""
        carry.copy_configuration(source, destination, self.plan.renamed)
        if self.plan.new_bin == self.plan.old_bin:
            return []
        folder = self.plan.config_dir or destination
        file = os.path.join(folder, self.plan.base_conf)
        copies = [destination, *{folder}.intersection(self.plan.renamed.values())]
        return carry.disable_unknown_parameters(self.plan.new_bin, file, copies)

    def _put_in_place(self) -> None:
        if not swap.is_replaced(self.places):
            self._carry_configuration(self.data.aside, self.data.staged)
            swap.touch(f"{self.data.staged}/{swap.NEW_DATA}{self.plan.run}")
        swap.put_in_place(self.places)

    def _listing(self) -> Json:
        """Patroni's own view, which takes no time to get."""
        cluster: Json = {}

        def responds() -> bool:
            nonlocal cluster
            cluster = self.member.get("/cluster")
            return "members" in cluster

        require(wait_for(responds, self.plan.patience), f"Patroni is down, or {NO_DCS}")
        return cluster

    def _require_no_rival(self) -> bool:
        """Returns whether the cluster is paused."""
        cluster = self._listing()
        leaders = [one["name"] for one in cluster["members"] if one["role"] == "leader"]
        require_leader("".join(leaders), self.plan.name)
        return bool(cluster.get("pause"))

    def start(self) -> None:
        """Starts the primary's new data. Left to itself, Patroni would find it too far behind."""
        if not self._require_no_rival() and not swap.is_replaced(self.places):
            print("Somebody has resumed Patroni. It is paused again.", flush=True)
            self.pause()
            self._await_pause()
            self._require_no_rival()
        self._put_in_place()
        self._start(self.data.final)
        if os.path.exists(f"{self.data.final}/standby.signal"):
            self._promote()
        require(wait_for(self._leads, self.plan.patience), "it does not lead: see Patroni's log")

    def _promote(self) -> None:
        """A Patroni that has failed to start the former data may start the new data as a replica,
        even while it is paused. Only the promotion waits for the pause to end."""
        require(
            os.path.exists(f"{self.data.final}/{swap.NEW_DATA}{self.plan.run}"),
            "it no longer has this run's data, so it is not promoted",
        )
        require(wait_for(self._runs, self.plan.patience), "it is not ready: see Patroni's log")
        if self._require_no_rival() and self.member.execute("SELECT pg_is_in_recovery()") == "t":
            self.member.execute("SELECT pg_promote(false)")

    def _serve(self) -> None:
        """Starts the primary again if a reboot has left it stopped."""
        if not has_server(self.data.final) and self._listing().get("pause"):
            self._require_no_rival()
        self._start(self.data.final)
        require(wait_for(self._runs, self.plan.patience), "it is not ready: see Patroni's log")

    def _require_unused(self) -> None:
        require(
            not swap.is_replaced(self.places),
            "the new data may have been written to, so this is not undone."
            " The guide's page of Patroni procedures says how to go back",
        )

    def _require_no_new_data(self, look: Look) -> None:
        """On any member that answers: the former data must not come back beside it."""
        plan = self.plan
        for name, url in look.apis.items() if plan.leader else ():
            status = self.member.peer(url).get("/patroni")
            system = status.get("database_system_identifier")
            is_other = plan.system and system not in (None, plan.system)
            # Only a run changes the timeline of a paused cluster, or of the same leader.
            is_ours = look.is_paused or name == plan.leader
            is_later = is_ours and 0 < plan.leader_timeline < (status.get("timeline") or 0)
            require(
                not is_other and not (is_later and plan.kind == "restore"),
                f"{name} has the new data, so this is not undone: resume the run",
            )

    def put_back(self) -> None:
        """Gives up the new data too: the former data may need its room."""
        self._require_unused()
        if not self.is_primary and swap.has_begun(self.places):
            self._require_no_new_data(self._look())
        self._discard_data()
        if os.path.exists(f"{self.data.aside}/{swap.DELETED}"):
            inside = [one.aside for one in self.places if one.is_inside]
            require(
                not inside,
                "its former data was deleted, as keep_copies=false asked. Patroni clones only into"
                f" empty directories: move {' and '.join(inside)} away, and resume",
            )
            print("Its former data was deleted, as keep_copies=false asked. Patroni clones it.")
            swap.abandon(self.places)
        else:
            swap.put_back(self.places)

    def _discard_data(self) -> None:
        stop_server(self.plan.new_bin, self.data.staged, "immediate", self.plan.patience)
        swap.discard(self.places)

    def discard(self) -> None:
        self._require_unused()
        self._discard_data()

    def absent(self, field: str) -> None:
        """Checks that no directory is `staged`, or `aside`."""
        paths = [getattr(one, field) for one in self.places]
        require(not any(map(os.path.exists, paths)), f"{' or '.join(paths)} still exists")

    def reidentify(self) -> None:
        """Makes the cluster that of the former data again."""
        look = self._look()
        if self.plan.system and look.system != self.plan.system:
            self._require_no_new_data(look)
            require(look.leader in ("", self.plan.leader), f"{look.leader} leads with the new data")
            self._identify(self.plan.system)

    def is_down(self) -> str:
        return str(not has_server(self.data.present)).lower()

    def revive(self) -> None:
        """Starts the former data again. Under another leader, that is left to Patroni."""
        if not self._is_to_run():
            return
        self._start(self.data.present)
        require(wait_for(self._runs, self.plan.patience), "it is not ready: see Patroni's log")

    def _is_to_run(self) -> bool:
        if not self.plan.running or not os.path.exists(f"{self.data.present}/global"):
            return False
        if not self.is_primary or has_server(self.data.present):
            return True
        leaders = {one["name"] for one in self._listing()["members"] if one["role"] == "leader"}
        return leaders <= {self.plan.name}

    def revived(self) -> None:
        require(self._runs() or not self._is_to_run(), "PostgreSQL does not serve")
