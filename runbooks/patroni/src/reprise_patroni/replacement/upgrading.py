"""A major upgrade with pg_upgrade --link."""

from __future__ import annotations

import concurrent.futures
import glob
import os
import re
import tempfile

from reprise_patroni.postgres import backrest, carry, places
from reprise_patroni.postgres.server import JOBS, private_options, private_server, stop_server
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.replacement.aftercare import Aftercare
from reprise_patroni.replacement.base import perform
from reprise_patroni.replacement.upgrade_plan import UpgradePlan
from reprise_patroni.system import attempt, read, run, tail, wait_for, write

LIBRARIES = """SELECT DISTINCT probin FROM pg_proc p JOIN pg_language l ON l.oid = prolang
    WHERE lanname = 'c' AND p.oid >= 16384"""


def explain(printed: str, home: str) -> str:
    """pg_upgrade's message, and last the cause, from files that a rollback removes."""
    causes: list[str] = []
    for name in dict.fromkeys(re.findall(r'[^\s"]+\.(?:txt|log)\b', printed)):
        if os.path.isfile(file := os.path.join(home, name)):
            text = read(file)
            errors = re.findall(r".*(?:ERROR|FATAL): .*", text)
            causes += errors[-3:] if name.endswith(".log") else [tail(text)]
    return "\n".join([tail(printed, 12), *causes])


