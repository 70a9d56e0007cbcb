"""A fourth member, which also becomes a node of etcd."""

from membership import CONFIG, address, assert_members, assert_no_password, voters
from procedure import Base

LEADS_OR_STREAMS = """SELECT NOT pg_is_in_recovery()
    OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"""


class Procedure(Base):
    runbook = "add-member"
    lab = {"LAB_SPARES": "1", "LAB_VARIANTS": "busy"}
    switchovers = 0

    def inputs(self, writer):
        self.cluster.list_in_inventory(*self.cluster.all_hosts)
        return {"member": "pg4", "join_etcd": "yes"}

    def verify(self):
        assert_members(self.cluster, *self.cluster.all_hosts)
        assert_no_password(self.cluster)

    def verify_despite(self, lost):
        assert address("pg4") in voters(self.cluster, "pg4")
        assert self.cluster.sql("pg4", LEADS_OR_STREAMS) == "t"
        assert_no_password(self.cluster)

    def verify_undone(self, lost):
        assert address("pg4") not in self.cluster.on("pg2", "etcdctl", "member", "list")
        assert self.cluster.on("pg4", "systemctl", "is-active", "etcd", status=None) != "active"
        self.cluster.on("pg4", "test", "!", "-e", CONFIG)
        assert_no_password(self.cluster)
