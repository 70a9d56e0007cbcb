"""WAL consumers other than members must keep their connections."""

from __future__ import annotations

import re
from collections import Counter

from reprise_patroni.access.member import Member
from reprise_patroni.documents import section
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.topology import Topology
from reprise_patroni.service.notes import MEMBER, SEPARATOR, labels, plain, removed

CONSUMER = "replication to the consumer "
UNCOUNTED = re.compile(r"silent sender (\d+) on (\S+)")
# Backups and the first copy of a subscribed table end by themselves.
# The order keeps many connections of one name from crowding out another name.
CONSUMERS = r"""SELECT application_name FROM pg_stat_replication WHERE state = 'streaming'
    AND application_name !~ '^pg_basebackup$|_sync_\d' AND NOT EXISTS (
      SELECT FROM pg_replication_slots WHERE active_pid = pid AND temporary)
    AND pid <> ALL (ARRAY{pids}::int[])
    ORDER BY row_number() OVER (PARTITION BY application_name), 1 LIMIT 50"""
# The sender of a lost member outlives its key in the DCS. A live standby would acknowledge its WAL.
SILENT = """SELECT pid FROM pg_stat_replication
    WHERE write_lsn < sent_lsn AND reply_time < now() - interval '15 seconds' AND pid NOT IN (
      SELECT active_pid FROM pg_replication_slots WHERE active AND slot_type = 'logical') LIMIT 50"""
SENDERS = "SELECT application_name FROM pg_stat_replication WHERE pid = ANY (ARRAY{pids}::int[])"


def silent_senders(member: Member) -> list[int]:
    return [int(pid) for pid in member.column(SILENT)]


def streaming(member: Member, silent: list[int]) -> list[str]:
    return member.column(CONSUMERS.format(pids=silent))


def noted(member: Member, name: str, cluster: Topology) -> list[str]:
    """One for each connection: many keep their program's default name."""
    members, silent = {one.name for one in cluster.members}, silent_senders(member)
    live = streaming(member, silent)
    found = [CONSUMER + plain(one) for one in live if one not in members]
    return found + [f"silent sender {pid} on {plain(name)}" for pid in silent]


def uncounted(member: Member, name: str, worked: str) -> list[str]:
    """The names of its senders that were silent at the start. None stands in for a lost consumer."""
    lists = [labels(line) for line in worked.splitlines()]
    own = [one for one in lists if MEMBER + plain(name) in one]
    # Each replica has looked at a leader outside the run at a different moment.
    views = own or [one for one in lists if "commits" in one] or [set()]
    matches = map(UNCOUNTED.fullmatch, set.intersection(*views))
    pids = [int(match[1]) for match in matches if match and match[2] == plain(name)]
    return member.column(SENDERS.format(pids=pids)) if pids else []


def connections(worked: str, label: str) -> int:
    """A member lists its own consumers. Those of a leader outside the run are listed by all."""
    lists = [line.partition("\t")[2].split(SEPARATOR) for line in worked.splitlines()]
    own = sum(one.count(label) for one in lists if one[0].startswith(MEMBER))
    remote = [one.count(label) for one in lists if not one[0].startswith(MEMBER)]
    return own + max(remote, default=0)


def demand(cluster: Topology, worked: str, wanted: set[str], silent: list[str]) -> None:
    names = [
        str(section(sender).get("application_name"))
        for one in cluster.members
        for sender in one.status.get("replication") or []
    ]
    present = Counter(CONSUMER + plain(name) for name in names)
    present -= Counter(CONSUMER + plain(name) for name in silent)
    owed = wanted - {CONSUMER + plain(name) for name in removed(worked)}
    for label in sorted(one for one in owed if one.startswith(CONSUMER)):
        now, before = present[label], connections(worked, label)
        if now < before:
            state = f"has only {now} of {before} connections" if now else "is no longer connected"
            raise Refusal(
                f"{label} worked before this run, and it {state}",
                "SELECT application_name FROM pg_stat_replication, on each member",
                (", ".join(names) or "no row") + f" (silent: {', '.join(silent)})" * bool(silent),
            )
