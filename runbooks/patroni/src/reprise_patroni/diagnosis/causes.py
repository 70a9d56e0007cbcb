"""Applies all rules, and drops only the findings that another one explains."""

from __future__ import annotations

import re

from reprise_patroni.diagnosis.cluster import Cluster
from reprise_patroni.diagnosis.faults import (
    changes,
    clients,
    data,
    dcs,
    installation,
    replication,
    service,
    start,
)
from reprise_patroni.diagnosis.ranking import Ranking
from reprise_patroni.diagnosis.room import shortage
from reprise_patroni.diagnosis.rules import Finding, Rules, clauses
from reprise_patroni.diagnosis.states import STATES, UNKNOWN, state_of
from reprise_patroni.diagnosis.unexplained import add_unquoted_errors, with_one_unknown
from reprise_patroni.facts import Facts

OF_CLUSTER = Rules(
    dcs.RULES,
    installation.RULES,
    start.RULES,
    data.RULES,
    replication.RULES,
    service.RULES,
    changes.RULES,
)
FAULTS = Rules(OF_CLUSTER, clients.RULES)
# States that only say that a member does not work. Another finding about that member says why.
SYMPTOMS = {
    "degraded",
    "database_without_leader",
    "data_unreadable",
    "dcs_unreadable",
    "rest_unreadable",
    "streams_without_leader",
    "no_known_cause",
    "leaders_disagree",
}


def diagnose(c: Cluster) -> list[Finding]:
    """Never empty. `healthy` comes alone, and `unknown` at most once."""
    own, theirs = verdict_on(c), list(clients.RULES.findings(c))
    return [one for one in own if one.cause != "healthy" or not theirs] + theirs


def verdict_on(c: Cluster) -> list[Finding]:
    """The findings about the cluster itself, whatever its clients report."""
    faults = list(OF_CLUSTER.findings(c))
    repeated = {fault.cause for fault in faults} - {"unknown"}
    states = [state for state in STATES.findings(c) if state.cause not in repeated]
    named = [f for f in states + faults if f.cause not in ("unknown", "healthy")]
    explained = {host for finding in named if finding.explains for host in finding.evidence}
    # `no-leader`, or the trouble of the lock's holder, says why a running replica is not promoted.
    has_reason = "no-leader" in repeated or any(
        m.name in explained and m not in c.leaders for m in c.lock_holder
    )
    explained |= {m.name for m in c.where(lambda m: m.sql and not m.rest_error and has_reason)}
    if c.awaits_bootstrap and explained:
        explained = {m.name for m in c.members}
    said = {pair for finding in named for pair in finding.evidence.items()}
    for symptom in (state for state in states if state.rule in SYMPTOMS):
        pairs = symptom.evidence.items()
        symptom.evidence = {h: t for h, t in pairs if h not in explained and (h, t) not in said}
    findings = [state for state in states if state.evidence and state.rule != "healthy"] + faults
    if not findings and (erring := c.where(Facts.recurring_error)):
        evidence = {m.name: f"Patroni keeps logging: {m.recurring_error}" for m in erring}
        findings = [Finding("recurring_error", "unknown", UNKNOWN, evidence)]
    for m in c.where(
        lambda m: c.is_blank and m.loop and findings and m.name in findings[0].evidence
    ):
        findings[0].evidence[m.name] += '; Patroni is "waiting for leader to bootstrap"'
    findings = with_one_unknown(findings or [state_of(c)], c)
    add_unquoted_errors(findings, c)
    restrict_remedies(findings, c)
    return while_suspended(findings, c)


def restrict_remedies(findings: list[Finding], c: Cluster) -> None:
    is_led = c.leaders or c.promoted or (c.holders - {""} and not c.lock_holder)
    order = "" if is_led else Ranking(c).advice()
    carrier = "no-leader" if any(f.cause == "no-leader" for f in findings) else "patroni-stopped"
    for finding in findings:
        if order and finding.cause == carrier:
            finding.remedy, finding.is_warning = order, True
        elif order and finding.cause in ("patroni-stopped", "too-far-behind"):
            finding.remedy = f"Fix any other cause, and keep to the order under {carrier}."
        elif re.search("aside.*clone", finding.remedy):
            if text := clauses(*(shortage(m, c) for m in c.members if m.name in finding.evidence)):
                finding.remedy = f"Make room first: {text}. {finding.remedy}"


def while_suspended(findings: list[Finding], c: Cluster) -> list[Finding]:
    """The usual remedies would undo the precautions of an upgrade or a restore."""
    if "pause" not in c.temporary:
        return findings
    run = c.temporary["pause"][0]
    for finding in findings:
        if finding.cause == "paused":
            finding.remedy = (
                f"Run {run} has paused Patroni to replace the data, which may explain the other"
                f" findings. Do not resume Patroni by hand. Continue with `reprise show {run}`."
            )
    return sorted(findings, key=lambda finding: finding.cause != "paused")
