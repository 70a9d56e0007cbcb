"""Patroni 3 with Raft, five members, strict synchronous mode and a member that must not lead."""

from lab_cluster import eventually
from procedures import restart


class Procedure(restart.Procedure):
    lab = {"LAB_PATRONI": "3.3.2", "LAB_VARIANTS": "raft", "LAB_MEMBERS": "5"}
    by_hand = None
    stride = 22
    kills_every_task = False

    def prepare(self):
        self.cluster.edit("pg2", "$a tags: {nofailover: true}")
        eventually(lambda: self.cluster.status("pg2").get("tags"))
        self.cluster.configure(synchronous_mode=True, synchronous_mode_strict=True)
        eventually(lambda: any(self.cluster.each("sync_standby")))
        super().prepare()

    def afterwards(self):
        assert self.cluster.leader() != "pg2"
        self.cluster.refuses("nofailover", "switchover", candidate="pg2")
        self.cluster.refuses("not among the running members", "switchover", candidate="pg'7")
