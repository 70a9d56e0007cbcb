"""In the first site's lab, a backup is verified, and a member is removed and added again. The engine
is killed during the addition.
"""

import pytest
from first_site import DATA, MEMBERS, Procedures, configure, inside, leader, on, sql
from lab_cluster import ROOT, eventually, run

pytestmark = pytest.mark.soak

RAFT = "/opt/keybuzz/postgres/raft"
CONFIG = "/opt/keybuzz/patroni/config/patroni.yml"


class Site(Procedures):
    def reprise(self, *arguments, status=0):
        done = run(*self.command, *arguments, "--yes", "--state=/root/procedures", status=status)
        return " ".join((done.stdout + done.stderr).split())

    def start(self, runbook, status=0, **inputs):
        given = [f"--input={name}={value}" for name, value in inputs.items()]
        file = ROOT / f"runbooks/patroni/{runbook}.runbook"
        return self.reprise("run", file, "--inventory=/root/members.txt", *given, status=status)

    def verify_backup(self):
        """Each host has a repository of its own, so the leader restores."""
        self.restart()
        primary = leader()
        inside(primary, "pgbackrest", "--stanza=site", "stanza-create")
        inside(primary, "pgbackrest", "--stanza=site", "--type=full", "backup")
        sql(primary, "CREATE TABLE proof AS SELECT 7")
        sql(primary, "SELECT pg_switch_wal()")
        text = self.start("verify-backup", member=primary, query="SELECT (TABLE proof) = 7")
        assert f"restores, on {primary}" in text, text
        assert not on(primary, "find", DATA, "-name", "*verify*")
        configure(archive_command="true")

    def replace(self):
        primary = leader()
        host = next(one for one in reversed(MEMBERS) if one != primary)
        is_enabled = ("systemctl", "is-enabled", "patroni-docker")
        self.start("remove-member", member=host)
        assert on(host, *is_enabled, status=1) == "disabled"
        assert not on(host, "docker", "ps", "-q")
        assert sql(primary, "SELECT count(*) FROM pg_replication_slots") == "1"
        assert "has a container patroni already" in self.start("add-member", 1, member=host)
        on(host, "sh", "-ec", f"docker rm patroni; rm -r {DATA}/* {RAFT}/* {CONFIG}")
        self.interrupted("add-member", "configure", member=host)
        eventually(lambda: sql(primary, "SELECT count(*) FROM pg_stat_replication") == "2")


def test_backup_is_verified_and_member_replaced(site_lab, program):
    site = Site(program)
    site.verify_backup()
    site.replace()
