"""Whether a minor update has arrived, on one member or on all."""

from __future__ import annotations

import contextlib
import json
import os

from reprise_patroni.postgres.needs import Needs
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.base import Rollout, dotted, numbered


class Versions(Rollout):
    def is_minor(self, version: str) -> None:
        running = self.surveyed[self._name()]["version"]
        if version and numbered(version) // 10000 != running // 10000:
            raise Refusal(f"{dotted(running)} runs: {version} needs patroni/upgrade")

    def installed(self, version: str) -> None:
        self._require_target(self._installed(), version)

    def needs(self) -> str:
        """The leader's. If that is outside the run and admits no other member, all that the
        catalogs name counts: a replica can't tell what the leader has."""
        with contextlib.suppress(Refusal):
            return json.dumps(Needs.of(self._leader(self._read())))
        return json.dumps(Needs.named(self.member))

    def provides(self, needs: str) -> None:
        Needs(*json.loads(needs)).require_same(os.path.dirname(self.server_program()))

    def all_run(self, version: str) -> str:
        """The new version, if every member runs it."""
        cluster = self._read()
        found = {n: int(cluster.member(n).status.get("server_version", 0)) for n in self.surveyed}
        if len(set(found.values())) > 1:
            raise Refusal(", ".join(f"{name} runs {dotted(v)}" for name, v in found.items()))
        self._require_target(max(found.values()), version)
        return dotted(max(found.values()))

    def leader_is_outdated(self, version: str) -> str:
        try:
            self.all_run(version)
        except Refusal:
            return "true"
        return "false"

    def _require_target(self, found: int, version: str) -> None:
        before = [facts["version"] for facts in self.surveyed.values()]
        self.is_minor(dotted(found))
        if version:
            if found != numbered(version):
                raise Refusal(f"found {dotted(found)}, not {version}")
        elif found <= min(before):
            raise Refusal(f"found {dotted(found)}: nothing newer was installed")
        elif found < max(before):
            raise Refusal(f"found {dotted(found)}, but another member runs {dotted(max(before))}")
