"""No runbook takes data that may be the only copy."""

import time

import outages
import pytest
from lab_cluster import eventually
from procedures.restore import written
from replacing import TABLESPACE, Replacing

pytestmark = pytest.mark.soak

DATA, WAL = "/var/lib/postgresql/15/main", "/srv/wal/15/main"
REPLICAS = ("pg2", "pg3")
PG_CTL = "/usr/lib/postgresql/15/bin/pg_ctl"
# In front of setpriv, it fails the command `rejoin` before that begins.
NO_CLONE = """#!/bin/sh
for word; do test "$word" != rejoin || exit 1; done
exec /usr/bin/setpriv "$@"
"""


class Scenarios(Replacing):
    def repair(self) -> None:
        """pg3 has lost its WAL, and has a table that the leader has dropped since."""
        cluster = self.cluster
        self.add_tablespace()
        cluster.sql("pg1", "CREATE TABLE dropped TABLESPACE fast AS SELECT 42")
        eventually(lambda: cluster.sql("pg3", "TABLE dropped") == "42")
        file = cluster.sql("pg3", "SELECT pg_relation_filepath('dropped')")
        outages.lab("wal-removed")
        cluster.sql("pg1", "DROP TABLE dropped")

        def refuses(reason: str) -> None:
            cluster.refuses(reason, "repair", patience="2m")
            assert cluster.sql("pg3", "TABLE dropped") == "42"

        delay = "SHOW recovery_min_apply_delay"
        cluster.edit("pg3", "/^postgresql:/a\\  recovery_conf: {recovery_min_apply_delay: 8h}")
        eventually(lambda: cluster.sql("pg3", delay) == "8h")
        refuses("delayed-replica-stranded")
        cluster.edit("pg3", "/recovery_conf/d")
        eventually(lambda: cluster.sql("pg3", delay) == "0")

        # There is room for a second copy of the replica, but not for the leader's larger database.
        ballast = "/var/lib/postgresql/ballast"
        free = int(cluster.on("pg3", "df", "--output=avail", "-B1", DATA).split()[1])
        cluster.on("pg3", "fallocate", "-l", str(free - (200 << 20)), ballast)
        cluster.on("pg1", "fallocate", "-l", "100M", f"{DATA}/base/grown")
        refuses("MiB free and needs")
        cluster.on("pg3", "rm", ballast)
        cluster.on("pg1", "rm", f"{DATA}/base/grown")

        cluster.on("pg3", "mount", "--bind", TABLESPACE, TABLESPACE)
        refuses(f"{TABLESPACE} is a mount point")
        cluster.on("pg3", "umount", "--lazy", TABLESPACE)

        text = cluster.start("repair", patience="2m")
        suffix = ".before-" + cluster.events("repair")[0]["run"]
        for directory in (DATA, WAL, TABLESPACE):
            assert directory + suffix in text, text
        former = [f"{DATA}{suffix}/{name}" for name in ("pg_wal", file)]
        wal, table = cluster.on("pg3", "realpath", "-e", *former).split()
        assert wal == WAL + suffix and table.startswith(TABLESPACE + suffix), (wal, table)
        assert cluster.on("pg3", "readlink", f"{DATA}/pg_wal") == WAL
        assert cluster.leader() == "pg1"
        self.assert_tablespace()

        outages.lab("wal-removed")
        cluster.start("repair", patience="2m", delete_data="true")
        suffix = ".before-" + cluster.events("repair")[0]["run"]
        assert not cluster.on("pg3", "find", "/var/lib/postgresql", "/srv", "-name", "*" + suffix)
        assert cluster.leader() == "pg1"
        self.assert_tablespace()

    def restore(self) -> None:
        """The primary is down before the first clone, and somebody resumes Patroni."""
        cluster = self.cluster
        self.backrest("--type=full", "backup")
        ended = time.time()
        eventually(lambda: time.time() > ended + 1)
        target = written(time.time())
        cluster.sql("pg1", "CREATE TABLE mistake ()")
        for host in REPLICAS:
            cluster.on(host, "install", "/dev/stdin", "/usr/local/bin/setpriv", input=NO_CLONE)
        # Without copies, pg3 is cloned last, under a Patroni that is no longer paused.
        inputs = {"target": target, "keep_copies": "false", "backup": "false", "patience": "20s"}
        text = cluster.start("restore", status=1, **inputs)
        assert "clone on pg2" in text and "PAUSED by this run" in text, text
        for host in REPLICAS:
            cluster.on(host, "rm", "/usr/local/bin/setpriv")
        cluster.on("pg1", "systemctl", "stop", "patroni")
        self.postgres("pg1", PG_CTL, "stop", "-D", DATA)
        text = " ".join(cluster.start("diagnose", status=1).split())
        assert "Do not resume Patroni by hand" in text, text

        cluster.on("pg2", "patronictl", "resume")
        for host in REPLICAS:
            idle = ("journalctl", "-u", "patroni", "--grep", "system ID is invalid")
            eventually(lambda host=host, idle=idle: cluster.on(host, *idle))
        done = cluster.reprise("resume", "restore", "--yes", status=1)
        assert "Writes are accepted NOWHERE" in done.stdout + done.stderr, done
        cluster.on("pg1", "systemctl", "start", "patroni")
        eventually(lambda: cluster.rest("pg1", "/primary"))
        cluster.reprise("resume", "restore", "--yes")
        assert cluster.leader() == "pg1"
        for host in cluster.hosts:
            assert cluster.sql(host, "SELECT to_regclass('mistake') IS NULL") == "t"


def test_repair(cluster):
    with cluster.running({"LAB_VARIANTS": "split"}):
        Scenarios(cluster).repair()


def test_restore(cluster):
    with cluster.running({}):
        Scenarios(cluster).restore()
