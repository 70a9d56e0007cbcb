"""What adding and removing a member share."""

from __future__ import annotations

import sys

from reprise_patroni.documents import Json
from reprise_patroni.membership.addresses import relisted
from reprise_patroni.membership.installation import Installation
from reprise_patroni.membership.voters import Dcs, Voter, dcs_of
from reprise_patroni.replacement.question import naming
from reprise_patroni.rollout.base import Rollout

# etcd refuses a change for 5 seconds after a node has connected, and during an election.
CHANGE_SECONDS = 60


def client_addresses(nodes: list[Voter]) -> list[str]:
    return [node.client or node.key for node in nodes if not node.is_learner]


def tolerance(kind: str, count: int) -> str:
    return f"{kind} then has {count} nodes, of which {(count - 1) // 2 or 'NONE'} may fail"


class Membership(Rollout):
    @property
    def _dcs(self) -> Dcs:
        return dcs_of(self.member.settings)

    def _entries(self) -> dict[str, Json]:
        """The members that the DCS lists, by name."""
        return {entry["name"]: entry for entry in self._get("/cluster")["members"]}

    def _unlisted(self, names: set[str]) -> str:
        sentence = "the list of DCS nodes on {}, since this run does not reach Patroni there"
        return naming(sentence, sorted(names - self.surveyed.keys()))

    def relist(self, config: str, *gone: str) -> str:
        """The changes to this member's files, for the DCS's nodes as they are now."""
        own = Installation.from_input(config)
        nodes = client_addresses(self._dcs.nodes())
        texts, rest = own.edited(relisted(self.member.settings, nodes, set(gone)))
        notes = [f"set {key} to {value} by hand: no file decides it" for key, value in rest.items()]
        print(*notes, sep="\n", end="\n" * bool(notes), file=sys.stderr)
        return own.changes(texts)
