"""A fourth member, which also becomes a node of etcd."""

from lab_cluster import eventually
from membership import address, assert_members, assert_no_password, voters
from procedure import Base


class Procedure(Base):
    runbook = "add-member"
    lab = {"LAB_SPARES": "1"}
    switchovers = 0

    def inputs(self, writer):
        self.cluster.list_in_inventory(*self.cluster.all_hosts)
        return {"member": "pg4", "join_etcd": "yes"}

    def verify(self):
        assert_members(self.cluster, *self.cluster.all_hosts)
        assert_no_password(self.cluster)

    def verify_despite(self, lost):
        assert address("pg4") in voters(self.cluster, "pg4")
        eventually(lambda: self.cluster.status("pg4")["state"] == "running", 60)
        assert_no_password(self.cluster)
