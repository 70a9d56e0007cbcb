from lab_cluster import eventually
from procedure import Base


class Procedure(Base):
    runbook = "restart"

    def set_pending(self, max_connections):
        self.cluster.configure(postgresql={"parameters": {"max_connections": max_connections}})
        eventually(lambda: all(self.cluster.each("pending_restart")))

    def assert_applied(self, max_connections):
        for host in self.cluster.hosts:
            assert self.cluster.sql(host, "SHOW max_connections") == str(max_connections)

    def prepare(self):
        self.former = self.cluster.leader()
        self.replicas = [host for host in self.cluster.hosts if host != self.former]

    def inputs(self, writer):
        self.raised = int(self.cluster.sql(self.former, "SHOW max_connections")) + 10
        self.set_pending(self.raised)
        return {}

    def maintain(self, host):
        self.cluster.on(host, "patronictl", "restart", "--force", "main", host)
        self.cluster.leader()

    def by_hand(self, inputs):
        for host in self.replicas:
            self.maintain(host)
        self.cluster.on(self.former, "patronictl", "switchover", "--force")
        self.cluster.leader()
        self.maintain(self.former)

    def assert_order(self):
        """The former leader came last."""
        assert self.cluster.status(self.former)["replication_state"] == "streaming"
        times = self.cluster.each("postmaster_start_time")
        assert max(times) == times[self.cluster.hosts.index(self.former)], times

    def verify_despite(self, lost):
        for host in set(self.cluster.hosts) - {lost}:
            assert self.cluster.sql(host, "SHOW max_connections") == str(self.raised)

    def verify(self):
        self.assert_applied(self.raised)
        self.assert_order()

    def afterwards(self):
        self.lowering_needs_no_switchover()
        self.paused_cluster_is_refused()
        self.stopped_member_can_be_left_out()

    def lowering_needs_no_switchover(self):
        timeline = self.cluster.timeline()
        self.set_pending(90)
        self.cluster.start("restart")
        self.assert_applied(90)
        assert self.cluster.timeline() == timeline

    def paused_cluster_is_refused(self):
        self.cluster.configure(pause=True)
        self.cluster.refuses("the cluster is paused", "restart")
        self.cluster.configure(pause=None)
        eventually(lambda: not any(self.cluster.each("pause")))

    def stopped_member_can_be_left_out(self):
        cluster = self.cluster
        leader, stopped = cluster.leader(), self.former
        cluster.on(stopped, "systemctl", "stop", "patroni")
        cluster.refuses("patroni/repair", "restart")
        cluster.hosts.remove(stopped)
        cluster.start("restart", *(f"--limit={host}" for host in cluster.hosts))
        assert cluster.leader() != leader
        cluster.start("switchover")
        assert cluster.leader() == leader
