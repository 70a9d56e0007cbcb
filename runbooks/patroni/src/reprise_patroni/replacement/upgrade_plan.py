"""Whether a member can be upgraded, and what its directories and configuration files become."""

from __future__ import annotations

import json
import os
import re

import yaml

from reprise_patroni.documents import Json, lookup
from reprise_patroni.postgres import backrest, carry, places
from reprise_patroni.postgres.server import control_data, major_version
from reprise_patroni.refusal import require
from reprise_patroni.replacement.base import Replacement
from reprise_patroni.system import read

PROGRAMS = "postgres initdb pg_ctl pg_upgrade pg_controldata pg_basebackup psql vacuumdb".split()
# From Patroni's release notes.
FIRST_PATRONI = {16: (3, 0, 3), 17: (4, 0, 0), 18: (4, 0, 7)}
CATALOG_SIZE = """SELECT sum(pg_total_relation_size(oid)) FROM pg_class WHERE relkind = 'r'
    AND relnamespace = 'pg_catalog'::regnamespace AND relname <> 'pg_largeobject'"""


def for_version(path: str, old: int, new: int) -> str:
    """/var/lib/postgresql/15/main and /usr/pgsql-15/bin name a version; /mnt/disk15 does not."""
    prefix = r"(/(?:(?:pg|pgsql|postgres|postgresql|pgdata)[-_]?)?)"
    return re.sub(rf"{prefix}{old}(?=/|$)", rf"\g<1>{new}", path)


def initdb_options(template: Json, control: dict[str, str], version: int) -> list[str]:
    options = [
        f"--encoding={template['encoding_name']}",
        f"--lc-collate={template['datcollate']}",
        f"--lc-ctype={template['datctype']}",
        f"--wal-segsize={int(control['Bytes per WAL segment']) >> 20}",
    ]
    if provider := {"i": "icu", "b": "builtin"}.get(template.get("datlocprovider", "")):
        locale = template.get("datlocale") or template["daticulocale"]
        options += [f"--locale-provider={provider}", f"--{provider}-locale={locale}"]
    if control["Data page checksum version"] != "0":
        options.append("--data-checksums")
    elif version >= 18:
        options.append("--no-data-checksums")
    return options


