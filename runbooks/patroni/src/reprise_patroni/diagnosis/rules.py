"""A rule takes a member and its cluster, and returns its evidence, or a false value."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts

Rule = Callable[[MemberFacts, Cluster], object]


@dataclass
class Finding:
    rule: str
    cause: str
    remedy: str
    # By host.
    evidence: dict[str, str]


class Rules:
    def __init__(self) -> None:
        self.rules: list[tuple[Rule, str, str]] = []

    def add(self, remedy: str, cause: str = "") -> Callable[[Rule], Rule]:
        """A decorator. By default the cause is named after the function."""

        def register(rule: Rule) -> Rule:
            self.rules.append((rule, cause or rule.__name__.replace("_", "-"), remedy))
            return rule

        return register

    def findings(self, cluster: Cluster) -> Iterator[Finding]:
        for rule, cause, remedy in self.rules:
            evidence = {m.name: str(text) for m in cluster.members if (text := rule(m, cluster))}
            if evidence:
                yield Finding(rule.__name__, cause, remedy, evidence)
