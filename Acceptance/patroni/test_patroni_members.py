"""Members of a cluster are added, removed and replaced."""

import pytest
from lab_cluster import LAB, eventually, run
from membership import CONFIG, SLOTS, address, assert_members, assert_no_password, voters
from writer import Writer

pytestmark = pytest.mark.soak

DATA = "/var/lib/postgresql/15/main"
# Debian's way: variables in /etc/default/etcd.
WITH_VARIABLES = """
    printf '[Service]\\nEnvironmentFile=-/etc/default/etcd\\nExecStart=/usr/bin/etcd\\n[Install]\\nWantedBy=multi-user.target\\n' \\
      >/etc/systemd/system/etcd.service
    systemctl daemon-reload
    test -e /etc/etcd.yml || exit 0
    sed -E 's/^([^:]*): /ETCD_\\U\\1=/; :a; s/^([^=]*)-/\\1_/; ta' /etc/etcd.yml >/etc/default/etcd
    systemctl restart etcd
"""


def replace_a_lost_host(cluster, lost):
    """Afterwards the cluster survives a restart of everything, and then the loss of another host."""
    left = [host for host in cluster.hosts if host != lost]
    cluster.configure(synchronous_mode=True)
    eventually(lambda: any(cluster.each("sync_standby")))
    with Writer(cluster) as writer:
        run(LAB, "lose", lost)
        cluster.hosts = left
        cluster.leader()
        cluster.list_in_inventory(*left, "pg4")
        cluster.refuses("patroni/remove-member first", "add-member", member="pg4")
        cluster.list_in_inventory(*left)
        replica = next(host for host in left if host != cluster.leader())
        cluster.refuses("the last synchronous standby", "remove-member", member=replica)
        cluster.list_in_inventory(*left, lost)
        cluster.start("remove-member", member=lost)
        assert_members(cluster, *left)
        cluster.list_in_inventory(*left, "pg4")
        assert_no_password(cluster, cluster.start("add-member", member="pg4"))
        assert_members(cluster, *left, "pg4")
        writer.wait()
        assert set(writer.acknowledged) <= writer.stored(cluster.leader())
        for host in cluster.hosts:
            run(LAB, "power-cut", host)
        eventually(lambda: any(cluster.each("sync_standby")))
        assert_members(cluster, *left, "pg4")
        cluster.start("diagnose")
        run(LAB, "lose", left[0])
        writer.wait()


def etcd(cluster):
    replace_a_lost_host(cluster, "pg1")


def raft(cluster):
    replace_a_lost_host(cluster, "pg3")


def refusals(cluster):
    """Then a failure that is rolled back, and a member that comes and goes, with etcd's variables."""
    three = list(cluster.hosts)
    cluster.refuses("run patroni/switchover first", "remove-member", member="pg1")
    cluster.refuses("knows nothing of pg7", "remove-member", member="pg7")
    cluster.refuses("once the inventory lists pg4", "add-member", member="pg4")
    cluster.refuses("is a member already", "add-member", member="pg2")
    cluster.on("pg2", "systemctl", "stop", "etcd")
    cluster.refuses("would lose its quorum", "remove-member", member="pg3")
    cluster.on("pg2", "systemctl", "start", "etcd")
    cluster.list_in_inventory("pg1", "pg2")
    cluster.refuses("does not reach its host", "remove-member", member=address("pg3"))

    for host in cluster.all_hosts:
        cluster.on(host, "sh", "-ec", WITH_VARIABLES)
        eventually(lambda: cluster.on("pg1", "etcdctl", "endpoint", "health", "--cluster") or True)
    cluster.list_in_inventory(*cluster.all_hosts)
    cluster.refuses("has a member pg2 already", "add-member", member="pg4", member_name="PG2")
    cluster.refuses(
        "not an address of this", "add-member", member="pg4", member_address="192.0.2.9"
    )
    for spoil, mend, reason in (
        (f"mkdir -p {DATA}/x", f"rmdir {DATA}/x", f"{DATA} is not empty"),
        ("mv /etc/patroni/rest.key /root", "mv /root/rest.key /etc/patroni", "rest.key is missing"),
    ):
        cluster.on("pg4", "sh", "-c", spoil)
        cluster.refuses(reason, "add-member", member="pg4")
        cluster.on("pg4", "sh", "-c", mend)

    files = ("sh", "-c", "ls /etc/patroni /etc/default; cat /etc/default/etcd")
    before = cluster.on("pg4", *files)
    cluster.on("pg4", "chmod", "-x", "/usr/bin/etcd")
    text = cluster.start("add-member", status=1, member="pg4", join_etcd="yes", start_time="5s")
    assert "A learner costs no quorum" in " ".join(text.split()), text
    assert voters(cluster, "pg1") == set(map(address, three))
    cluster.reprise("rollback", "add-member", "--yes")
    assert address("pg4") not in cluster.on("pg1", "etcdctl", "member", "list")
    assert cluster.on("pg4", *files) == before
    cluster.on("pg4", "chmod", "+x", "/usr/bin/etcd")

    _, file, _, *options = cluster.arguments("add-member", {"member": "pg4"})
    preview = cluster.reprise("plan", file, *options, "--full").stdout
    text = cluster.start("add-member", member="pg4", join_etcd="yes", like="pg2")
    assert_members(cluster, *three, "pg4")
    assert_no_password(cluster, preview, text)
    cluster.start("remove-member", member="pg4")
    assert_members(cluster, *three)
    cluster.on("pg4", "test", "-e", CONFIG)


