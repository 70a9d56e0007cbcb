"""Applies all rules, and drops only the findings that another one explains."""

from __future__ import annotations

from reprise_patroni.diagnosis.cluster import Cluster
from reprise_patroni.diagnosis.faults import data, dcs, installation, replication, service, start
from reprise_patroni.diagnosis.rules import Finding, Rules
from reprise_patroni.diagnosis.states import STATES

FAULTS = Rules(
    dcs.RULES, installation.RULES, start.RULES, data.RULES, replication.RULES, service.RULES
)
# States that only say that a member does not work. Another finding about that member says why.
SYMPTOMS = {
    "degraded",
    "database_without_leader",
    "data_unreadable",
    "dcs_unreadable",
    "rest_unreadable",
    "streams_without_leader",
    "no_known_cause",
}


def diagnose(c: Cluster) -> list[Finding]:
    """Never empty. `healthy` comes alone."""
    faults = list(FAULTS.findings(c))
    repeated = {fault.cause for fault in faults} - {"unknown"}
    states = [state for state in STATES.findings(c) if state.cause not in repeated]
    named = [state for state in states if state.rule not in (*SYMPTOMS, "healthy")]
    explained = {
        host for finding in named + faults if finding.explains for host in finding.evidence
    }
    # `no-leader` says why a running replica is not promoted.
    explained |= {m.name for m in c.members if m.sql and not c.leaders and faults + named}
    if c.awaits_bootstrap and explained:
        explained = {m.name for m in c.members}
    for symptom in (state for state in states if state.rule in SYMPTOMS):
        symptom.evidence = {h: text for h, text in symptom.evidence.items() if h not in explained}
        explained |= symptom.evidence.keys()
    findings = [state for state in states if state.evidence and state.rule != "healthy"] + faults
    for m in c.where(
        lambda m: c.is_blank and m.loop and findings and m.name in findings[0].evidence
    ):
        findings[0].evidence[m.name] += '; Patroni is "waiting for leader to bootstrap"'
    return while_suspended(findings, c) or states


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
