"""Point-in-time recovery with pgBackRest, into directories beside the present data."""

from __future__ import annotations

import json
import os
import re
import sys
import time
from datetime import datetime, timezone

from reprise_patroni.documents import Json
from reprise_patroni.postgres import backrest, places
from reprise_patroni.postgres.server import control_data, private_server
from reprise_patroni.postgres.wal import lsn
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.replacement.base import Replacement, perform
from reprise_patroni.system import read, run, tail

TIME = re.compile(
    r"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:\.(\d{1,6}))? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)"
)


def parse_target(text: str) -> float:
    match = TIME.fullmatch(text.strip())
    require(match, f"the target '{text}' is not a time with a zone, such as 2026-03-01 14:30:00+01")
    assert match
    day, clock, fraction, zone = match.groups()
    zone = "+0000" if zone in ("Z", "UTC") else zone.replace(":", "").ljust(5, "0")
    written = f"{day} {clock}.{fraction or 0}{zone}"
    return datetime.strptime(written, "%Y-%m-%d %H:%M:%S.%f%z").timestamp()


def in_utc(moment: float) -> str:
    return datetime.fromtimestamp(moment, timezone.utc).isoformat(" ").removesuffix(":00")


def timeline_at(target: float, histories: dict[int, Json]) -> int:
    """The latest timeline, unless a restore after the target has cut that part of the past off."""
    later = [n for n, one in histories.items() if one["restored"] and one["began"] > target]
    return max((n for n in histories if not later or n < min(later)), default=1)


def leads_to(backup: Json, timeline: int, histories: dict[int, Json]) -> bool:
    own = int(backup["archive"]["stop"][:8], 16)
    fork = histories.get(timeline, {}).get("forks", {}).get(own, -1)
    return own == timeline or lsn(backup.get("lsn", {}).get("stop", "0/0")) <= fork


