"""Strict synchronous mode, to a replica that is not the synchronous standby; then quorum mode."""

import json

from lab_cluster import eventually
from procedures import switchover


class Procedure(switchover.Procedure):
    by_hand = None

    def prepare(self):
        self.cluster.configure(synchronous_mode=True, synchronous_mode_strict=True)
        eventually(lambda: any(self.cluster.each("sync_standby")))

    def inputs(self, writer):
        cluster = self.cluster
        self.former = cluster.leader()
        replicas = (host for host in cluster.hosts if host != self.former)
        self.successor = next(h for h in replicas if not cluster.status(h).get("sync_standby"))
        return {"candidate": self.successor}

    def afterwards(self):
        cluster = self.cluster
        super().afterwards()
        assert "synchronous_node_count" not in json.loads(cluster.rest(self.former, "/config"))
        cluster.configure(synchronous_mode="quorum")
        eventually(lambda: any(cluster.each("quorum_standby")))
        timeline = cluster.timeline()
        cluster.start("restart")
        assert cluster.timeline() == timeline + 1
