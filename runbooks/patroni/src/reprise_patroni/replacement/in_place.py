"""Upgrades a replica from its own files and the primary's handover, or else clones it."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import tarfile
import time

from reprise_patroni.access.member import KEEPALIVES, Remote
from reprise_patroni.postgres import handover, places, swap
from reprise_patroni.postgres.server import control_data, has_server
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.replacement.rejoining import Rejoining, Source
from reprise_patroni.system import run, tail, wait_for

CHUNK = 16 << 20
# Around one value in COPY's binary format.
HEAD, FOOT = 25, 2
STALLED_SECONDS = 5


def handover_file(run_id: str) -> str:
    """In the primary's data directory, where its replicas can read it."""
    return f"{places.INSIDE}.handover-{run_id}"


def download(name: str, login: dict[str, str], file: str) -> None:
    literal = name.replace("'", "''")
    with open(file, "wb") as output:
        while output.tell() % CHUNK == 0:
            value = f"pg_read_binary_file('{literal}', {output.tell()}, {CHUNK})"
            command = ["psql", "-Xqw", KEEPALIVES, f"-cCOPY (SELECT {value}) TO STDOUT BINARY"]
            done = subprocess.run(command, env=login, stdin=subprocess.DEVNULL, capture_output=True)
            require(done.returncode == 0, tail(done.stderr.decode(errors="replace")))
            if not output.write(done.stdout[HEAD:-FOOT]):
                break


class InPlace(Rejoining):
    def _link_directories(self, former: str, field: str) -> None:
        """Gives the `staged` or `spare` data directory the links that `former` has."""
        home = getattr(self.data, field)
        targets = {
            path: getattr(one, field) for one in self.places for path in (one.present, one.aside)
        }
        os.makedirs(f"{home}/pg_tblspc", exist_ok=True)
        for link, target in places.links(former).items():
            require(target in targets, f"{target} is new since the checks")
            os.makedirs(targets[target], exist_ok=True)
            places.remove(home + link.removeprefix(former))
            os.symlink(targets[target], home + link.removeprefix(former))

    def _use_modes_of(self, directory: str) -> None:
        os.umask(0o027 if os.stat(directory).st_mode & 0o040 else 0o077)

    def copy_ahead(self) -> None:
        """Links would spoil the former data. So a replica that keeps it copies its files while it
        runs, and after its stop only those that have changed."""
        if self.plan.cloned or not self.plan.keeps_copies:
            return
        self._use_modes_of(self.data.present)
        self._link_directories(self.data.present, "spare")
        for path, entry in handover.relation_files(self.data.present, self.plan.old_version):
            with contextlib.suppress(FileNotFoundError):
                handover.refresh(entry.path, f"{self.data.spare}/{path}")

    def _shut_down(self) -> None:
        if not self.is_primary and has_server(self.data.present):
            with contextlib.suppress(Refusal):
                self._await_replay()
        super()._shut_down()

    def _await_replay(self) -> None:
        query = "SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn()"
        seen: dict[str, float] = {}

        def has_ended() -> bool:
            left = self.member.execute(query) or "0"
            waited = time.monotonic() - seen.setdefault(left, time.monotonic())
            return float(left) <= 0 or waited > STALLED_SECONDS

        if not self.plan.cloned:
            wait_for(has_ended, self.plan.patience)

    def _copy(self, source: Source) -> None:
        try:
            require(not self.plan.cloned, self.plan.cloned)
            self._convert_replica(Remote(self.member, source.address).environment())
        except (Refusal, OSError, tarfile.TarError) as error:
            print(
                f"Cloning, since it can't be upgraded in place: {error}",
                file=sys.stderr,
                flush=True,
            )
            super()._copy(source)
        else:
            print("Upgraded in place.", flush=True)

    def _convert_replica(self, login: dict[str, str]) -> None:
        plan, data = self.plan, self.data
        control = control_data(plan.old_bin, data.aside)
        self._use_modes_of(data.aside)
        swap.stage(self.places)
        self._link_directories(data.aside, "staged")
        self._link_directories(data.aside, "spare")
        download(handover_file(plan.run), login, f"{data.spare}/handover")
        manifest = handover.unpack(f"{data.spare}/handover", data.staged)
        require(
            control["Database cluster state"] == "shut down in recovery"
            and control["Latest checkpoint location"] == manifest["checkpoint"],
            "it has not replayed the old primary's last checkpoint",
        )
        waldir = run("psql", "-XAtwc", "SELECT name FROM pg_ls_waldir()", env=login)
        require(manifest["segment"] in waldir.split(), "the primary has removed the WAL since")
        handover.adopt(manifest["relations"], data.aside, plan.old_version, data.staged, self._take)
        run(f"{plan.new_bin}/initdb", "--sync-only", "-D", data.staged)

    def _take(self, path: str, file: str) -> None:
        if not self.plan.keeps_copies:
            return os.link(f"{self.data.aside}/{path}", file)
        handover.refresh(f"{self.data.aside}/{path}", f"{self.data.spare}/{path}")
        os.rename(f"{self.data.spare}/{path}", file)

    def clone(self, origin: str) -> None:
        super().clone(origin)
        # From now on, the server writes to the files that it shares with the former data.
        self._give_up_former_data()

    def tidy(self) -> None:
        super().tidy()
        if swap.is_replaced(self.places):
            places.remove(f"{self.data.final}/{handover_file(self.plan.run)}")
            swap.discard(self.places)
