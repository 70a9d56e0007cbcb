"""Whether the condition at the end of a maintenance run is worse than at its start.

Arguments: HOSTS, to print the names of what is amiss; or HOSTS BEFORE STAYING MAY_STOP, to fail if
there is more than those names. Standard input holds the hosts' facts, as lines HOST<tab>JSON.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from typing import NamedTuple

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts, cluster_of_run
from reprise_patroni.diagnosis.outlook import failover_of, promotion_obstacle, writers
from reprise_patroni.diagnosis.overview import ENGLISH, about_failover, about_writes, rows_of
from reprise_patroni.facts import Facts

# A primary is judged by its writes. A delayed replica streams only once its delay has passed.
SOUND_STATES = {"accepts", "refuses", "may-refuse", "streaming", "archive", "delayed"}


class Trouble(NamedTuple):
    name: str
    # What may_stop calls it; empty if nothing excuses it.
    waiver: str
    text: str


def outsiders(c: Cluster, before: list[str]) -> set[str]:
    """The members that the run never reached. Only the service probes can judge them."""
    members = {name for names in c.from_dcs(Facts.dcs_members) for name in names}
    return members - {c.name_in_dcs(m) for m in c.members if f"absent:{m.name}" not in before}


def obstacles(c: Cluster, members: list[MemberFacts]) -> list[str]:
    return [f"unfit:{m.name}:{key}" for m in members if (key := promotion_obstacle(m, c))]


def lacks_writer(c: Cluster, before: list[str]) -> bool:
    if c.primaries:
        return not writers(c)
    return not (c.is_standby and c.leaders) and not c.holders & outsiders(c, before)


def has_lost_heir(c: Cluster, due: list[MemberFacts], before: list[str]) -> bool:
    """Not for want of replicas: the operator has agreed to remove those, or to go on without them."""
    failover = failover_of(c)
    is_hindered = {*obstacles(c, [m for m in due if m not in c.leaders])} - {*before}
    return bool(
        failover.blocker or (is_hindered and not failover.candidates and not outsiders(c, before))
    )


def troubles(c: Cluster, due: list[MemberFacts], before: list[str]) -> Iterator[Trouble]:
    if len(writers(c)) > 1:
        yield Trouble("split", "", about_writes(c))
    if lacks_writer(c, before):
        yield Trouble("commits", "commits", about_writes(c))
    if not c.dcs_readers:
        yield Trouble("DCS", "DCS", "The DCS can't be read.")
    if c.is_paused:
        yield Trouble("pause", "failover", "Patroni is PAUSED.")
    elif c.dcs_readers and has_lost_heir(c, due, before):
        yield Trouble("failover", "failover", about_failover(c))
    # A restore leaves check_timeline on to keep a lost replica from being promoted.
    for name in sorted(c.temporary.keys() - {"pause", "check_timeline"}):
        yield Trouble(f"changed:{name}", name, f"{name} is still set.")
    for m, row in zip(c.members, rows_of(c)):
        name, text = c.name_in_dcs(m) or m.name, f"{m.name}: {ENGLISH[row.states[0]]}."
        if m in due and m.has_full_disk:
            yield Trouble(f"disk:{m.name}", name, f"{m.name}: {ENGLISH['no-space']}.")
        if m in due and SOUND_STATES.isdisjoint(row.states):
            yield Trouble(f"member:{m.name}", name, text)
            if not m.get(Facts.sql):
                yield Trouble(f"down:{m.name}", name, text)


def amiss(c: Cluster) -> str:
    reached, failover = c.where(lambda m: m.is_reached), failover_of(c)
    names = [f"absent:{m.name}" for m in c.members if m not in reached]
    # It is no fault of a leader that it is not a replica.
    names += obstacles(c, [m for m in reached if m not in c.leaders or m.get(Facts.nofailover)])
    names += ["failover"] * (not failover.candidates)
    return " ".join(names + [one.name for one in troubles(c, reached, names)])


def setbacks(c: Cluster, before: str, staying: str, may_stop: str) -> list[Trouble]:
    known, waived = before.split(), may_stop.replace(",", " ").split()
    due = c.where(
        lambda m: m.is_reached and m.name in staying.split() and c.name_in_dcs(m) not in waived
    )
    return [
        one for one in troubles(c, due, known) if one.name not in known and one.waiver not in waived
    ]


def complaint(found: list[Trouble]) -> str:
    sentences = " ".join(dict.fromkeys(one.text for one in found))
    waivers = ",".join(dict.fromkeys(one.waiver for one in found if one.waiver))
    return sentences + f" (may_stop={waivers})" * bool(waivers)


def main(argv: list[str]) -> None:
    c = cluster_of_run(argv[0])
    if len(argv) == 1:
        print(amiss(c))
    elif found := setbacks(c, *argv[1:]):
        asked = "asked: each member's state, as patroni/diagnose reads it"
        sys.exit(f"Worse than before this run: {complaint(found)}\n{asked}")
