"""Reads every relation that a recovered database's catalog lists."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from reprise_patroni.refusal import Refusal
from reprise_patroni.system import attempt, tail, write

# A statement for each relation, so that no transaction needs many locks.
SCRIPT = r"""
SET session_replication_role = replica;
SET client_min_messages = error;
SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = current_database() \gexec
SET search_path = pg_catalog;
CREATE SCHEMA IF NOT EXISTS reprise_verification;
SELECT format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA reprise_verification', name)
  FROM pg_available_extensions WHERE name IN ('amcheck', 'pg_prewarm') \gexec
CREATE TEMP VIEW stored AS SELECT oid, oid::regclass AS name, relkind, relam, relispopulated
  FROM pg_class WHERE relpersistence = 'p' AND relkind IN ('r', 'm', 't', 'i', 'S');
CREATE TEMP VIEW tools AS SELECT proname, format('%s.%I', pronamespace::regnamespace, proname) AS tool,
  max(pronargs) AS arguments FROM pg_proc WHERE probin ~ '(amcheck|pg_prewarm)$' GROUP BY 1, 2;

SELECT format('damage: the file of %s is missing', name) FROM stored
  WHERE (pg_stat_file(pg_relation_filepath(oid), true)).size IS NULL LIMIT 5;
SELECT format($$SELECT format('damage: %%s, block %%s: %%s', %2$L, blkno, msg) FROM %1$s(%2$L) LIMIT 1$$, tool, name)
  FROM stored, tools WHERE proname = 'verify_heapam' AND relam = (SELECT oid FROM pg_am WHERE amname = 'heap') \gexec
\o /dev/null
SELECT format(CASE relkind WHEN 'r' THEN 'COPY %s TO STDOUT' ELSE 'TABLE %s' END, name) FROM stored
  WHERE relkind IN ('r', 'S') \gexec
SELECT format('SELECT %s(%L)', tool, name) FROM stored, tools
  WHERE proname = 'pg_prewarm' AND relkind IN ('i', 't') \gexec
-- An expression's functions may fail outside the application's search path.
SELECT format('SELECT %s(%L%s)', tool, name,
    CASE WHEN arguments > 1 AND indexprs IS NULL AND indpred IS NULL THEN ', true' END)
  FROM stored JOIN pg_index ON indexrelid = stored.oid, tools WHERE proname = 'bt_index_check'
    AND indisvalid AND indisready AND relam = (SELECT oid FROM pg_am WHERE amname = 'btree') \gexec
-- COPY reads no view, and planning a query expands the functions of its indexes. This is only a copy.
UPDATE pg_index SET indisvalid = false FROM stored WHERE indrelid = oid AND relkind = 'm';
SELECT format('COPY (TABLE %s) TO STDOUT', name) FROM stored WHERE relkind = 'm' AND relispopulated \gexec
\o

SELECT 'tool: ' || proname FROM tools;
SELECT 'skipped: unlogged tables, which no backup has' FROM pg_class WHERE relpersistence = 'u' LIMIT 1;
SELECT 'skipped: foreign tables' FROM pg_foreign_table LIMIT 1;
SELECT DISTINCT format('skipped: the structure of %s indexes', amname)
  FROM stored JOIN pg_am ON pg_am.oid = relam WHERE relkind = 'i' AND amname <> 'btree';
SELECT format('skipped: the rows of %I, which accepts no login', datname) FROM pg_database
  WHERE (NOT datallowconn OR datconnlimit = -2) AND datname <> 'template0' LIMIT 5;
"""


@dataclass
class Reading:
    """What the databases that were read so far have in common."""

    tools: set[str] = field(default_factory=lambda: {"bt_index_check", "pg_prewarm"})
    skipped: set[str] = field(default_factory=set)

    def add(self, psql: str, login: dict[str, str], scratch: str) -> None:
        write(f"{scratch}/read.sql", SCRIPT)
        options = ("-XAtqwb", "-vON_ERROR_STOP=1", "-vVERBOSITY=verbose", "-fread.sql")
        done = attempt(psql, *options, env={**login, "PGCLIENTENCODING": "SQL_ASCII"}, cwd=scratch)

        def said(label: str) -> list[str]:
            lines = (line.partition(": ") for line in done.stdout.splitlines())
            return [text for kind, _, text in lines if kind == label]

        if done.returncode or said("damage"):
            # psql quotes the statement that has failed, and then the one that has generated it.
            error, statement, *_ = re.split(r"psql:\S+ STATEMENT: +", done.stderr) + [""]
            cause = error.partition("ERROR:")[2].partition("\n")[0].strip() or tail(error, 3)
            what = "; ".join(said("damage")[:5]) or cause
            # The classes of errors for files, and for corruption.
            is_damaged = said("damage") or cause.startswith(("58", "XX"))
            verdict = "is DAMAGED" if is_damaged else "can NOT be verified"
            raise Refusal(
                f"the recovered data {verdict} in {login['PGDATABASE']}: {what}", statement
            )
        self.tools.intersection_update(said("tool"))
        self.skipped.update(said("skipped"))

    def checked(self) -> list[str]:
        return [
            "every relation's file",
            "every row",
            "B-tree indexes, with amcheck" * ("bt_index_check" in self.tools),
        ]

    def unchecked(self, has_checksums: bool) -> list[str]:
        return [
            "changed bytes in a valid page, as there are no checksums" * (not has_checksums),
            "the structure of indexes, as amcheck is not installed"
            * ("bt_index_check" not in self.tools),
            "the pages of indexes, as pg_prewarm is not installed"
            * (not has_checksums and "pg_prewarm" not in self.tools),
            *sorted(self.skipped),
        ]
