"""What a cluster's catalogs need from an installation, and whether another installation has it."""

from __future__ import annotations

import contextlib
import re
import tempfile
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from reprise_patroni.access.member import Member
from reprise_patroni.postgres.server import private_server
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.system import run

FUNCTIONS = """SELECT DISTINCT probin FROM pg_proc p JOIN pg_language l ON l.oid = prolang
    WHERE lanname = 'c' AND p.oid >= 16384"""
CONFIGURED = """
    WITH settings AS (SELECT name, setting FROM pg_settings UNION
      SELECT split_part(one, '=', 1), split_part(one, '=', 2) FROM pg_db_role_setting, unnest(setconfig) one)
    SELECT CASE WHEN name ~ '^local' AND library !~ '/' THEN '$libdir/plugins/' ELSE '' END || library
    FROM settings, unnest(string_to_array(setting, ',')) entry, btrim(entry, ' "') library
    WHERE name ~ '^((shared|session|local)_preload_libraries|archive_library)$' AND library <> ''
    UNION SELECT plugin FROM pg_replication_slots WHERE plugin IS NOT NULL"""
EXTENSIONS = """SELECT name, installed_version, default_version FROM pg_available_extensions
    WHERE installed_version IS NOT NULL"""
AVAILABLE = "SELECT name, default_version FROM pg_available_extensions"
PATHS = "SELECT name, setting FROM pg_settings WHERE name ~ '^(dynamic_library|extension_control)_path$' AND source <> 'default'"
# The columns for an ICU locale differ between the versions.
COLLATIONS = """
    SELECT collprovider AS provider, pg_collation_actual_version(oid) AS version,
      coalesce(j ->> 'colllocale', j ->> 'colliculocale', collcollate) AS locale
    FROM pg_collation c, to_json(c) j WHERE collprovider IN ('c', 'i')
      AND oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND objid > 0)"""
DEFAULTS = """
    SELECT coalesce(j ->> 'datlocprovider', 'c') AS provider, {} AS version,
      coalesce(j ->> 'datlocale', j ->> 'daticulocale', datcollate) AS locale
    FROM pg_database d, to_json(d) j WHERE datallowconn
    UNION SELECT 'c', NULL, unnest(ARRAY[datcollate, datctype]) FROM pg_database"""
# Before PostgreSQL 15, only a named collation tells the C library's version.
LIBC = """(SELECT pg_collation_actual_version(oid) FROM pg_collation
    WHERE collprovider = 'c' AND collversion IS NOT NULL LIMIT 1)"""
PROVIDERS = {"c": "libc", "i": "icu"}
# Any other error comes from the library itself, as from one that must be preloaded.
UNLOADABLE = re.compile("(could not (access file|load library)|incompatible library).*")

Execute = Callable[[str, str], str]


