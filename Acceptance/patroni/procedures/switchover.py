from procedure import Base


class Procedure(Base):
    runbook = "switchover"
    stride = 8

    def inputs(self, writer):
        self.former = self.cluster.leader()
        self.successor = next(host for host in self.cluster.hosts[::-1] if host != self.former)
        return {"candidate": self.successor}

    def by_hand(self, inputs):
        command = ("patronictl", "switchover", "--force", "--candidate", self.successor)
        self.cluster.on(self.former, *command)
        self.cluster.leader()

    def verify(self):
        self.cluster.rest(self.successor, "/primary")
        assert self.cluster.status(self.former)["replication_state"] == "streaming"

    def verify_despite(self, lost):
        self.cluster.rest(self.successor, "/primary")

    def afterwards(self):
        self.cluster.reprise("rollback", "switchover", "--yes")
        self.cluster.rest(self.former, "/primary")
