"""What is said about a member when no rule knows the cause."""

from __future__ import annotations

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.rules import Finding
from reprise_patroni.facts import Facts

# A client's failed login does not say why a server fails.
NOT_A_LOGIN = (
    r"^(?!FATAL: +(\w+ authentication failed|no pg_hba|(role|database) \"|terminating connection"
    r"|connection to client))"
)


def last_error(m: MemberFacts) -> str:
    current = NOT_A_LOGIN + "(?!.*(primary|WAL stream))" * (m.get(Facts.replication) == "streaming")
    return m.logged(current + "(FATAL|PANIC|CRITICAL)") or m.logged(current)


def decision(m: MemberFacts) -> str:
    text = m.get(Facts.decision)
    return f', and logs "{text}"' if text and not text.startswith("no action") else ""


def patroni_state(m: MemberFacts) -> str:
    if m.is_stopped:
        return "not running"
    return "running, without a status" if m.rest_error else f'reports "{m.state}"{decision(m)}'


def postgres_state(m: MemberFacts) -> str:
    if m.sql or not m.postgres:
        return f"answers as a {m.sql}" if m.sql else "not running"
    if m.postmaster_halted:
        return "its postmaster is suspended by a signal"
    work = [title for title in m.processes if title.startswith("startup")]
    state = {"ready": "running", "": "has a process"}.get(m.postmaster, m.postmaster)
    return ", ".join([state, *work])


def observations(m: MemberFacts, c: Cluster) -> list[str]:
    parts = {
        "Patroni": m.get(patroni_state) or "unknown",
        "PostgreSQL": m.get(postgres_state) or "unknown",
        "connection": m.get(Facts.sql_error),
        "recovery": m.get(Facts.wal_complaint),
        "recovery waits for": m.get(Facts.startup_waits) if m in c.missing else None,
        "last error": m.get(last_error),
    }
    return [f"{name}: {text}" for name, text in parts.items() if text]


def with_one_unknown(findings: list[Finding], c: Cluster) -> list[Finding]:
    unknown = [finding for finding in findings if finding.cause == "unknown"]
    for m in c.members:
        if texts := [f.evidence[m.name] for f in unknown if m.name in f.evidence]:
            unknown[0].evidence[m.name] = "; ".join(texts + observations(m, c))
    if unknown:
        unknown[0].remedy = " ".join(dict.fromkeys(finding.remedy for finding in unknown))
    return [f for f in findings if f.cause != "unknown" or f is unknown[0]]


def add_unquoted_errors(findings: list[Finding], c: Cluster) -> None:
    """A member that fails to start may have another cause than the one that was found."""
    for m in c.where(lambda m: not m.is_stopped and m in c.missing and last_error(m)):
        own = [finding for finding in findings if m.name in finding.evidence]
        if own and not any(e[-40:] in f.evidence[m.name] for f in own for e in m.errors):
            own[0].evidence[m.name] += f"; last error: {last_error(m)}"
