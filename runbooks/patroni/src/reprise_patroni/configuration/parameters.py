"""Judges parameters with this member's own PostgreSQL, and compares them with what it runs."""

from __future__ import annotations

import importlib
import os
import re
import shutil
import tempfile
from functools import cached_property

from reprise_patroni.access.member import Member
from reprise_patroni.configuration.change import Values
from reprise_patroni.configuration.secrecy import without_file_contents
from reprise_patroni.configuration.usage import LOGICAL_SLOTS, USES
from reprise_patroni.documents import Json, section
from reprise_patroni.postgres.server import control_data
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.system import attempt, read, write

# The limits of PRIMARY_FIRST, as pg_controldata calls them.
LIMITS = {
    "max_connections": "max_connections setting",
    "max_locks_per_transaction": "max_locks_per_xact setting",
    "max_prepared_transactions": "max_prepared_xacts setting",
    "max_wal_senders": "max_wal_senders setting",
    "max_worker_processes": "max_worker_processes setting",
}
# Patroni sets these itself, or could no longer reach or control the server.
MANAGED = re.compile(
    "listen_addresses|port|cluster_name|hot_standby|data_directory|(config|hba|ident)_file"
    "|primary_(conninfo|slot_name)|(restore|archive_cleanup|recovery_end)_command"
    "|recovery_(target.*|min_apply_delay)|promote_trigger_file"
)
# The values with which the server chooses for itself as it starts.
AUTOMATIC = {
    "wal_buffers": "-1",
    "io_max_concurrency": "-1",
    "commit_timestamp_buffers": "0",
    "subtransaction_buffers": "0",
    "transaction_buffers": "0",
}
SESSION_SOURCES = ("global", "database", "user", "database user", "client", "session")
SETTINGS = """SELECT lower(name) AS name, context, vartype, unit, reset_val, source, pending_restart,
    min_val, max_val, enumvals, setting, current_setting(name) AS shown FROM pg_settings"""
WRITTEN = """SELECT lower(name) AS name, setting FROM pg_file_settings
    WHERE sourcefile = current_setting('config_file') ORDER BY seqno"""
ALTERED = "SELECT lower(name) FROM pg_file_settings WHERE sourcefile ~ '/postgresql.auto.conf$'"
OVERRIDES = """
    SELECT lower(split_part(setting, '=', 1)) AS name, concat_ws(' in ',
      'role ' || quote_ident(rolname), 'database ' || quote_ident(datname)) AS scope
    FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole
      LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting ORDER BY 1, 2"""


def literal(text: str) -> str:
    """For a configuration file; in SQL it needs an E before it."""
    return "'" + text.replace("\\", "\\\\").replace("'", "''") + "'"


def with_values(text: str, directory: str, values: Values) -> str:
    """Patroni's postgresql.conf with these values, for use in another directory."""
    lines = []
    for line in text.splitlines():
        if include := re.fullmatch(r"include '(?!/)(.*)'", line):
            lines.append(f"include {literal(directory + '/')[:-1]}{include[1]}'")
        elif line.partition("=")[0].strip().lower() not in values:
            lines.append(line)
    lines += [f"{name} = {literal(value)}" for name, value in values.items() if value is not None]
    return "\n".join(lines) + "\n"


def complaint(log: str) -> str:
    log = without_file_contents(log)
    found = re.findall(r"(?:LOG|WARNING|FATAL|ERROR|DETAIL|HINT|postgres): +(.*)", log)
    causes = [line for line in found if not re.search("contains errors|skipping missing", line)]
    return "; ".join(causes)[:500] or log[-300:]


def are_equal(row: Json, value: str, other: str) -> bool:
    compare = importlib.import_module("patroni.utils").compare_values
    return bool(compare(row["vartype"], row["unit"], value, other))


