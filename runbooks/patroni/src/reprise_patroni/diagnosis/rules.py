"""A rule takes a member and its cluster, and returns its evidence, or a false value.

A rule that needs an unknown fact says nothing.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.knowledge import Unknown

Rule = Callable[[MemberFacts, Cluster], object]


@dataclass
class Finding:
    rule: str
    cause: str
    remedy: str
    # By host.
    evidence: dict[str, str]
    # It can be the reason why a member does not work.
    explains: bool = True
    # Its remedy restricts those of the other findings.
    is_warning: bool = False


def clauses(*texts: str | None) -> str:
    """One piece of evidence, from those that are not empty."""
    return "; ".join(filter(None, texts))


class Rules:
    def __init__(self, *parts: Rules) -> None:
        # Each with its finding, but for the evidence.
        self.rules: list[tuple[Rule, Finding]] = [pair for part in parts for pair in part.rules]

    def add(self, remedy: str, cause: str = "", explains: bool = True) -> Callable[[Rule], Rule]:
        """A decorator. By default the cause is named after the function."""

        def register(rule: Rule) -> Rule:
            name = rule.__name__ if rule.__name__.isidentifier() else cause.replace("-", "_")
            finding = Finding(name, cause or name.replace("_", "-"), remedy, {}, explains)
            self.rules.append((rule, finding))
            return rule

        return register

    def findings(self, cluster: Cluster) -> Iterator[Finding]:
        for rule, finding in self.rules:
            evidence = {}
            for m in cluster.members:
                with contextlib.suppress(Unknown):
                    if text := rule(m, cluster):
                        evidence[m.name] = str(text)
            if evidence:
                yield replace(finding, evidence=evidence)