def local_etcd(cluster):
    """Each Patroni knows only the etcd beside it. Then the new member's Patroni crashes."""
    three = list(cluster.hosts)
    for host in three:
        cluster.edit(host, "s/^  hosts: .*/  host: 127.0.0.1:2379/")
    cluster.list_in_inventory(*cluster.all_hosts)
    cluster.refuses("can't reach the DCS", "add-member", member="pg4")
    hba = f"{DATA}/pg_hba.conf"
    cluster.on("pg3", "sed", "-i", f"1i host replication all {address('pg4')}/32 reject", hba)
    cluster.sql("pg3", "SELECT pg_reload_conf()")
    cluster.refuses("can't replicate from pg3", "add-member", member="pg4", join_etcd="yes")
    cluster.on("pg3", "sed", "-i", "1d", hba)
    cluster.sql("pg3", "SELECT pg_reload_conf()")
    cluster.start("add-member", member="pg4", join_etcd="yes")
    assert voters(cluster, "pg4") == set(map(address, cluster.all_hosts))

    cluster.on("pg4", "systemctl", "kill", "--kill-whom=main", "--signal=KILL", "patroni")
    eventually(lambda: "pg4" not in cluster.rest("pg1", "/cluster"))
    cluster.start("remove-member", member="pg4")
    cluster.on("pg4", "pgrep", "-x", "postgres", status=1)
    assert cluster.sql("pg1", SLOTS).split() == ["pg2", "pg3"]


def by_address(cluster):
    """The DCS has forgotten the dead member's name, and a backup tool has a slot."""
    cluster.configure(ignore_slots=[{"name": "barman"}])
    cluster.configure(postgresql={"parameters": {"synchronous_standby_names": "ANY 2 (pg2,pg3)"}})
    quorum = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
    eventually(lambda: cluster.sql("pg1", quorum) == "2")
    cluster.refuses("commits would wait for pg3", "remove-member", member="pg3")
    cluster.configure(postgresql={"parameters": {"synchronous_standby_names": None}})
    cluster.sql("pg1", "SELECT pg_create_physical_replication_slot('barman')")
    run(LAB, "lose", "pg3")
    eventually(lambda: "pg3" not in cluster.rest("pg1", "/cluster"))
    eventually(lambda: cluster.sql("pg1", "SELECT count(*) FROM pg_stat_replication") == "1")
    cluster.list_in_inventory("pg1", "pg2")
    cluster.start("remove-member", member=address("pg3"))
    assert cluster.sql("pg1", SLOTS).split() == ["barman", "pg2"]
    assert voters(cluster, "pg1") == {address("pg1"), address("pg2")}


def exited(cluster):
    """A resume starts the new Patroni again, unless it has been disabled, as by remove-member."""
    limit = "/etc/systemd/system/patroni.service.d/limit.conf"
    cluster.on("pg4", "install", "-D", "/dev/stdin", limit, input="[Service]\nRuntimeMaxSec=0.2\n")
    cluster.on("pg4", "systemctl", "daemon-reload")
    cluster.list_in_inventory(*cluster.all_hosts)
    text = cluster.start("add-member", status=1, member="pg4", join_etcd="no", start_time="20s")
    assert "read Patroni's log on pg4" in text, text
    cluster.on("pg4", "rm", limit)
    cluster.on("pg4", "systemctl", "disable", "patroni")
    done = cluster.reprise("resume", "add-member", status=1)
    assert "stopped and disabled" in done.stdout + done.stderr, done
    cluster.on("pg4", "systemctl", "is-active", "patroni", status=3)
    cluster.on("pg4", "systemctl", "enable", "patroni")
    cluster.reprise("resume", "add-member")
    cluster.hosts = cluster.all_hosts
    cluster.leader()


@pytest.mark.parametrize("scenario", (etcd, raft, refusals, local_etcd, by_address, exited))
def test_members(cluster, scenario):
    with cluster.running({"LAB_SPARES": "1", "LAB_VARIANTS": "raft" * (scenario is raft)}):
        scenario(cluster)
