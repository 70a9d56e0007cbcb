"""Each probe does what a client would do, and raises a Refusal unless that works."""

from __future__ import annotations

import contextlib
import re
import uuid
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from urllib.parse import quote, unquote

from reprise_patroni.access.member import Member
from reprise_patroni.access.pgbouncer import Pooler
from reprise_patroni.access.psql import Unanswered, ask
from reprise_patroni.refusal import Hopeless, Refusal, require
from reprise_patroni.service.notes import labels
from reprise_patroni.system import insist, wait_for

RETRY_SECONDS = 0.5
COMMIT_SECONDS = 10
ARCHIVE_SECONDS = 20
MOST_DATABASES = 5
# A commit waits for a standby only if it has written WAL. This leaves nothing, and fires no trigger.
WRITE = "SELECT lo_unlink(lo_create(0)), current_setting('transaction_read_only') AS read_only"
ARCHIVER = """SELECT archived_count, failed_count,
    (SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready$') AS waiting FROM pg_stat_archiver"""
RECOVERS = "SELECT pg_is_in_recovery() AS recovers"
POOLED = re.compile(r"(?:queries|writes) to (\S+)")

Probe = tuple[str, Callable[[], None]]


def works(probe: Callable[[], None]) -> bool:
    """A single failure, such as a refused login at a peak, must not excuse a later outage."""
    with contextlib.suppress(Refusal):
        insist(probe, RETRY_SECONDS)
        return True
    return False


def noted(candidates: Iterable[Probe]) -> list[str]:
    return [label if works(probe) else f"not: {label}" for label, probe in candidates]


def demand(candidates: Iterable[Probe], wanted: set[str]) -> None:
    for label, probe in candidates:
        try:
            if label in wanted:
                probe()
        except Refusal as error:
            kind = Hopeless if isinstance(error, Hopeless) else Refusal
            reason = f"{label} worked before this run, but now: {error}"
            raise kind(reason, error.asked, error.answer) from None


def through(member: Member, pooler: Pooler, place: str, worked: str) -> Iterator[Probe]:
    """Afterwards the databases come from `worked`, since the pooler may no longer list them."""
    earlier = {match[1] for label in labels(worked) if (match := POOLED.match(label))}
    names = sorted(map(unquote, earlier)) if worked else databases_of(member, pooler)
    for kind in ["queries"] if pooler.is_beside_member(member) else ["queries", "writes"]:
        for name in names:
            probe = partial(query_through, member, pooler, name, kind == "writes")
            yield f"{kind} to {quote(name)}{place} through {pooler}", probe


def commit(member: Member) -> None:
    name = f"reprise-{uuid.uuid4().hex}"
    try:
        rows = ask({**member.login(), "PGAPPNAME": name}, WRITE, COMMIT_SECONDS)
    except Unanswered:
        member.execute(
            f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '{name}'"
        )
        raise
    if rows[0]["read_only"] == "on":
        raise Refusal("the server is read-only", "SHOW transaction_read_only", "on")


def archive(member: Member) -> None:
    """A segment is archived whose command starts from now on. A backlog gets no further one."""
    require(member.execute("SHOW archive_mode") != "off", "archive_mode is off")
    states = member.rows(ARCHIVER)

    def growth(counter: str) -> int:
        return int(states[-1][counter] - first[counter])

    def is_decided() -> bool:
        states.extend(member.rows(ARCHIVER))
        # PostgreSQL tries three times, and then waits for a minute.
        return bool(
            growth("archived_count") or not states[-1]["waiting"] or growth("failed_count") > 2
        )

    # The one that is underway may still have the former command.
    for _ in range(2 if states[0]["waiting"] else 1):
        first = member.rows(ARCHIVER)[0]
        if not first["waiting"]:
            member.execute("SELECT txid_current()")
            member.execute("SELECT pg_switch_wal()")
        wait_for(is_decided, ARCHIVE_SECONDS)
        if states[-1]["waiting"] and not growth("archived_count"):
            answer = ", ".join(f"{name} = {value}" for name, value in states[-1].items())
            raise Refusal("no WAL segment gets archived: see PostgreSQL's log", ARCHIVER, answer)


def stream(member: Member) -> None:
    if not member.streams():
        raise Refusal("it does not stream", "SELECT status FROM pg_stat_wal_receiver")


def databases_of(member: Member, pooler: Pooler) -> list[str]:
    listed = []
    with contextlib.suppress(Refusal):
        listed = [row["name"] for row in pooler.command(member, "SHOW DATABASES")]
    names = dict.fromkeys([member.login()["PGDATABASE"], *listed])
    return [one for one in names if one != "pgbouncer"][:MOST_DATABASES]


def query_through(member: Member, pooler: Pooler, database: str, needs_primary: bool) -> None:
    address = {"PGHOST": pooler.host, "PGPORT": str(pooler.port), "PGDATABASE": database}
    recovers = ask({**member.login(), **address}, RECOVERS)[0]["recovers"]
    if needs_primary and recovers != "f":
        raise Refusal("it leads to a replica", RECOVERS, recovers)
