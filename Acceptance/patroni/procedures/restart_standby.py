"""A standby cluster of two, whose members are not named as their hosts; then its lone primary."""

import json

from procedures import restart


class Procedure(restart.Procedure):
    # A standby cluster can have no logical slot.
    lab = {}
    by_hand = None
    switchovers = 0
    stride = 12
    kills_every_task = False

    def list_hosts(self, *hosts):
        self.cluster.hosts = list(hosts)
        self.cluster.inventory.write_text("".join(f"admin@{host}\n" for host in hosts))

    def prepare(self):
        cluster = self.cluster
        source = json.dumps({"host": "pg1", "port": 5432})
        for host in ("pg2", "pg3"):
            cluster.on(host, "systemctl", "stop", "patroni")
            cluster.on(host, "rm", "-r", "/var/lib/postgresql/15/main")
            cluster.edit(host, f"s/^scope:.*/scope: far/; s/^name:.*/name: far-{host}/")
            cluster.edit(host, f"/post_bootstrap/d; s/^  dcs:/&\\n    standby_cluster: {source}/")
            cluster.on(host, "systemctl", "start", "patroni")
        cluster.upstream = "pg1"
        self.list_hosts("pg2", "pg3")
        super().prepare()

    def afterwards(self):
        cluster = self.cluster
        assert cluster.leader() != self.former
        cluster.start("switchover", candidate=self.former)
        cluster.rest(self.former, "/standby-leader")
        cluster.reprise("rollback", "switchover", "--yes")
        assert cluster.leader() != self.former

        reason = "first in the cluster that this one follows"
        cluster.refuses(reason, "configure", set="max_connections=50")
        cluster.start("configure", set="work_mem=8MB")
        assert [cluster.sql(host, "SHOW work_mem") for host in cluster.hosts] == ["8MB"] * 2

        self.list_hosts("pg1", "pg2", "pg3")
        cluster.refuses("the hosts differ", "restart")

        self.list_hosts("pg1")
        self.set_pending(110)
        cluster.start("restart")
        self.assert_applied(110)
        cluster.start("restart", reboot="true")
        cluster.rest("pg1", "/primary")