class UpgradePlan(Replacement):
    def survey(
        self,
        run_id: str,
        version: str,
        bin_dir: str,
        rename_paths: str,
        keep_copies: str,
        stanza: str,
        patience: str,
    ) -> str:
        self._survey(stanza, patience, is_first=False)
        plan, member = self.plan, self.member
        require(plan["leader"], "the cluster has no leader: run patroni/diagnose")
        require(self.is_primary or self._follows(), "it does not stream: run patroni/diagnose")
        plan["version"] = int(version)
        require(plan["version"] > plan["old_version"], f"it runs PostgreSQL {plan['old_version']}")
        self._find_programs(bin_dir)
        self._choose_paths(run_id, rename_paths == "true")
        self._check_patroni()
        template = member.rows(
            "SELECT *, pg_encoding_to_char(encoding) AS encoding_name FROM pg_database"
            " WHERE datname = 'template0'"
        )[0]
        control = control_data(plan["old_bin"], self.data.present)
        plan["owner"] = member.execute("SELECT rolname FROM pg_roles WHERE oid = 10")
        plan["initdb"] = initdb_options(template, control, plan["version"])
        if self.is_primary:
            self.check_logical_replication()
            names = member.databases().values()
            catalogs = sum(int(member.execute(CATALOG_SIZE, name)) for name in names)
            places.check_space(
                {**{p.final: 0 for p in self.places}, self.data.final: 2 * catalogs}, "make room"
            )
        else:
            self._check_space_for_clone(keep_copies)
        return json.dumps(plan)

    def _find_programs(self, given: str) -> None:
        plan, version = self.plan, self.plan["version"]
        usual = [f"/usr/lib/postgresql/{version}/bin", f"/usr/pgsql-{version}/bin"]
        guesses = (
            [given]
            if given
            else [for_version(plan["old_bin"], plan["old_version"], version), *usual]
        )
        found = [
            d for d in guesses if os.path.isfile(f"{d}/postgres") and major_version(d) == version
        ]
        require(
            found,
            f"PostgreSQL {version} is not in {' or '.join(dict.fromkeys(guesses))}:"
            " install it, or give its directory with --input bin_dir=PATH",
        )
        plan["new_bin"] = os.path.abspath(found[0])
        missing = [name for name in PROGRAMS if not os.access(f"{found[0]}/{name}", os.X_OK)]
        require(not missing, f"{found[0]} lacks {', '.join(missing)}")

    def _choose_paths(self, run_id: str, may_rename: bool) -> None:
        """A path stays if something that this run can't edit names it."""
        plan, postgresql = self.plan, self.member.postgresql
        directories = places.present_directories(postgresql["data_dir"])
        data_dir = next(iter(directories))
        config_dir = os.path.normpath(postgresql.get("config_dir") or data_dir)
        config_dir = "" if os.path.samefile(config_dir, data_dir) else config_dir
        may_rename &= not backrest.has_repository_host(plan["backrest"])
        may_rename &= not os.path.islink(os.path.normpath(postgresql["data_dir"]))
        fixed = json.dumps([self.member.dynamic_configuration(), dict(os.environ)])
        for path, kind in {**directories, config_dir: "configuration"}.items():
            final = for_version(path, plan["old_version"], plan["version"])
            is_free = may_rename and kind != "tablespace" and path not in fixed
            if is_free and final != path and places.can_rename(path, final):
                require(
                    places.is_vacant(final),
                    f"{final} exists. If the new package created it, remove it (Debian: pg_dropcluster)",
                )
                plan["renamed"][path] = final
        plan["directories"] = list(directories)
        plan["config_dir"] = plan["renamed"].get(config_dir, config_dir)
        base_name = postgresql.get("config_base_name", "postgresql")
        custom = carry.translate(postgresql.get("custom_conf") or "", plan["renamed"])
        plan["base_conf"] = custom or f"{base_name}.base.conf"
        # pg_upgrade makes a directory for the new version inside each tablespace.
        plan["places"] = [
            places.place(kind, path, plan["renamed"].get(path, path), run_id)
            for path, kind in directories.items()
            if kind != "tablespace" or not self.is_primary
        ]
        places.check_movable(self.places)

    def _check_patroni(self) -> None:
        installed = lookup(self.member.get("/patroni"), "patroni.version")
        needed = max(
            (first for major, first in FIRST_PATRONI.items() if major <= self.plan["version"]),
            default=(),
        )
        require(
            tuple(map(int, re.findall(r"\d+", installed))) >= needed,
            f"Patroni {installed} does not support PostgreSQL {self.plan['version']}:"
            f" install {'.'.join(map(str, needed))} or later",
        )
        require(
            "PATRONI_POSTGRESQL_BIN_DIR" not in os.environ,
            "move PATRONI_POSTGRESQL_BIN_DIR into Patroni's configuration file",
        )
        edited = [yaml.safe_load(self.edited(file)) for file in self._patroni_files()]
        require(
            any(lookup(one, "postgresql.bin_dir") == self.plan["new_bin"] for one in edited),
            "Patroni's configuration file must set postgresql.data_dir or postgresql.bin_dir",
        )

    def check_logical_replication(self) -> None:
        if self.plan["old_version"] >= 17:
            return
        slots = self.member.column(
            "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'"
        )
        require(
            not slots,
            f"pg_upgrade would lose the logical slots {', '.join(slots)}: drain and drop them",
        )
        enabled = self.member.column("SELECT subname FROM pg_subscription WHERE subenabled")
        require(
            not enabled,
            f"pg_upgrade would lose the position of the subscriptions {', '.join(enabled)}:"
            " disable them, and set them up again afterwards",
        )

    def _patroni_files(self) -> list[str]:
        if os.path.isdir(self.config):
            return [
                f"{self.config}/{n}"
                for n in sorted(os.listdir(self.config))
                if n.endswith((".yml", ".yaml"))
            ]
        return [self.config] if self.config else []

    def files(self, program: str) -> str:
        """The configuration files of patroni or pgbackrest that must change."""
        is_patroni = program == "patroni"
        files = (
            self._patroni_files()
            if is_patroni
            else backrest.configuration_files(self.plan["backrest"])
        )
        return "\n".join(os.path.realpath(f) for f in files if self.edited(f, program) != read(f))

    def edited(self, file: str, program: str = "patroni") -> str:
        text = carry.translate(read(file), self.plan["renamed"])
        return carry.with_bin_dir(text, self.plan["new_bin"]) if program == "patroni" else text