class Needs(NamedTuple):
    libraries: list[str]
    extensions: list[str]
    # Provider, locale and version. The version is empty if it is unknown.
    collations: list[tuple[str, str, str]]
    paths: dict[str, str]
    # Each extension with each version that a database has. An earlier run's plan has none.
    versions: Sequence[tuple[str, str]] = ()

    @classmethod
    def of(cls, member: Member) -> Needs:
        """Without what this member's own installation lacks too."""
        libraries, extensions = set(member.column(CONFIGURED)), set()
        is_recent = int(member.execute("SHOW server_version_num")) >= 150000
        rows = member.rows(
            DEFAULTS.format("pg_database_collation_actual_version(d.oid)" if is_recent else LIBC)
        )
        for name in member.databases().values():
            libraries.update(member.column(FUNCTIONS, name))
            for row in member.rows(EXTENSIONS, name):
                version = min(row["installed_version"], row["default_version"] or "", key=numbers)
                extensions.add((row["name"], version))
            rows += member.rows(COLLATIONS, name)
        collations = {(r["provider"], r["locale"], r["version"] or "") for r in rows}
        return cls(
            sorted(one for one in libraries if not load_error(member.execute, one)),
            sorted(dict(extensions)),
            sorted(one for one in collations if one[0] in PROVIDERS),
            {row["name"]: row["setting"] for row in member.rows(PATHS)},
            sorted(extensions),
        )

    @classmethod
    def in_full(cls, member: Member) -> Needs:
        """With every extension and every function's library, even one that this member lacks now."""
        needs = cls.of(member)
        libraries, extensions = set(needs.libraries), set()
        for name in member.databases().values():
            libraries.update(member.column(FUNCTIONS, name))
            extensions.update(member.column("SELECT extname FROM pg_extension", name))
        return needs._replace(libraries=sorted(libraries), extensions=sorted(extensions))

    @classmethod
    def named(cls, member: Member) -> Needs:
        """Also with every library that a setting or a slot names."""
        needs = cls.in_full(member)
        return needs._replace(libraries=sorted({*needs.libraries, *member.column(CONFIGURED)}))

    def compare(self, bin_dir: str) -> dict[str, str]:
        """Refuses what is missing there. Returns, by provider, a collation with another version."""
        changes = {}
        with scratch_server(bin_dir, self.paths) as execute:
            self._require_extensions(execute, bin_dir)
            for library in self.libraries:
                if error := load_error(execute, library):
                    raise Refusal(
                        f"the cluster uses the library {library}: install it for {bin_dir}",
                        f"LOAD {quoted(library)}",
                        error,
                    )
            for provider, locale, old in self.collations:
                new = collation_version(execute, provider, locale)
                if old and new and old != new:
                    changes[provider] = (
                        f"the {PROVIDERS[provider]} collation {locale} goes from version {old} to {new}"
                    )
        return changes

    def _require_extensions(self, execute: Execute, bin_dir: str) -> None:
        """A newer package serves an older catalog, but an older one may lack its functions."""
        available = dict(line.partition("|")[::2] for line in execute(AVAILABLE, "").splitlines())
        missing = ", ".join(sorted(set(self.extensions).difference(available)))
        require(not missing, f"install these extensions for {bin_dir}: {missing}")
        for name, version in self.versions:
            if () < numbers(available[name]) < numbers(version):
                raise Refusal(
                    f"the cluster uses {name} {version}: install that or a newer one for {bin_dir}",
                    AVAILABLE,
                    f"{name} {available[name]}",
                )

    def require_same(self, bin_dir: str) -> None:
        """Members share their indexes, so they must sort alike."""
        changes = "; ".join(self.compare(bin_dir).values())
        require(not changes, f"indexes on text could miss rows on this member: {changes}")


def numbers(version: str) -> tuple[int, ...]:
    """The leading ones, without trailing zeros: 3.5, 3.5.0 and 3.5.0rc1 count as the same."""
    found = re.match(r"[0-9]+(\.[0-9]+)*", version)
    return tuple(map(int, re.sub(r"(\.0+)+$", "", found[0]).split("."))) if found else ()


def quoted(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def load_error(execute: Execute, library: str) -> str:
    try:
        execute(f"SET lc_messages = 'C'; LOAD {quoted(library)}", "")
    except Refusal as error:
        if found := UNLOADABLE.search(str(error)):
            return found[0]
    return ""


def collation_version(execute: Execute, provider: str, locale: str) -> str:
    create = f"CREATE COLLATION pg_temp.trial (provider = {PROVIDERS[provider]}, locale = {quoted(locale)})"
    version = "SELECT collversion FROM pg_collation WHERE collnamespace = pg_my_temp_schema()"
    try:
        return execute(f"{create}; {version}", "any_encoding" if provider == "c" else "")
    except Refusal as error:
        raise Refusal(
            f"the cluster uses the locale {locale}: install it", create, str(error)
        ) from None


@contextlib.contextmanager
def scratch_server(bin_dir: str, parameters: dict[str, str]) -> Iterator[Execute]:
    with tempfile.TemporaryDirectory(prefix="reprise-") as data:
        options = "--no-sync --auth=reject --encoding=UTF8 --locale=C --wal-segsize=1 -Upostgres"
        run(f"{bin_dir}/initdb", *options.split(), data)
        light = "--archive_mode=off --fsync=off --shared_buffers=8MB --huge_pages=off"
        with private_server(bin_dir, data, parameters, *light.split()) as home:

            def execute(statement: str, database: str) -> str:
                login = ("-h", home, "-p5432", "-Upostgres", "-d", database or "postgres")
                return run(f"{bin_dir}/psql", "-XAtqw", *login, "-c", statement).strip()

            execute("CREATE DATABASE any_encoding TEMPLATE template0 ENCODING 'SQL_ASCII'", "")
            yield execute
