"""Mount points with mode 0750, strict synchronous mode, and a client that keeps truncating a table.
pg3 is delayed, and so cloned. A restore follows."""

import subprocess
import time

from lab_cluster import LAB, eventually
from procedures import restore, upgrade
from replacing import AS_POSTGRES, TABLESPACE

DATA = "/var/lib/postgresql/14/main"
TRUNCATE = """until [ -e /tmp/enough ]; do
    psql -h /run/postgresql -qc 'TRUNCATE emptied' 2>/dev/null; sleep 0.3; done"""
# initdb and pg_basebackup refuse a pg_wal that exists, so it is mounted afterwards.
MOUNT_WAL = f"mount --bind {DATA}/pg_wal {DATA}/pg_wal"


class Procedure(upgrade.Procedure):
    lab = {"LAB_POSTGRES": "14", "LAB_VARIANTS": "mounts"}
    databases = ["app"]
    by_hand = None
    stride = 40
    kills_every_task = False

    def prepare(self):
        cluster = self.cluster
        super().prepare()
        self.add_tablespace()
        cluster.sql(
            self.leader, "CREATE TABLE emptied (); CREATE UNLOGGED TABLE unlogged AS SELECT 1"
        )
        cluster.sql(self.leader, "SELECT pg_create_physical_replication_slot('forgotten')")
        for host in cluster.hosts:
            cluster.on(host, "sh", "-c", MOUNT_WAL)
        cluster.edit("pg3", "/^postgresql:/a\\  recovery_conf: {recovery_min_apply_delay: 10ms}")
        eventually(lambda: cluster.sql("pg3", "SHOW recovery_min_apply_delay") == "10ms")
        removed = {"parameters": {"stats_temp_directory": "pg_stat_tmp"}}
        cluster.configure(synchronous_mode=True, synchronous_mode_strict=True, postgresql=removed)
        eventually(lambda: any(cluster.each("sync_standby")))

    def inputs(self, writer):
        inputs = super().inputs(writer)
        _, file, _, *options = self.cluster.arguments("upgrade", inputs)
        text = " ".join(self.cluster.reprise("plan", file, *options).stdout.split())
        for part in ("pg2 in place", "pg3 is cloned", "slots forgotten", "directory (in the DCS)"):
            assert part in text, text
        command = (LAB, "exec", self.leader, *AS_POSTGRES, "sh", "-c", TRUNCATE)
        self.client = subprocess.Popen(command)
        return inputs

    def verify(self):
        self.cluster.on(self.leader, "touch", "/tmp/enough")
        self.client.wait()
        super().verify()
        assert "Upgraded in place" in self.cluster.reprise("logs", "upgrade", "clone@pg2").stdout

    def assert_layout(self):
        self.assert_tablespace()
        for host in self.cluster.hosts:
            paths = (
                DATA,
                f"{DATA}/pg_wal",
                f"{DATA}/base",
                TABLESPACE,
                f"{DATA}/global/pg_control",
            )
            assert self.cluster.on(host, "stat", "-c%a", *paths).split() == ["750"] * 4 + ["640"]

    def afterwards(self):
        cluster = self.cluster
        self.assert_layout()
        # A replica's former data is whole, although the new version has written since.
        cluster.sql(self.leader, 'UPDATE spaced SET "?column?" = 42; CHECKPOINT')
        assert not cluster.on(
            "pg2", "sh", "-c", f"find {DATA}/pgsql_tmp.before-* -type f -links +1"
        )
        cluster.on(self.leader, "patronictl", "switchover", "--force")
        leader = cluster.leader()
        assert cluster.sql(leader, "SELECT count(*) FROM unlogged") == "0"

        ended = time.time()
        eventually(lambda: time.time() > ended + 1)
        target = restore.written(time.time())
        cluster.sql(leader, "DROP TABLE spaced")
        cluster.start("restore", target=target)
        self.assert_layout()
        self.backrest("check")
