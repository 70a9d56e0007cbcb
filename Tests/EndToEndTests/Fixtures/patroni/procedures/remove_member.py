"""A replica that runs, with its node of etcd."""

from membership import address, assert_members, voters
from procedure import Base


class Procedure(Base):
    runbook = "remove-member"
    switchovers = 0

    def inputs(self, writer):
        return {"member": "pg3"}

    def verify(self):
        cluster = self.cluster
        assert_members(cluster, "pg1", "pg2")
        for unit in ("patroni", "etcd"):
            states = cluster.on(
                "pg3", "systemctl", "show", "-pActiveState", "-pUnitFileState", unit
            )
            assert "=active" not in states and "=disabled" in states, states
        cluster.on("pg3", "test", "-e", "/var/lib/postgresql/15/main/global/pg_control")

    def verify_despite(self, lost):
        assert address("pg3") not in voters(self.cluster, "pg2")
