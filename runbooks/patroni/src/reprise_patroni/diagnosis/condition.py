"""The cluster's condition, for the end or stop of a maintenance run.

Arguments: HOSTS RUN [PRIMARY]. PRIMARY is the host whose data the run replaces first. Standard input
holds the hosts' facts, as lines HOST<tab>JSON.
"""

from __future__ import annotations

import sys

from reprise_patroni.diagnosis.cluster import Cluster, cluster_of_run
from reprise_patroni.diagnosis.outlook import failover_of
from reprise_patroni.diagnosis.overview import about_failover, about_writes, listed, table, wrapped
from reprise_patroni.facts import Facts


def about_settings(c: Cluster, run: str) -> list[str]:
    if not c.dcs_readers:
        reason = next(filter(None, c.each(Facts.dcs_error)), "")
        unreadable = f"The DCS can't be read, so fix that first: {reason}"
        return ["Patroni is PAUSED."] * c.is_paused + [unreadable] * bool(reason)
    sentences = []
    for name, (by, was) in c.temporary.items():
        who = "this run" if by == run else f"run {by}"
        if name == "pause":
            sentences.append(f"Patroni is PAUSED by {who}. Do not resume it by hand.")
        elif name == "paused_pools":
            sentences.append(
                f"PgBouncer may still be PAUSED by {who}. If clients wait for longer than"
                " max_pause, send RESUME to its console."
            )
        else:
            former = "unset" if was == "null" else was
            sentences.append(f"{name} is still CHANGED by {who}; it was {former}.")
    if c.is_paused and "pause" not in c.temporary:
        sentences.append("Patroni is PAUSED, but not by this run.")
    return sentences or ["Patroni is not paused, and no setting is left changed."]


def way_without(primary: str, c: Cluster, run: str) -> list[str]:
    """A resume can do without the primary only if another member has the new data."""
    is_absent = c.where(lambda m: m.name == primary and not m.is_reached)
    if not is_absent or c.temporary.get("pause", ("",))[0] != run:
        return []
    lead = f"If {primary} is lost for good, keep it down. "
    if heirs := c.where(lambda m: run in m.replaced_by):
        text = f"Go on with the new data on {listed(heirs)}:"
        # The steps that the primary still had are not needed by the later ones.
        command = f"resume {run} --without {primary} --override missed-step"
    else:
        text = (
            "If a replica has kept its former data, go back to that, and lose what only"
            f" {primary} has acknowledged. Then check the archive, and take a full backup:"
        )
        command = f"rollback {run} --without {primary} --past-point-of-no-return"
    return ["", *wrapped(lead + text), "  reprise " + command]


def way_to_a_leader(c: Cluster) -> list[str]:
    failover = failover_of(c)
    if c.primaries or c.is_standby or failover.blocker or failover.candidates or not failover.best:
        return []
    if failover.best.has_full_disk:
        return []
    advice = "If the former leader is lost for good, keep it down, and force a failover:"
    return ["", advice, f"  patronictl failover --candidate {c.name_in_dcs(failover.best)}"]


def condition(c: Cluster, run: str, primary: str = "") -> list[str]:
    sentences = [about_writes(c), *about_settings(c, run), about_failover(c)]
    sentences += [
        f"Warning: on {m.name}, {one}." for m in c.members for one in m.get(Facts.blockers) or ()
    ]
    lines = [line for sentence in sentences for line in wrapped(sentence)]
    return [*lines, "", *table(c), *way_without(primary, c, run), *way_to_a_leader(c)]


def main(argv: list[str]) -> None:
    text = "\n".join(condition(cluster_of_run(argv[0]), *argv[1:]))
    sys.stdout.buffer.write(text.encode(errors="replace"))
