"""Rollbacks first, then the upgrade: Patroni 3, Debian's layout, a tablespace, strict synchronous mode."""

from lab_cluster import eventually
from procedures import upgrade

LIBRARY = "/usr/lib/postgresql/15/lib/hstore.so"


class Procedure(upgrade.Procedure):
    lab = {"LAB_POSTGRES": "14", "LAB_PATRONI": "3.3.2", "LAB_VARIANTS": "split"}
    by_hand = None

    def prepare(self):
        cluster = self.cluster
        cluster.on("pg1", "patronictl", "switchover", "--force", "--candidate", "pg2")
        super().prepare()
        self.add_tablespace()
        for host in cluster.hosts:
            # Version 15 has removed it.
            line = "$a stats_temp_directory = 'pg_stat_tmp'"
            self.postgres(host, "sed", "-i", line, "/etc/postgresql/14/main/conf.d/tuning.conf")
        cluster.configure(synchronous_mode=True, synchronous_mode_strict=True)
        eventually(lambda: any(cluster.each("sync_standby")))

    def inputs(self, writer):
        cluster, inputs = self.cluster, super().inputs(writer)
        cluster.on("pg3", "mv", LIBRARY, "/root/")
        self.fails_and_changes_nothing('could not access file "$libdir/hstore"', **inputs)
        cluster.on("pg3", "mv", "/root/hstore.so", LIBRARY)

        # pg_upgrade --check does not notice that this column is gone, but the rehearsal does.
        cluster.sql(self.leader, "CREATE VIEW outdated AS SELECT datlastsysoid FROM pg_database")
        self.fails_and_changes_nothing("datlastsysoid does not exist", **inputs)
        assert not any(
            "pause" in e.get("task", {}).get("step", "") for e in cluster.events("upgrade")
        )
        cluster.sql(self.leader, "DROP VIEW outdated")

        script = "ls /var/lib/postgresql/14/main.before-*/global/pg_control.old; ! pgrep pg_upgrade"
        self.roll_back_when(lambda h: cluster.on(h, "sh", "-ec", script), writer, inputs)
        return inputs

    def afterwards(self):
        cluster = self.cluster
        self.assert_healthy()
        self.assert_tablespace()
        query = "SELECT current_setting('work_mem'), current_setting('hba_file')"
        for host in cluster.hosts:
            assert cluster.sql(host, query) == "5MB|/etc/postgresql/15/main/pg_hba.conf"
            assert (
                cluster.on(host, "readlink", "/var/lib/postgresql/15/main/pg_wal")
                == "/srv/wal/15/main"
            )
        eventually(lambda: any(cluster.each("sync_standby")))
