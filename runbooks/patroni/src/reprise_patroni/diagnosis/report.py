"""Every cause of an outage, in English and as JSON.

The argument lists the hosts. Standard input holds their facts, as lines HOST<tab>JSON.
"""

from __future__ import annotations

import json
import sys
import textwrap

from reprise_patroni.diagnosis.cluster import Cluster, cluster_of_run
from reprise_patroni.diagnosis.faults import FAULTS
from reprise_patroni.diagnosis.repairs import DESCRIPTIONS, choose_repairs
from reprise_patroni.diagnosis.rules import Finding
from reprise_patroni.diagnosis.states import state_of

# States that only say that a member does not work. A fault of that member says why.
SYMPTOMS = {
    "degraded",
    "database_without_leader",
    "data_unreadable",
    "dcs_unreadable",
    "rest_unreadable",
}


def diagnose(c: Cluster) -> list[Finding]:
    state, faults = state_of(c), list(FAULTS.findings(c))
    if state.rule in SYMPTOMS:
        explained = {host for fault in faults for host in fault.evidence}
        state.evidence = {h: text for h, text in state.evidence.items() if h not in explained}
    for m in c.where(lambda m: c.is_blank and m.loop and m.name in state.evidence):
        state.evidence[m.name] += '; Patroni is "waiting for leader to bootstrap"'
    is_redundant = not state.evidence or state.rule in ("healthy", *(f.rule for f in faults))
    return faults if faults and is_redundant else [state, *faults]


def describe(finding: Finding) -> list[str]:
    hosts: dict[str, list[str]] = {}
    for host, text in finding.evidence.items():
        hosts.setdefault(text, []).append(host)
    lines = [finding.cause]
    for text in [
        *(f"{', '.join(h)}: {text}" for text, h in hosts.items()),
        "Remedy: " + finding.remedy,
    ]:
        lines += textwrap.wrap(
            text, 86, initial_indent="  ", subsequent_indent="    ", break_on_hyphens=False
        )
    return lines


def main(argv: list[str]) -> None:
    """Prints lines OUTPUT:TEXT."""
    cluster = cluster_of_run(argv[0])
    findings = diagnose(cluster)
    repairs = choose_repairs(cluster, findings)
    proposal = "; ".join(DESCRIPTIONS[repair].format(host) for repair, host in repairs)
    lines = [line for finding in findings for line in describe(finding)]
    document = {
        "healthy": findings[0].cause == "healthy",
        "findings": [
            {"cause": f.cause, "evidence": f.evidence, "remedy": f.remedy} for f in findings
        ],
        "repairs": [{"repair": repair, "host": host} for repair, host in repairs],
    }
    outputs = {
        "causes": " ".join(dict.fromkeys(finding.cause for finding in findings)),
        "findings": "\n".join(lines + [f"patroni/repair can {proposal}."] * bool(repairs)),
        "json": json.dumps(document, indent=1),
        "proposal": proposal,
        "repairs": " ".join(f"{repair}@{host}" for repair, host in repairs),
    }
    text = "".join(f"{name}:{line}\n" for name in outputs for line in outputs[name].split("\n"))
    sys.stdout.buffer.write(text.encode(errors="replace"))
