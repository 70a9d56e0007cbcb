"""What has just happened, and what else is worth knowing about a healthy cluster too."""

from __future__ import annotations

from collections import Counter

from reprise_patroni.diagnosis.cluster import Cluster
from reprise_patroni.diagnosis.consumers import is_about_member
from reprise_patroni.diagnosis.overview import wrapped
from reprise_patroni.events import Event, read_events
from reprise_patroni.facts import CLIENTS, Facts

MOST = 7
# By importance. The other kinds are messages, and come last.
PHRASES = {
    "promoted": "leader change to {}",
    "demoted": "demotion of {}",
    "crashed": "PostgreSQL crashed on {}",
    "exited": "Patroni exited on {}",
    "dcs-error": "DCS error on {}",
    "started": "PostgreSQL started on {}",
}


def ago(seconds: int) -> str:
    return f"{seconds} s ago" if seconds < 120 else f"{seconds // 60} min ago"


def recent_events(c: Cluster) -> list[tuple[str, Event]]:
    """Each with its host, the latest first. Patroni's history also knows of hosts that are gone."""
    hosts = {c.name_in_dcs(m): m.name for m in c.members}
    longest = max(c.from_dcs(Facts.promotions), key=len, default=())
    history = read_events(longest)
    events = [(hosts.get(e.detail, e.detail), e._replace(detail="")) for e in history]
    for m in c.where(Facts.events):
        is_listed = any(host == m.name for host, _ in events)
        reasons = "; ".join(e.detail for e in m.happened("why-demoted"))
        for e in read_events(m.events):
            if e.kind != "why-demoted" and not (e.kind == "promoted" and is_listed):
                events.append((m.name, e._replace(detail=reasons) if e.kind == "demoted" else e))
    return sorted(events, key=lambda pair: pair[1].age)


def last_hour(c: Cluster, said: str) -> list[str]:
    """A line for each kind of event, with its latest detail. Messages in `said` are left out."""
    groups: dict[str, list[tuple[str, Event]]] = {kind: [] for kind in PHRASES}
    for host, event in recent_events(c):
        if event.kind in PHRASES or not (event.detail in said or is_about_member(event, c)):
            groups.setdefault(event.kind, []).append((host, event))
    lines = []
    for group in sorted(list(filter(None, groups.values()))[:MOST], key=lambda g: g[0][1].age):
        latest = group[0][1]
        counts: Counter[str] = Counter()
        for host, event in group:
            if event.detail == latest.detail or event.kind in PHRASES:
                counts[host] += event.times
        hosts = ", ".join(host + f" ({n} times)" * (n > 1) for host, n in counts.items())
        text = PHRASES.get(latest.kind, "logged on {}").format(hosts)
        lines += wrapped(
            ": ".join(filter(None, [f"{ago(latest.age)}, {text}", latest.detail])), "  "
        )
    return ["In the last hour (latest first)", *lines] if lines else []


def remarks(c: Cluster, said: str) -> list[str]:
    hosts: dict[str, list[str]] = {}
    for m in c.where(lambda m: not m.lacks(CLIENTS)):
        closed = [f"database {name} is read-only" for name in m.read_only_databases]
        for text in (*m.remarks, *m.limits_reached, *closed):
            if text not in said:
                hosts.setdefault(text, []).append(m.name)
    lines = [
        line
        for text in list(hosts)[:MOST]
        for line in wrapped(f"{', '.join(hosts[text])}: {text}", "  ")
    ]
    return ["Also seen", *lines] if lines else []