class Parameters:
    """A snapshot of the running server's parameters."""

    def __init__(self, member: Member, postgres: str) -> None:
        self.member, self.postgres = member, postgres
        self.settings = {row["name"]: row for row in member.rows(SETTINGS)}
        self.data = str(self.settings["data_directory"]["setting"])
        self.file = str(self.settings["config_file"]["setting"])

    def validate(self, values: Values) -> None:
        for name, value in values.items():
            self._validate_name(name)
            self._refuse_overrides(name)
            if value is not None:
                self._validate_value(name, value, values)
        with tempfile.TemporaryDirectory(prefix="reprise-") as home:
            # From version 15, this parameter is known only after the libraries have been loaded, and
            # the parameters have been checked against each other. That needs a directory to lock.
            os.mkdir(f"{home}/global")
            for name in ("PG_VERSION", "global/pg_control"):
                shutil.copyfile(f"{self.data}/{name}", f"{home}/{name}")
            self._compute("server_version", values)
            files = self._tls_files(values)
            self._compute("data_checksums", values, f"--data-directory={home}", *files)

    def require_room(self, values: Values) -> None:
        for name in sorted(values.keys() & USES.keys()):
            limit, present = int(self._compute(name, values)), int(self.settings[name]["setting"])
            is_lower = 0 <= limit and (limit < present or present < 0)
            if is_lower and (used := int(self.member.execute(USES[name]))) > limit:
                raise Refusal(
                    f"{name} would be {limit}, but {used} are in use", USES[name], str(used)
                )
        if "wal_level" in values and self._compute("wal_level", values) != "logical":
            if slots := ", ".join(self.member.column(LOGICAL_SLOTS)):
                raise Refusal(
                    "PostgreSQL would not start with its logical slots", LOGICAL_SLOTS, slots
                )

    def ends_tls(self, values: Values) -> bool:
        return "ssl" in values and self._compute("ssl", values) == "off"

    def _tls_files(self, values: Values) -> list[str]:
        """The trial also loads these, whose names may be relative to the real data directory."""
        kinds = ("cert", "key", "ca", "crl", "dh_params")
        names = {kind: self._compute(f"ssl_{kind}_file", values) for kind in kinds}
        return [f"--ssl_{k}_file={os.path.join(self.data, n)}" for k, n in names.items() if n]

    def _validate_name(self, name: str) -> None:
        require(not MANAGED.fullmatch(name), f"{name} is not for this runbook: Patroni manages it")
        if name not in self.settings and "." not in name:
            near = importlib.import_module("difflib").get_close_matches(name, self.settings, 1, 0.8)
            hint = f"; did you mean {near[0]}?" if near else ""
            raise Refusal(f"PostgreSQL has no parameter {name}{hint}")
        require(self.settings.get(name, {}).get("context") != "internal", f"{name} is read-only")

    def _refuse_overrides(self, name: str) -> None:
        local = {key.lower() for key in section(self.member.postgresql.get("parameters"))}
        require(
            name not in local or name in self._controlled,
            f"this member's own Patroni configuration overrides {name}: remove it there, and reload",
        )
        require(
            name not in self._altered,
            f"ALTER SYSTEM overrides {name} on this member: run ALTER SYSTEM RESET {name}",
        )

    def _validate_value(self, name: str, value: str, values: Values) -> None:
        if name in self._controlled:
            default, is_valid, *_ = self._controlled[name]
            require(is_valid(value), f"Patroni would ignore {name}={value}, and use {default}")
        if name.endswith("_preload_libraries") and "dynamic_library_path" not in values:
            for library in filter(None, (part.strip(' "') for part in value.split(","))):
                is_plugin = name.startswith("local") and "/" not in library
                load = "LOAD E" + literal("$libdir/plugins/" * is_plugin + library)
                done = attempt(
                    "psql", "-XAtqwc", load, "-vVERBOSITY=verbose", env=self.member.login()
                )
                require("58P01" not in done.stderr, f"the library {library} is not installed")
        if "." in name and (row := self.settings.get(name)):
            require(self._fits(row, value), f"invalid value for parameter {name}: {value}")

    def _fits(self, row: Json, value: str) -> bool:
        """`postgres -C` has not loaded the library that defines this parameter."""
        utils, kind = importlib.import_module("patroni.utils"), row["vartype"]
        if kind in ("integer", "real"):
            parse = utils.parse_int if kind == "integer" else utils.parse_real
            number = parse(value, row["unit"])
            return number is not None and float(row["min_val"]) <= number <= float(row["max_val"])
        is_listed = value.lower() in [one.lower() for one in row["enumvals"] or []]
        return kind == "string" or is_listed or utils.parse_bool(value) is not None

    @cached_property
    def _controlled(self) -> Json:
        """For each parameter that Patroni controls: its default, its validator, its first version."""
        handler = importlib.import_module("patroni.postgresql.config").ConfigHandler
        return dict(handler.CMDLINE_OPTIONS)

    @cached_property
    def _altered(self) -> list[str]:
        return self.member.column(ALTERED)

    @cached_property
    def _written(self) -> dict[str, str]:
        """The values in Patroni's own postgresql.conf, without the files that it includes."""
        return {row["name"]: row["setting"] for row in self.member.rows(WRITTEN)}

    def _compute(self, name: str, values: Values, *options: str) -> str:
        """The value that a server would start with, in the form of pg_settings.reset_val."""
        resets = [key for key in values if values[key] is None and key in self._controlled]
        complete = {**values, **{key: str(self._controlled[key][0]) for key in resets}}
        text = with_values(read(self.file), os.path.dirname(self.file), complete)
        with tempfile.TemporaryDirectory(prefix="reprise-") as home:
            write(f"{home}/conf", text)
            command = (self.postgres, "-C", name, "-D", self.data, f"--config-file={home}/conf")
            done = attempt(*command, *options)
        require(done.returncode == 0, f"PostgreSQL would not start: {complaint(done.stderr)}")
        return done.stdout.removesuffix("\n")

    def stale(self, values: Values) -> list[str]:
        """Those that the server does not run with."""
        return [name for name in values if not self._is_effective(name, values)]

    def _is_effective(self, name: str, values: Values) -> bool:
        row, value = self.settings.get(name), values[name]
        if "." in name:
            if value is None:
                return name not in self._written and not (row and row["pending_restart"])
            if row:
                return row["source"] in SESSION_SOURCES or are_equal(row, row["reset_val"], value)
            # No library defines it, so pg_settings does not list it.
            present = self.member.column(f"SELECT current_setting(E{literal(name)}, true)")
            return present == [value] or name in self.overrides()
        row, wanted = self.settings[name], self._compute(name, values)
        if row["source"] in SESSION_SOURCES:
            # This session can't see the server's value. The files say what it has reloaded.
            return wanted == self._compute(name, {})
        is_chosen = row["source"] in ("default", "override", "environment variable")
        return wanted == row["reset_val"] or (
            is_chosen
            and (value is None and name not in self._controlled or wanted == AUTOMATIC.get(name))
        )

    def needing_restart(self, values: Values) -> list[str]:
        return [name for name in self._fixed(values) if not self._is_effective(name, values)]

    def _fixed(self, values: Values) -> list[str]:
        return [n for n in values if self.settings.get(n, {}).get("context") == "postmaster"]

    def unwritten(self, values: Values) -> list[str]:
        """Those that the next start would not take, because the files have another value."""
        return [name for name in self._fixed(values) if not self._is_written(name, values)]

    def _is_written(self, name: str, values: Values) -> bool:
        if "." in name:
            # `postgres -C` knows no default for an extension's parameter.
            return self._written.get(name) == values[name]
        value = values[name]
        if value and name in self._controlled and not self._controlled[name][1](value):
            # Patroni replaces a value that it finds invalid with its default.
            values = {**values, name: None}
        return self._compute(name, values) == self._compute(name, {})

    def lowered(self, values: Values) -> list[str]:
        """The limits that would fall below the primary's, as far as this member has replayed."""
        control = control_data(os.path.dirname(self.postgres), self.data)
        limits = [name for name in values if LIMITS.get(name) in control]
        return [n for n in limits if int(self._compute(n, values)) < int(control[LIMITS[n]])]

    def overrides(self) -> dict[str, list[str]]:
        """For each parameter, the roles and databases that have a value of their own."""
        found: dict[str, list[str]] = {}
        for row in self.member.rows(OVERRIDES):
            found.setdefault(row["name"], []).append(row["scope"] or "every role")
        return found
