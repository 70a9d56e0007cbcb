"""A diagnosis, in English and as JSON.

The argument lists the hosts. Standard input holds their facts, as lines HOST<tab>JSON.
"""

from __future__ import annotations

import json
import sys

from reprise_patroni.diagnosis.causes import diagnose, verdict_on
from reprise_patroni.diagnosis.cluster import Cluster, cluster_of_run
from reprise_patroni.diagnosis.outlook import failover_of, writers
from reprise_patroni.diagnosis.overview import (
    ENGLISH,
    hosts_by_text,
    overview,
    paragraph,
    rows_of,
    wrapped,
)
from reprise_patroni.diagnosis.recent import are_clients_troubled, recent_events, side_notes
from reprise_patroni.diagnosis.repairs import DESCRIPTIONS, repairs_or_reason
from reprise_patroni.diagnosis.room import shortage
from reprise_patroni.diagnosis.rules import Finding
from reprise_patroni.documents import Json

# These are printed first, since they restrict the remedies of the others.
WARNINGS = (
    "several-leaders",
    "unmanaged-primary",
    "paused",
    "data-corrupt",
    "storage-error",
    "delayed-replica-stranded",
    "delayed-replica-stopped",
    "several-databases",
    "database-unknown-to-dcs",
    "system-id-mismatch",
    "diverged",
    "shutting-down",
)
UNEXAMINED = "Not examined: proxies, poolers, backups, and the speed of queries."


def rank(finding: Finding) -> int:
    if finding.cause in WARNINGS:
        return WARNINGS.index(finding.cause) - len(WARNINGS)
    if finding.is_warning:
        return 0
    return 2 if finding.cause == "unknown" else 1


def describe(finding: Finding) -> list[str]:
    texts = [f"{hosts}: {text}" for text, hosts in hosts_by_text(finding.evidence.items()).items()]
    return paragraph(finding.cause, [*texts, "Remedy: " + finding.remedy])


def as_json(
    c: Cluster, findings: list[Finding], repairs: list[tuple[str, str]], refusal: str
) -> Json:
    failover = failover_of(c)
    return {
        "healthy": findings[0].cause == "healthy",
        "findings": [
            {"cause": f.cause, "evidence": f.evidence, "remedy": f.remedy} for f in findings
        ],
        "repairs": [{"repair": repair, "host": host} for repair, host in repairs],
        "refusal": refusal or None,
        "writable": [m.name for m in writers(c)],
        "failover": {
            "possible": bool(failover.candidates and not failover.blocker),
            "known": failover.is_known,
            "host": failover.best and failover.best.name,
            "missingBytes": failover.loss,
            "lossless": failover.is_lossless,
        },
        "members": [row._asdict() for row in rows_of(c)],
        "recent": [
            {
                "host": host,
                "kind": e.kind,
                "secondsAgo": e.age,
                "times": e.times,
                "detail": e.detail,
            }
            for host, e in recent_events(c)
        ],
    }


def outputs_of(cluster: Cluster) -> dict[str, str]:
    findings, own = diagnose(cluster), verdict_on(cluster)
    repairs, refusal = repairs_or_reason(cluster, own)
    # The output `repairs` keeps such a clone: with delete_data it may fit.
    for m in cluster.where(lambda m: ("reinit", m.name) in repairs):
        refusal = shortage(m, cluster) or refusal
    proposal = "; ".join(DESCRIPTIONS[repair].format(host) for repair, host in repairs)
    ranked = sorted(findings, key=rank)
    lines = [line for finding in ranked if finding.cause != "healthy" for line in describe(finding)]
    offer = f"changes nothing: {refusal}" if refusal else f"can {proposal}"
    last = wrapped(f"patroni/repair {offer}.") if repairs or refusal else []
    said = " ".join(text for finding in findings for text in finding.evidence.values())
    is_healthy = own[0].cause == "healthy"
    but = ", but some clients fail or wait" * bool(lines or are_clients_troubled(cluster))
    parts = [
        overview(cluster, ENGLISH),
        [f"The cluster is healthy{but}."] * is_healthy + lines,
        side_notes(cluster, said) + [UNEXAMINED],
        last,
    ]
    document = as_json(cluster, ranked, [] if refusal else repairs, refusal)
    return {
        "causes": " ".join(dict.fromkeys(finding.cause for finding in findings)),
        "faults": " ".join(dict.fromkeys(finding.cause for finding in own)),
        "findings": "\n".join((lines or describe(own[0])) + last),
        "overview": "\n\n".join("\n".join(part) for part in parts if part),
        "command": "  reprise run patroni/repair" * bool(repairs and not refusal),
        "json": json.dumps({**document, "clusterHealthy": is_healthy}, indent=1),
        "proposal": proposal,
        "repairs": " ".join(f"{repair}@{host}" for repair, host in repairs),
    }


def main(argv: list[str]) -> None:
    """Prints lines OUTPUT:TEXT."""
    outputs = outputs_of(cluster_of_run(argv[0]))
    text = "".join(f"{name}:{line}\n" for name in outputs for line in outputs[name].split("\n"))
    sys.stdout.buffer.write(text.encode(errors="replace"))
