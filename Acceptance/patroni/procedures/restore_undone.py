"""Failures and a rollback first, then the restore, then one after all data is lost: Raft, Debian's
layout, a tablespace, synchronous mode."""

from lab_cluster import eventually
from procedures import restore
from replacing import TABLESPACE


class Procedure(restore.Procedure):
    lab = {"LAB_VARIANTS": "raft split"}
    by_hand = None

    def prepare(self):
        self.add_tablespace()
        self.cluster.configure(synchronous_mode=True)
        eventually(lambda: any(self.cluster.each("sync_standby")))
        super().prepare()

    def inputs(self, writer):
        cluster = self.cluster
        writer.wait()
        segment = cluster.sql(self.leader, "SELECT pg_walfile_name(pg_switch_wal())")
        inputs = super().inputs(writer)
        self.backrest("check")
        file = cluster.on("pg1", "find", "/var/lib/pgbackrest/archive", "-name", f"{segment}-*")
        self.postgres("pg1", "mv", file, "/var/lib/pgbackrest/hidden")
        self.fails_and_changes_nothing("recovery ended before configured recovery target", **inputs)
        self.postgres("pg1", "mv", "/var/lib/pgbackrest/hidden", file)

        script = "ls /var/lib/postgresql/15/main.before-*/PG_VERSION"
        self.roll_back_when(lambda h: cluster.on(h, "sh", "-c", script), writer, inputs)
        return inputs

    def afterwards(self):
        cluster = self.cluster
        self.assert_healthy()
        self.assert_tablespace()
        stored = self.writer.stored(self.leader)
        self.backrest("check")
        for host in cluster.hosts:
            cluster.on(host, "systemctl", "stop", "patroni")
        for host in cluster.hosts:
            cluster.on(
                host, "rm", "-r", "/var/lib/postgresql/15/main", "/srv/wal/15/main", TABLESPACE
            )
            cluster.on(host, "systemctl", "start", "patroni")
        eventually(lambda: "leader" not in cluster.rest("pg1", "/cluster"))
        cluster.start("restore", target="latest")
        cluster.leader()
        self.assert_tablespace()
        for host in cluster.hosts:
            assert self.writer.stored(host) == stored
        self.backrest("check")
