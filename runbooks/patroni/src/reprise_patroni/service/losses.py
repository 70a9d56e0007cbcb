"""What a change of leader would lose. Each loss has the name by which may_stop accepts it."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from reprise_patroni.access.member import Member
from reprise_patroni.access.network import split_address
from reprise_patroni.access.pgbouncer import Pooler
from reprise_patroni.documents import Json
from reprise_patroni.membership.voters import aliases
from reprise_patroni.refusal import Refusal
from reprise_patroni.service import consumers

Loss = tuple[str, str]
UNARCHIVED = """SELECT count(*) FROM pg_ls_archive_statusdir(), pg_stat_archiver
    WHERE name ~ 'ready$' AND last_failed_time > coalesce(last_archived_time, '-infinity')"""


def of_slots(replica: Member, owed: list[str], permanent: Json) -> Iterator[Loss]:
    """A former leader may still have a slot that nobody advances."""
    present = consumers.slots(replica) if owed else {}
    for name in owed:
        if name not in permanent and not present.get(name):
            keep = "to keep it, add it to `slots` with patronictl edit-config"
            yield name, f"the logical slot {name} would be lost: {keep}"
        elif name not in present:
            yield name, f"Patroni has not yet copied the logical slot {name} to this replica"


def of_wal(leader: Member) -> Iterator[Loss]:
    if (count := leader.execute(UNARCHIVED)) != "0":
        yield (
            "archiving",
            f"archiving fails, so the archive would never get the leader's last WAL ({count} files wait)",
        )


def of_route(member: Member, pooler: Pooler, leader: Json, max_pause: float) -> Iterator[Loss]:
    """A name that follows the leader, which PgBouncer would not look up again in time."""
    with contextlib.suppress(Refusal):
        settings = {row["key"]: row["value"] for row in pooler.command(member, "SHOW CONFIG")}
        if (ttl := float(settings.get("dns_max_ttl", 0))) < max_pause:
            return
        routes = pooler.routes(pooler.command(member, "SHOW DATABASES"))
        names = {one.host for one in routes if one.port == str(leader.get("port"))}
        for row in pooler.command(member, "SHOW DNS_HOSTS"):
            name, cached = (
                row["hostname"],
                [split_address(at, 0)[0] for at in row["addrs"].split(",")],
            )
            is_fixed = leader["host"] == name or name.partition(".")[0] == leader["name"]
            if name in names and not is_fixed and aliases(leader["host"]) & {*cached}:
                text = f"PgBouncer at {pooler} keeps the address of {name} for {ttl:.0f} s"
                yield str(pooler), f"{text}: lower its dns_max_ttl, or raise max_pause"
