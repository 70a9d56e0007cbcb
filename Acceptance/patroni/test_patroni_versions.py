"""Repair, restart and upgrade on the oldest and the newest versions."""

import shutil
import time
from typing import NamedTuple

import pytest
from lab_cluster import LAB, eventually, run
from writer import Writer

pytestmark = pytest.mark.soak


class Stack(NamedTuple):
    # Variables for `lab up`.
    lab: dict
    upgrade_to: int
    # Of the new version.
    data: str
    bin: str


STACKS = {
    "oldest": Stack(
        {"LAB_PATRONI": "3.0.0", "LAB_PYTHON": "3.9", "LAB_POSTGRES": "13", "LAB_VARIANTS": "pgdg"},
        14,
        "/var/lib/pgsql/14/data",
        "/usr/pgsql-14/bin",
    ),
    "newest": Stack(
        {"LAB_POSTGRES": "17", "LAB_VARIANTS": "sid"},
        18,
        "/var/lib/postgresql/18/main",
        "/usr/lib/postgresql/18/bin",
    ),
}


def repair_starts_a_stopped_member(cluster, stack):
    cluster.on("pg3", "systemctl", "stop", "patroni")
    text = cluster.start("repair")
    assert "patroni-stopped" in text, text
    cluster.leader()


def restart_lowers_a_limit(cluster, stack):
    timeline = cluster.timeline()
    # Logical decoding is for the upgrade.
    cluster.configure(postgresql={"parameters": {"max_connections": 50, "wal_level": "logical"}})
    eventually(lambda: all(cluster.each("pending_restart")))
    text = cluster.start("restart")
    assert "streaming" in text and "not streaming" not in text, text
    assert {cluster.sql(host, "SHOW max_connections") for host in cluster.hosts} == {"50"}
    assert cluster.timeline() == timeline


def restart_switches_over(cluster, stack):
    former = cluster.leader()
    cluster.start("restart")
    assert cluster.leader() != former


def upgrade(cluster, stack, **inputs):
    leader = cluster.leader()
    text = cluster.start("upgrade", version=stack.upgrade_to, **inputs)
    assert "is cloned" not in text and cluster.leader() == leader, text
    assert {number // 10000 for number in cluster.each("server_version")} == {stack.upgrade_to}
    assert {cluster.sql(host, "SHOW data_directory") for host in cluster.hosts} == {stack.data}


def upgrade_brings_a_replica_back_after_the_pause(cluster, stack):
    """Without copies, the last replica waits for the other one, which ends the pause."""
    upgrade(cluster, stack, keep_copies="false")


def upgrade_keeps_only_a_slot_that_is_read(cluster, stack):
    leader = cluster.leader()
    # Only the new version knows this parameter.
    early = {"parameters": {"max_active_replication_origins": 20}}
    cluster.configure(ignore_slots=[{"type": "logical"}], postgresql=early)
    eventually(lambda: "ignore_slots" in cluster.on(leader, "cat", dynamic_file(cluster, leader)))
    cluster.sql(leader, "CREATE PUBLICATION everything FOR ALL TABLES")
    cluster.sql(leader, "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')")
    cluster.refuses("no consumer reads the logical slots feed", "upgrade", version=stack.upgrade_to)
    consumer = f"""{stack.bin}/pg_recvlogical -h /run/postgresql -d postgres --slot feed --start
        -f /dev/null --fsync-interval 1 --status-interval 1 -o proto_version=1 -o publication_names=everything"""
    cluster.on(leader, "systemd-run", "--unit=feed", "--uid=postgres", *consumer.split())
    query = "SELECT active FROM pg_replication_slots WHERE slot_name = 'feed'"
    eventually(lambda: cluster.sql(leader, query) == "t")
    upgrade(cluster, stack)
    assert cluster.sql(leader, query) == "t"
    cluster.on(leader, "systemctl", "stop", "feed")
    # Once this member is a replica, Patroni would log an error about the slot in every loop.
    eventually(lambda: cluster.sql(leader, "SELECT pg_drop_replication_slot('feed')") == "")
    assert cluster.sql(leader, "SHOW max_active_replication_origins") == "20"


def dynamic_file(cluster, host):
    return cluster.sql(host, "SHOW data_directory") + "/patroni.dynamic.json"


def diagnosis_is_healthy(cluster, stack):
    cluster.start("diagnose")


# The order lets both 13 and 18 see a repair and a restart.
STEPS = {
    "oldest": (
        repair_starts_a_stopped_member,
        restart_lowers_a_limit,
        restart_switches_over,
        upgrade_brings_a_replica_back_after_the_pause,
        diagnosis_is_healthy,
    ),
    "newest": (
        restart_lowers_a_limit,
        upgrade_keeps_only_a_slot_that_is_read,
        repair_starts_a_stopped_member,
        restart_switches_over,
        diagnosis_is_healthy,
    ),
}


def versions(cluster):
    status = cluster.status("pg1")
    major, minor = divmod(status["server_version"], 10000)
    etcd = cluster.on("pg1", "etcd", "--version").split()[2]
    backrest = cluster.on("pg1", "pgbackrest", "version")
    return f"Patroni {status['patroni']['version']}, PostgreSQL {major}.{minor}, etcd {etcd}, {backrest}"


@pytest.mark.skipif(not shutil.which("micromamba"), reason="needs micromamba")
@pytest.mark.parametrize("name", STACKS)
def test_versions(cluster, name):
    stack = STACKS[name]
    with cluster.running(stack.lab):
        run(LAB, "install", str(stack.upgrade_to))
        print(versions(cluster))
        with Writer(cluster) as writer:
            for step in STEPS[name]:
                began = time.monotonic()
                step(cluster, stack)
                writer.wait()
                print(f"{step.__name__}: {time.monotonic() - began:.0f} s")
        for host in cluster.hosts:
            eventually(lambda host=host: writer.acknowledged.keys() <= writer.stored(host))
        print(f"{versions(cluster)}, {len(writer.acknowledged)} writes")