class Upgrade(UpgradePlan, Aftercare):
    @property
    def _unused_mark(self) -> str:
        """pg_upgrade can't continue in a cluster that it has begun to fill."""
        return f"{self.data.staged}/reprise-unused"

    def _initdb(self) -> None:
        places.stage(self.places)
        wal = [f"--waldir={one.staged}" for one in self.places if one.kind == "wal"]
        options = ["-D", self.data.staged, "-U", self.plan["owner"], "--auth=reject"]
        run(f"{self.plan['new_bin']}/initdb", *options, *wal, *self.plan["initdb"])

    def prepare(self) -> str:
        """Creates the new cluster and tries everything on it. Returns notes for the operator."""
        self.discard()
        self._initdb()
        for old, new in self.plan["renamed"].items():
            if new == self.plan["config_dir"]:
                os.makedirs(new, os.stat(old).st_mode & 0o777, exist_ok=True)
                carry.copy_configuration(old, new, self.plan["renamed"])
        with tempfile.TemporaryDirectory() as trial:
            disabled = self._carry_configuration(self.data.present, trial)
        self._try_libraries()
        self._try_backrest()
        if self.is_primary:
            self.archives()
            self._pg_upgrade(self.data.present, "--check")
            write(self._unused_mark, "")
        else:
            places.discard(self.places)
        return " ".join(
            [
                *(f"{old} becomes {new}." for old, new in self.plan["renamed"].items()),
                *(f"The parameter {name} is dropped." for name in disabled),
                *(
                    ["Strict synchronous mode: writes wait for the first replica's clone."]
                    * self.plan["strict"]
                ),
            ]
        )

    def _try_libraries(self) -> None:
        """pg_upgrade --check looks at the primary only, and at no extension's scripts."""
        member, libraries, extensions = self.member, set(), set()
        for name in member.databases().values():
            libraries.update(member.column(LIBRARIES, name))
            extensions.update(member.column("SELECT extname FROM pg_extension", name))
        new_bin = self.plan["new_bin"]
        with private_server(
            new_bin, self.data.staged, self.plan["parameters"], "--archive_mode=off"
        ) as home:
            psql = [
                f"{new_bin}/psql",
                "-XAt",
                "-h",
                home,
                "-p",
                "5432",
                "-U",
                self.plan["owner"],
                "postgres",
                "-c",
            ]
            available = run(*psql, "SELECT name FROM pg_available_extensions").splitlines()
            missing = sorted(extensions.difference(available))
            require(
                not missing, f"install these extensions for the new version: {', '.join(missing)}"
            )
            for library in sorted(libraries):
                run(*psql, "LOAD '{}'".format(library.replace("'", "''")))

    def _try_backrest(self) -> None:
        if not (command := self.plan["backrest"]):
            return
        with tempfile.TemporaryDirectory() as trial:
            options = "--stanza=trial --no-config --no-online --log-level-file=off".split()
            paths = [
                f"--pg1-path={self.data.staged}",
                f"--repo1-path={trial}",
                f"--lock-path={trial}/lock",
            ]
            done = attempt(command[0], *options, *paths, "stanza-create")
        require(
            done.returncode == 0,
            f"this pgBackRest can't archive PostgreSQL {self.plan['version']}: update it\n{tail(done.stderr, 3)}",
        )
        if self.is_primary:
            run(*command, "check")

    def _pg_upgrade(self, old_directory: str, *extra: str) -> None:
        plan, environment = self.plan, self.member.environment()
        kept = ("PATH", "HOME", "PGPASSWORD")
        with private_options(plan["parameters"]) as (home, options):
            done = attempt(
                f"{plan['new_bin']}/pg_upgrade",
                "--link",
                "--jobs",
                JOBS,
                "-U",
                plan["owner"],
                "-b",
                plan["old_bin"],
                "-B",
                plan["new_bin"],
                "-d",
                old_directory,
                "-D",
                self.data.staged,
                "-o",
                " ".join(options),
                "-O",
                " ".join([*options, "--archive_mode=off"]),
                *(["-p", environment["PGPORT"], "-P", "50433"] if extra else []),
                *extra,
                env={name: environment[name] for name in kept if name in environment},
                cwd=home,
            )
            if done.returncode:
                raise Refusal(explain(done.stdout + done.stderr, home))

    def stop(self) -> None:
        """A replica first receives everything: its data is the last copy of the old version."""
        if not self.is_primary:
            self.member.postgresql["data_dir"] = self.data.present
            wait_for(lambda: not self.member.streams(), self.plan["patience"])
        super().stop()

    def convert(self) -> None:
        if os.path.exists(self._unused_mark):
            os.unlink(self._unused_mark)
            places.flush(self.data.staged)
        else:
            self._unlink()
            self._initdb()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            identified = pool.submit(self._identify, self._system(self.data.staged))
            self._pg_upgrade(self.data.aside)
            identified.result()

    def _unlink(self) -> None:
        """Undoes pg_upgrade, which is safe until the new version is started."""
        self._require_unused()
        stop_server(self.plan["new_bin"], self.data.staged, "immediate", self.plan["patience"])
        stop_server(self.plan["old_bin"], self.data.aside, "fast", self.plan["patience"])
        control = f"{self.data.aside}/global/pg_control"
        if os.path.exists(f"{control}.old"):
            places.rename(f"{control}.old", control)
        for directory in self._tablespace_directories(self.plan["version"]):
            places.remove(directory)

    def _tablespace_directories(self, version: int) -> list[str]:
        locations = [
            t for link, t in places.links(self.data.aside).items() if "/pg_tblspc/" in link
        ]
        return [d for path in locations for d in glob.glob(f"{glob.escape(path)}/PG_{version}_*")]

    def put_back(self) -> None:
        if self.is_primary:
            self._unlink()
        super().put_back()

    def discard(self) -> None:
        super().discard()
        for path in self.plan["renamed"].values():
            if path == self.plan["config_dir"]:
                places.remove(path)

    def upgrade_stanza(self) -> None:
        if command := self.plan["backrest"]:
            known = {
                str(db["system-id"]) for db in backrest.current_databases(backrest.info(command))
            }
            if known != {self._system(self.data.final)}:
                run(*command, "stanza-upgrade")

    def leftovers(self) -> str:
        inside = self._tablespace_directories(self.plan["old_version"]) if self.is_primary else []
        renamed = [
            old for old, new in self.plan["renamed"].items() if new == self.plan["config_dir"]
        ]
        return " ".join([super().leftovers(), *inside, *renamed])


def main(argv: list[str]) -> None:
    perform(Upgrade, argv)
