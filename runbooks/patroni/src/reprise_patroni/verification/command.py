"""Verifies the latest backup beside this member. It only reads from the cluster and the repository.

Its survey is empty.
"""

from __future__ import annotations

import os
import time

from reprise_patroni.documents import lookup
from reprise_patroni.postgres import backrest, places
from reprise_patroni.postgres.wal import lsn
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.replacement import question
from reprise_patroni.replacement.restoring import in_utc
from reprise_patroni.rollout.base import Rollout
from reprise_patroni.system import insist, wait_for
from reprise_patroni.verification import scratch
from reprise_patroni.verification.archive import Backup, Segments, latest_backup
from reprise_patroni.verification.trial import WAL_ROOM, Trial

POSITION = """SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
    ELSE pg_current_wal_lsn() END"""
SEGMENT_SIZE = "SELECT bytes_per_wal_segment FROM pg_control_init()"
TABLESPACES = """SELECT oid::text, spcname FROM pg_tablespace
    WHERE pg_tablespace_location(oid) LIKE '/%'"""


class Verification(Rollout):
    def suitability(self) -> str:
        """The higher, the better this member suits."""
        status = self._get("/patroni")
        require(status.get("state") == "running", "PostgreSQL does not run")
        if status.get("role") != "replica":
            return "1"
        is_delayed = self.member.execute("SHOW recovery_min_apply_delay") != "0"
        return "2" if self.member.streams() and not is_delayed else "0"

    def _scratch(self, directory: str) -> str:
        return scratch.location(lookup(self.member.settings, "postgresql.data_dir"), directory)

    def _backup(self, stanza: str, repository: str) -> tuple[Backup, int]:
        """With the timeline that the cluster is on."""
        status = self._get("/patroni")
        require(status.get("timeline"), "PostgreSQL does not run here, or Patroni has no leader")
        command = backrest.find_command(self.member.parameters().get("archive_command", ""), stanza)
        require(command, "archive_command does not call pgBackRest: give --input stanza=NAME")
        system, timeline = str(status["database_system_identifier"]), int(status["timeline"])
        return latest_backup(command, system, timeline, int(repository)), timeline

    def possible(self, directory: str, stanza: str, repository: str) -> None:
        self._scratch(directory)
        self._backup(stanza, repository)

    def _position(self) -> int:
        return lsn(self.member.execute(POSITION))

    def _archive_end(self, backup: Backup, segments: Segments, timeline: int, wait: float) -> int:
        """It includes every segment that the member has completed, and none that it has not."""
        completed = segments.floor(self._position())

        def caught_up() -> int:
            newest = backup.newest_segment()
            end = segments.usable_end(newest, timeline, backup.forks)
            require(
                end >= completed,
                f"the archive ends at {newest}, {(completed - end) // segments.size} segments"
                " before the cluster: archiving fails or lags. Run patroni/diagnose",
            )
            return end

        end = insist(caught_up, wait)
        require(
            wait_for(lambda: self._position() >= end, wait),
            f"{self._name()} is behind the archive: give another --input member",
        )
        return end

    def _require_tablespaces(self, backup: Backup) -> None:
        """Replaying CREATE TABLESPACE would write into the member's own."""
        known = {str(one["oid"]) for one in backup.details.get("tablespace") or []}
        newer = [row["spcname"] for row in self.member.rows(TABLESPACES) if row["oid"] not in known]
        require(
            not newer,
            f"the tablespace {', '.join(newer)} is newer than the backup, so recovery can't run"
            " beside a member: take a new backup",
        )

    def verify(self, directory: str, stanza: str, repository: str, *options: str) -> str:
        max_age, patience, query, database = options
        backup, timeline = self._backup(stanza, repository)
        label, ended = backup.details["label"], backup.details["timestamp"]["stop"]
        require(
            not 0 < float(max_age) < time.time() - ended,
            f"the latest backup, {label}, is older than max_age: it ended at {in_utc(ended)}",
        )
        segments, path = Segments(int(self.member.execute(SEGMENT_SIZE))), self._scratch(directory)
        end = self._archive_end(backup, segments, timeline, float(patience))
        self._require_tablespaces(backup)
        present = places.present_directories(self.member.postgresql["data_dir"])
        size = sum(places.size(one) for one, kind in present.items() if kind != "wal")
        with scratch.claimed(path), scratch.sparing_the_disk(path):
            needs = max(size, backup.details["info"]["size"]) + WAL_ROOM
            places.check_space({path: needs}, "make room, or give --input directory")
            trial = Trial(self.member, os.path.dirname(self.server_program()), backup, path)
            times = [time.monotonic()]
            trial.restore()
            times.append(time.monotonic())
            with trial.recovered(segments, timeline, end) as last:
                times.append(time.monotonic())
                databases, tables = trial.count()
                if query and (answer := trial.ask(query, database)) != "t":
                    raise Refusal(
                        f"on the recovered data, the query returns {answer[:200]!r}", query
                    )
                reading = trial.read()
            if has_checksums := trial.has_checksums:
                trial.verify_checksums()
            times.append(time.monotonic())
        took = [f"{later - earlier:.1f} s" for earlier, later in zip(times, times[1:])]
        return f"The backup {label} restores, on {self._name()}.\n" + question.sections(
            Backup=[f"{backup.details['info']['size'] >> 20} MiB, ended at {in_utc(ended)}"],
            Point=[
                f"the last transaction is from {last}" if last else "no transaction follows it",
                f"the WAL ends at {end >> 32:X}/{end & 0xFFFFFFFF:X}, on timeline {timeline}",
            ],
            Took=["{} to restore, {} to recover, {} to check".format(*took)],
            Checked=[
                f"{databases} databases with {tables} tables",
                *reading.checked(),
                "every page's checksum" * has_checksums,
                "your query" * bool(query),
            ],
            Skipped=reading.unchecked(has_checksums),
        )

    def discard(self, directory: str) -> None:
        """Removes what a crash has left."""
        if os.path.exists(path := self._scratch(directory)):
            with scratch.claimed(path):
                pass
