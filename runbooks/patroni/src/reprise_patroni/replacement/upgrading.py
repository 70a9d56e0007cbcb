"""A major upgrade with pg_upgrade --link."""

from __future__ import annotations

import glob
import math
import os
import sys
import tempfile

from reprise_patroni.postgres import backrest, carry, handover, places, swap
from reprise_patroni.postgres.server import control_data, private_server, stop_server
from reprise_patroni.refusal import Refusal
from reprise_patroni.replacement import question
from reprise_patroni.replacement.in_place import InPlace, handover_file
from reprise_patroni.replacement.new_version import NewVersion
from reprise_patroni.system import insist, read, run, write

STANZA_SECONDS = 10


class Upgrade(InPlace):
    @property
    def _new_version(self) -> NewVersion:
        return NewVersion(self.member, self.plan, self._parameters)

    @property
    def _unused_mark(self) -> str:
        """pg_upgrade can't continue in a cluster that it has begun to fill."""
        return f"{self.data.staged}/reprise-unused"

    def _create_cluster(self) -> None:
        swap.stage(self.places)
        wal = [f"--waldir={one.staged}" for one in self.places if one.kind == "wal"]
        self._new_version.initdb(self.plan.new_bin, self.data.staged, [*wal, *self.plan.initdb])

    def prepare(self) -> str:
        """Creates the new cluster and tries everything on it. The primary returns what it measured."""
        self.discard()
        self._create_cluster()
        for old, new in self.plan.renamed.items():
            if new == self.plan.config_dir:
                os.makedirs(new, os.stat(old).st_mode & 0o777, exist_ok=True)
                carry.copy_configuration(old, new, self.plan.renamed)
        with tempfile.TemporaryDirectory() as trial:
            self._carry_configuration(self.data.present, trial)
        self._new_version.try_libraries()
        self._new_version.try_backrest()
        if not self.is_primary:
            swap.discard(self.places)
            return ""
        self.archives()
        if self._new_version.has_socket():
            self._new_version.pg_upgrade(self.data.present, self.data.staged, "--check")
        seconds, errors = self._new_version.rehearse()
        write(self._unused_mark, "")
        took = (
            f"{math.ceil(seconds)} s of outage and one restart, as measured on a copy of the schema"
        )
        gaps = f"the copy is incomplete: {errors[0][:200]}" if errors else ""
        return question.sections(
            Expect=[
                took,
                gaps,
                *(f"a REINDEX, since {why}" for why in self.plan.recollated.values()),
            ]
        )

    def _shut_down(self) -> None:
        """Once the DCS names the new database, no Patroni promotes the old one. A resume that comes
        earlier is seen by the second look."""
        if self.is_primary:
            self._identify(self._system(self.data.staged))
            try:
                self._require_planned_cluster()
            except Refusal:
                self._identify(str(self.plan.system))
                raise
        super()._shut_down()

    def convert(self) -> None:
        if os.path.exists(self._unused_mark):
            os.unlink(self._unused_mark)
            places.flush(self.data.staged)
        else:
            self._unlink()
            self._create_cluster()
            self._identify(self._system(self.data.staged))
        checkpoint = self._last_checkpoint()
        self._new_version.pg_upgrade(self.data.aside, self.data.staged)
        self._pack(checkpoint)

    def _last_checkpoint(self) -> str:
        """The one that the replicas may have. pg_upgrade writes others, and needs a clean shutdown."""
        plan, old = self.plan, self.data.aside
        file = f"{old}/reprise-checkpoint-{plan.run}"
        control = control_data(plan.old_bin, old)
        is_clean = control["Database cluster state"] == "shut down"
        if not os.path.exists(file):
            write(file, control["Latest checkpoint location"] if is_clean else "")
        if not is_clean:
            with private_server(plan.old_bin, old, self._parameters(plan.old_bin)):
                print("The old version has recovered from a crash.", flush=True)
        return read(file)

    def _pack(self, checkpoint: str) -> None:
        plan, new = self.plan, self.data.staged
        file = f"{new}/reprise-handover"
        segment = control_data(plan.new_bin, new)["Latest checkpoint's REDO WAL file"]
        facts = {"checkpoint": checkpoint, "segment": segment}
        try:
            handover.pack(self.data.aside, new, (plan.old_version, plan.version), facts, file)
        except OSError as error:
            places.remove(file)
            print(f"The replicas will be cloned: {error}", file=sys.stderr)

    def _put_in_place(self) -> None:
        super()._put_in_place()
        if os.path.exists(file := f"{self.data.final}/reprise-handover"):
            places.rename(file, f"{self.data.final}/{handover_file(self.plan.run)}")

    def _unlink(self) -> None:
        """Undoes pg_upgrade, which is safe until the new version is started."""
        self._require_unused()
        stop_server(self.plan.new_bin, self.data.staged, "immediate", self.plan.patience)
        stop_server(self.plan.old_bin, self.data.aside, "fast", self.plan.patience)
        control = f"{self.data.aside}/global/pg_control"
        if os.path.exists(f"{control}.old"):
            places.rename(f"{control}.old", control)
        for directory in self._tablespace_directories(self.plan.version):
            places.remove(directory)

    def _tablespace_directories(self, version: int) -> list[str]:
        locations = [
            t for link, t in places.links(self.data.aside).items() if "/pg_tblspc/" in link
        ]
        return [d for path in locations for d in glob.glob(f"{glob.escape(path)}/PG_{version}_*")]

    def put_back(self) -> None:
        if self.is_primary:
            self._unlink()
            places.remove(f"{self.data.aside}/reprise-checkpoint-{self.plan.run}")
        super().put_back()

    def discard(self) -> None:
        super().discard()
        for path in self.plan.renamed.values():
            if path == self.plan.config_dir:
                places.remove(path)

    def _match_stanza(self, system: str, *options: str) -> None:
        """Another step or member may be doing the same."""

        def match() -> None:
            databases = backrest.current_databases(backrest.info(command))
            if {str(database["system-id"]) for database in databases} != {system}:
                run(*command, *options, "stanza-upgrade")

        if command := self.plan.backrest:
            insist(match, STANZA_SECONDS)

    def upgrade_stanza(self) -> None:
        self._serve()
        if self.member.execute("SELECT pg_is_in_recovery()") == "f":
            self._match_stanza(self._system(self.data.final))

    def restore_stanza(self) -> None:
        """After a rollback, makes pgBackRest accept the former data's WAL again."""
        try:
            if command := self.plan.backrest:
                backrest.info(command)
        except Refusal as error:
            print(f"The stanza can't be checked from this member: {error}", file=sys.stderr)
        else:
            self._match_stanza(str(self.plan.system), "--no-online")

    def tidy(self) -> None:
        """The first primary may have been lost before it had upgraded the stanza."""
        super().tidy()
        if self._leads():
            self._match_stanza(self._system(self.data.final))

    def _leftovers(self) -> list[str]:
        inside = self._tablespace_directories(self.plan.old_version) if self.is_primary else []
        renamed = [old for old, new in self.plan.renamed.items() if new == self.plan.config_dir]
        return [*super()._leftovers(), *inside, *renamed]
