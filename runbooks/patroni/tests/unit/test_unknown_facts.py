"""With fewer facts a diagnosis may be vaguer, but claims nothing that all the facts would not."""

import random

import pytest
from recordings import FACTS, cluster_of, facts_in

from keybuzz.verdict import render
from reprise_patroni.diagnosis.causes import FAULTS, verdict_on
from reprise_patroni.diagnosis.condition import condition
from reprise_patroni.diagnosis.outlook import failover_of, writers
from reprise_patroni.diagnosis.overview import ENGLISH, about_failover, about_writes, rows_of
from reprise_patroni.diagnosis.ranking import Ranking
from reprise_patroni.diagnosis.repairs import repairs_or_reason
from reprise_patroni.diagnosis.report import outputs_of
from reprise_patroni.diagnosis.states import STATES

VAGUE = (None, "", "unknown", "unexamined", "may-refuse")
# A state, and what it implies.
IMPLIED = {"stalled": "streaming", "synchronous": "replica", "standby-leader": "replica"}


def claims(c):
    findings = [*FAULTS.findings(c), *STATES.findings(c)]
    found = {
        (f.cause, host)
        for f in findings
        if f.cause not in ("unknown", "healthy")
        for host in f.evidence
    }
    found |= {("writable", m.name) for m in writers(c)}
    found |= {("has all history", m.name) for m in Ranking(c).complete if c.is_leaderless}
    found |= set(repairs_or_reason(c, verdict_on(c))[0])
    if "nowhere" in (text := about_writes(c, ENGLISH).lower()) and "among" not in text:
        found.add("no writes")
    if (failover := failover_of(c)).is_known:
        found.add(("failover", bool(failover.candidates and not failover.blocker)))
    for row in rows_of(c):
        cells = [row.role, row.timeline, row.lag, *row.states]
        found |= {
            (row.host, cell) for cell in [*cells, *map(IMPLIED.get, cells)] if cell not in VAGUE
        }
    return found


@pytest.mark.parametrize("name", sorted(str(f.relative_to(FACTS)) for f in FACTS.rglob("*.tsv")))
def test_facts_are_removed_at_random(name):
    hosts, draw = facts_in(FACTS / name), random.Random(name)
    true = claims(cluster_of(hosts))
    names = sorted({fact for values in hosts.values() for fact in values})
    for _ in range(12):
        # The same probe often fails on several hosts.
        lost = draw.sample(names, draw.choice([1, 5, 20, 60]))
        affected = draw.sample(sorted(hosts), draw.randint(1, len(hosts)))
        fewer = {
            h: {k: v for k, v in values.items() if h not in affected or k not in lost} or values
            for h, values in hosts.items()
        }
        c = cluster_of(fewer)
        assert claims(c) - true == set(), (affected, lost)
        assert outputs_of(c)["causes"] != "healthy" or fewer == hosts, (affected, lost)
        assert condition(c, "ab12") and ("est sain" not in render(c, "") or fewer == hosts)


def test_without_the_dcs_replication_is_not_called_asynchronous():
    hosts = facts_in(FACTS / "healthy.tsv")
    assert "asynchronous" in about_failover(cluster_of(hosts), ENGLISH)
    blind = {
        host: {**values, "dcs_read": False, "dcs_error": "refused"}
        for host, values in hosts.items()
    }
    assert "What it would lose is unknown." in about_failover(cluster_of(blind), ENGLISH)