class Restore(Replacement):
    def survey(
        self,
        run_id: str,
        is_first: str,
        target: str,
        timeline: str,
        keep_copies: str,
        stanza: str,
        patience: str,
    ) -> str:
        moment = time.time() if target == "latest" else parse_target(target)
        require(moment <= time.time(), f"the target {in_utc(moment)} is in the future")
        self._survey(stanza, patience, is_first == "true")
        plan = self.plan
        require(
            plan["leader"] or keep_copies == "true",
            "without a leader, any member may have the only copy of the last writes:"
            " do not use keep_copies=false",
        )
        require(
            plan["backrest"], "archive_command does not call pgBackRest: give --input stanza=NAME"
        )
        plan["target"] = "" if target == "latest" else in_utc(moment)
        backup = self._choose_backup(moment, int(timeline))
        require(
            plan["target"] or not self._is_archiving,
            "the cluster is running, and `latest` would discard its newest writes: give a time",
        )
        self._choose_places(run_id, backup)
        if self.is_primary:
            needs = places.sizes(self.places)
            needs[self.data.final] += max(0, backup["info"]["size"] - sum(needs.values()))
            places.check_space(needs, "the present data is kept, so make room")
        else:
            self._check_space_for_clone(keep_copies)
        return json.dumps(plan)

    @property
    def _is_archiving(self) -> bool:
        """Whether the database of the backups is the one that runs."""
        return bool(self.plan["leader"] and self.plan["system"] == self.plan["backup_system"])

    def _choose_backup(self, moment: float, wanted_timeline: int) -> Json:
        plan, command = self.plan, self.plan["backrest"]
        stanza = backrest.info(command)
        usable, ends = [], []
        for database in backrest.current_databases(stanza):
            histories = backrest.histories(command, database)
            timeline = wanted_timeline or timeline_at(moment, histories)
            key = {name: database[name] for name in ("id", "repo-key")}
            for backup in stanza["backup"]:
                if backup["database"] == key and leads_to(backup, timeline, histories):
                    # The time is rounded down to seconds.
                    ends.append(backup["timestamp"]["stop"] + 1)
                    if ends[-1] <= moment:
                        usable.append((ends[-1], backup, database, timeline))
        require(ends, f"the stanza {stanza['name']} has no backup of this version and timeline")
        require(
            usable, f"no backup precedes the target: the earliest target is {in_utc(min(ends))}"
        )
        _, backup, database, timeline = max(usable, key=lambda one: one[0])
        require(
            database["version"] == str(plan["old_version"]),
            f"the backup is of PostgreSQL {database['version']}, but Patroni runs {plan['old_version']}",
        )
        plan["selection"] = [f"--repo={database['repo-key']}", f"--set={backup['label']}"]
        plan.update(
            backup=backup["label"], backup_system=str(database["system-id"]), follow=timeline
        )
        details: Json = backrest.info(command, *plan["selection"])["backup"][0]
        return details

    def _choose_places(self, run_id: str, backup: Json) -> None:
        plan = self.plan
        directories = places.present_directories(self.member.postgresql["data_dir"])
        plan["tablespaces"] = {
            str(one["oid"]): os.path.normpath(one["destination"])
            for one in backup.get("tablespace") or []
        }
        for link, location in places.links(next(iter(directories))).items():
            # Replaying CREATE TABLESPACE would write into the present tablespace.
            is_known = (
                link.endswith("/pg_wal")
                or plan["tablespaces"].get(os.path.basename(link)) == location
            )
            require(
                is_known or not self.is_primary,
                f"the tablespace {location} is newer than the backup {plan['backup']},"
                " so recovery can't run beside the present data: restore by hand",
            )
        for link in backup.get("link") or []:
            if link["name"] == "pg_wal" and places.is_vacant(next(iter(directories))):
                directories[link["destination"]] = "wal"
        directories.update(dict.fromkeys(plan["tablespaces"].values(), "tablespace"))
        plan["directories"] = list(directories)
        plan["places"] = [
            places.place(kind, path, path, run_id) for path, kind in directories.items()
        ]
        places.check_movable(self.places)

    def recover(self) -> str:
        """Returns what has been recovered, for the operator."""
        plan = self.plan
        if self._is_archiving:
            try:
                # Recovery ends at the first commit after the target, so the archive needs one.
                self.archives()
            except Refusal as error:
                print(f"{error}; the archive may reach the target all the same", file=sys.stderr)
        self.discard()
        places.stage(self.places)
        run(*plan["backrest"], *plan["selection"], *self._restore_options(), "restore")
        extra = ["--archive_library="] if plan["old_version"] >= 15 else []
        with private_server(plan["new_bin"], self.data.staged, plan["parameters"], *extra) as home:
            log = read(f"{home}/log")
            dropped = self._half_dropped(home) if plan["target"] else ""
        # Before version 13, PostgreSQL starts even if the WAL ends too early.
        reached = "recovery stopping " in log or not plan["target"]
        require(reached, f"the archive ends before the target:\n{tail(log, 12)}")
        control = control_data(plan["new_bin"], self.data.staged)
        require(
            int(control["Latest checkpoint's TimeLineID"]) > plan["timeline"]
            or not self._is_archiving,
            f"the archive lacks the history of the present timeline {plan['timeline']}: fix archiving",
        )
        last = re.findall(r"last completed transaction was at log time (.+)", log)
        require(
            not dropped,
            f"recovery has replayed DROP DATABASE {dropped}, which removes the files before it"
            f" commits: give a target before the last transaction, {''.join(last[-1:]) or 'if any'}",
        )
        notes = [f"Recovered from the backup {plan['backup']} along timeline {plan['follow']}."]
        notes += [f"The last transaction is from {moment}." for moment in last[-1:]]
        if plan["system"] not in (None, plan["backup_system"]):
            notes.append("The backup is of another database than the present one.")
        if plan["strict"]:
            notes.append("Strict synchronous mode: writes wait for the first replica's clone.")
        return " ".join(notes)

    def _half_dropped(self, home: str) -> str:
        """The databases that are in the recovered catalog, but have no files."""
        query = "SELECT datname FROM pg_database WHERE pg_database_size(oid) IS NULL"
        options = ["-XAtw", "-h", home, "-p", "5432", "-c", query]
        return ", ".join(run("psql", *options, env=self.member.environment()).splitlines())

    def _restore_options(self) -> list[str]:
        plan = self.plan
        staged = {one.present: one.staged for one in self.places}
        options = [f"--pg1-path={self.data.staged}", f"--target-timeline={plan['follow']}"]
        # A link must not lead into the present data.
        options += ["--no-link-all", "--no-delta"]
        options += [f"--link-map=pg_wal={one.staged}" for one in self.places if one.kind == "wal"]
        options += [
            f"--tablespace-map={oid}={staged[path]}" for oid, path in plan["tablespaces"].items()
        ]
        if plan["target"]:
            options += ["--type=time", f"--target={plan['target']}", "--target-action=promote"]
        return options

    def _put_in_place(self) -> None:
        if self.plan["system"] != self.plan["backup_system"]:
            self._identify(self.plan["backup_system"])
        super()._put_in_place()


def main(argv: list[str]) -> None:
    perform(Restore, argv)
