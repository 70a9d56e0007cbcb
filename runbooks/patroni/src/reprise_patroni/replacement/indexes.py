"""The indexes that an upgrade leaves wrong, because text sorts or folds differently afterwards."""

from __future__ import annotations

from reprise_patroni.access.member import Member
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.replacement.plan import Plan

# From this version, text search and pg_trgm fold case with the database's provider instead of libc.
FOLDS_BY_PROVIDER = 18
STALE = """
    WITH RECURSIVE nesting(oid) AS (
      SELECT oid FROM pg_type WHERE typname = 'jsonb' OR oid >= 16384 AND typtype IN ('c', 'r', 'm')
      UNION SELECT t.oid FROM pg_type t JOIN nesting ON nesting.oid = greatest(typelem, typbasetype)),
    own AS (SELECT coalesce(to_json(d) ->> 'datlocprovider', 'c') AS provider, datcollate
      FROM pg_database d WHERE datname = current_database()),
    used AS (SELECT oid, CASE collprovider WHEN 'd' THEN provider ELSE collprovider::text END AS provider,
      CASE collprovider WHEN 'd' THEN datcollate ELSE collcollate END AS locale FROM pg_collation, own),
    changed AS (SELECT oid FROM used WHERE strpos('{providers}', provider) > 0
      AND (provider <> 'c' OR locale NOT IN ('C', 'POSIX')))
    SELECT format('%s.%I', relnamespace::regnamespace, relname) AS name
    FROM pg_index JOIN pg_class c ON c.oid = indexrelid, own
    WHERE relkind = 'i' AND relpersistence <> 't' AND indisvalid AND c.oid >= 16384 AND (
      EXISTS (SELECT FROM changed WHERE oid = ANY (indcollation)
        OR concat(indexprs, indpred) ~ (':inputcollid ' || oid || ' '))
      -- These sort the text inside them, although the key itself has no collation.
      OR '{providers}' <> '' AND EXISTS (SELECT FROM pg_opclass o WHERE o.oid = ANY (indclass) AND opcname = 'jsonb_ops')
      OR '{providers}' <> '' AND EXISTS (SELECT FROM pg_attribute WHERE atttypid IN (TABLE nesting)
        AND (attrelid = c.oid OR attrelid = indrelid AND attnum = ANY (indkey)))
      OR {folds} AND provider <> 'c' AND (pg_get_indexdef(c.oid) ~ 'to_tsvector' OR EXISTS (
        SELECT FROM pg_opclass o WHERE o.oid = ANY (indclass) AND opcname ~ 'tsvector|trgm')))
    ORDER BY 1"""
COLLATIONS = """SELECT format('ALTER COLLATION %s.%I REFRESH VERSION', collnamespace::regnamespace, collname)
    FROM pg_collation WHERE oid >= 16384 AND strpos('{}', collprovider::text) > 0
      AND collversion <> pg_collation_actual_version(oid)"""
DATABASE = """SELECT format('ALTER DATABASE %I REFRESH COLLATION VERSION', datname) FROM pg_database
    WHERE datname = current_database() AND strpos('{}', datlocprovider::text) > 0
      AND datcollversion <> pg_database_collation_actual_version(oid)"""


def stale_indexes(member: Member, plan: Plan, database: str) -> list[str]:
    folds = plan.old_version < FOLDS_BY_PROVIDER <= plan.version
    query = STALE.format(providers="".join(plan.recollated), folds=folds)
    return member.column(query, database) if folds or plan.recollated else []


def rebuild(member: Member, plan: Plan, database: str) -> None:
    """Not concurrently: queries should wait rather than use the index, and a kill leaves nothing."""
    failures = []
    for index in stale_indexes(member, plan, database):
        try:
            member.execute(f"REINDEX INDEX {index}", database)
            print(f"Rebuilt {index}.".encode(errors="replace").decode(), flush=True)
        except Refusal as error:
            # The details quote rows.
            failures.append(f"{index}: {str(error).partition('DETAIL')[0].strip()}")
    require(not failures, "these indexes may still MISS ROWS: " + "; ".join(failures))
    for query in [COLLATIONS] + [DATABASE] * (plan.version >= 15):
        for statement in member.column(query.format("".join(plan.recollated)), database):
            member.execute(statement, database)
