"""What is in progress, or keeps happening."""

from __future__ import annotations

import re

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts, value_for
from reprise_patroni.diagnosis.overview import size
from reprise_patroni.diagnosis.recent import ago
from reprise_patroni.diagnosis.room import sizes_of
from reprise_patroni.diagnosis.rules import Rules
from reprise_patroni.diagnosis.unexplained import decision
from reprise_patroni.facts import Facts

RULES = Rules()
rule = RULES.add


@rule(
    "Do not kill PostgreSQL: the replicas may lack its last WAL. If this lasts, deal with the process "
    "that it waits for. A WAL sender ends once its consumer has caught up or disconnects."
)
def shutting_down(m: MemberFacts, c: Cluster) -> object:
    if m.postmaster != "stopping":
        return False
    # The senders of physical standbys, and an idle archiver, stay until the end.
    staying = re.compile(r"walsender \S+ \S+ streaming|archiver( last was|$)")
    others = [title for title in m.processes if not staying.match(title)]
    left = "; ".join(others or m.processes)
    return "PostgreSQL is shutting down" + f", and waits for: {left}" * bool(left)


@rule(
    "If this lasts, deal with what it waits for. Do not force a failover while it holds the lock."
)
def promotion_in_progress(m: MemberFacts, c: Cluster) -> object:
    waits = m.get(Facts.startup_waits)
    text = f"Patroni holds the leader lock{decision(m)}, but PostgreSQL is still in recovery"
    return m in c.promoted and text + f", and waits for {waits}" * bool(waits)


@rule("Wait, and diagnose again. A restart of Patroni would begin the clone anew.")
def clone_in_progress(m: MemberFacts, c: Cluster) -> object:
    if m.state != "creating replica" or m.logged("pg_basebackup: error|Error creating replica"):
        return False
    sources = [one for one in c.leaders if one.get(Facts.sizes)]
    amounts = [size(sum(sizes_of(one).values())) for one in [m, *sources[:1]]]
    text = "Patroni is cloning it, and has copied " + " of about ".join(amounts)
    address = (m.get(Facts.sql_address) or "").rpartition(":")[0]
    for source in c.where(Facts.clones):
        if event := value_for(address, source.clones):
            text += f"; {source.name} waits for {event}"
    return text


@rule(
    "Each demotion ends all sessions. If the DCS is the reason, check its disks and network; "
    "`failsafe_mode` keeps a leader through such stalls.",
    explains=False,
)
def repeated_demotions(m: MemberFacts, c: Cluster) -> object:
    if sum(e.times for events in c.each(lambda m: m.happened("demoted")) for e in events) < 2:
        return False
    reasons = "; ".join(event.detail for event in m.happened("why-demoted"))
    return "; ".join(
        f"demotions in the last hour: {e.times}, most recently {ago(e.age)}"
        + f" ({reasons})" * bool(reasons)
        for e in m.happened("demoted")
    )
