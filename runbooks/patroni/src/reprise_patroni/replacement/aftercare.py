"""Indexes, extensions and statistics after a major upgrade."""

from __future__ import annotations

import re

from reprise_patroni.postgres.server import JOBS
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.replacement import indexes
from reprise_patroni.replacement.outage import Outage
from reprise_patroni.system import run

MOST_NAMED = 10
OUTDATED = """SELECT quote_ident(name) AS name, EXISTS (SELECT FROM pg_extension_update_paths(name)
        WHERE source = installed_version AND target = default_version AND path IS NOT NULL) AS can
    FROM pg_available_extensions WHERE installed_version <> default_version"""


# vacuumdb skips these, and so does autovacuum.
WITHOUT_STORAGE = """SELECT format('%s.%I', relnamespace::regnamespace, relname) AS name, relkind, reltuples
    FROM pg_class WHERE relkind = 'f' OR relkind = 'p' AND NOT relispartition AND relpersistence <> 't'"""


class Aftercare(Outage):
    def databases(self) -> str:
        """A name may be in any encoding, so a database is found by its OID."""
        items = (f"{oid} {name}" for oid, name in self.member.databases().items())
        return "\n".join(item.encode(errors="replace").decode() for item in items)

    def _database(self, item: str) -> str | None:
        return self.member.databases().get(item.split()[0])

    def reindex(self, item: str) -> None:
        if name := self._database(item):
            indexes.rebuild(self.member, self.plan, name)

    def update_extensions(self, item: str) -> str:
        stuck = []
        if name := self._database(item):
            for extension in self.member.rows(OUTDATED, name):
                if extension["can"]:
                    self.member.execute(f"ALTER EXTENSION {extension['name']} UPDATE", name)
                else:
                    stuck.append(f"⚠ {extension['name']} has no update script: create it again\n")
        return "".join(stuck)

    def _vacuumdb(self, database: str, *options: str, session: str = "") -> None:
        # vacuumdb takes a name with "=" for a connection string, even from PGDATABASE.
        escaped = re.sub(r"['\\]", r"\\\g<0>", database)
        options += (f"--dbname=dbname='{escaped}'",)
        environment = self.member.environment()
        environment["PGOPTIONS"] += session + " -c transaction_timeout=0" * (
            self.plan.version >= 17
        )
        run(
            f"{self.plan.new_bin}/vacuumdb",
            "--analyze-only",
            "--no-password",
            "--jobs",
            JOBS,
            *options,
            env=environment,
        )

    def estimate(self) -> None:
        """Rough statistics, quickly. Since version 18, pg_upgrade keeps most statistics."""
        self._serve()
        if self.member.execute("SELECT pg_is_in_recovery()") == "t":
            return
        missing = ["--missing-stats-only"] if self.plan.version >= 18 else []
        for name in self.member.databases().values():
            self._vacuumdb(
                name, *missing, session=" -c default_statistics_target=1 -c vacuum_cost_delay=0"
            )

    def analyze(self, item: str) -> str:
        """A foreign table's server may be down, which is no reason to stop."""
        skipped = []
        if name := self._database(item):
            self._vacuumdb(name)
            tables = self.member.rows(WITHOUT_STORAGE, name)
            for table in tables:
                limit = self.plan.patience * (table["relkind"] == "f")
                try:
                    self.member.execute(
                        f"SET statement_timeout = '{limit}s'; ANALYZE {table['name']}", name
                    )
                except Refusal as error:
                    if all(one["relkind"] != "f" for one in tables):
                        raise
                    skipped.append(f"⚠ {table['name']} has no statistics: {error}\n")
        return "".join(skipped)

    def redo(self) -> str:
        """After a failover: the former leader's work may be unfinished, or not replicated."""
        warnings, failures = [], []
        for item in self.member.databases():
            for work in (self.reindex, self.update_extensions, self.analyze):
                try:
                    warnings.append(work(item) or "")
                except Refusal as error:
                    failures.append(str(error))
        require(not failures, "; ".join(failures))
        return "".join(warnings)

    def unanalyzed(self) -> str:
        """What `analyze` had to skip."""
        tables = [
            f"{table['name']} in {database}"
            for database in self.member.databases().values()
            for table in self.member.rows(WITHOUT_STORAGE, database)
            if table["reltuples"] < 0
        ]
        more = [f"and {len(tables) - MOST_NAMED} more"] * (len(tables) > MOST_NAMED)
        text = "\n  ".join(
            ["These tables have NO statistics. Run ANALYZE on them:", *tables[:MOST_NAMED], *more]
        )
        return text.encode(errors="replace").decode() if tables else ""
