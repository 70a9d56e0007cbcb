"""pgbench, through PgBouncer, gets no error during maintenance."""

import pooled_switchovers
import pytest
from lab_cluster import eventually
from pools import POOLERS, VARIANT, Bench, assert_released, console
from procedures.update import Procedure

pytestmark = pytest.mark.soak
SLOW_START = """cd /usr/lib/postgresql/15/bin; cp -p postgres postgres.real; rm postgres
    printf '#!/bin/sh\\ncase $1 in -D) sleep 3; esac\\nexec $0.real "$@"\\n' >postgres; chmod +x postgres"""


def test_update(cluster):
    procedure = Procedure(cluster)
    if reason := procedure.unavailable():
        pytest.skip(reason)
    with cluster.running({**procedure.lab, **VARIANT}):
        procedure.prepare()
        with Bench(cluster) as bench:
            print(cluster.start("update", pgbouncers=",".join(POOLERS)))
            bench.wait()
        procedure.verify()
        assert_released(cluster)


def test_a_shared_balancer_that_is_slow_to_drop_the_former_leader(cluster):
    """It alternates between the two leaders, and other clients take some of the turns."""
    others = "while :; do : </dev/tcp/pg2/5000; sleep 0.0$((RANDOM % 10)); done"
    with cluster.running(VARIANT):
        cluster.on("pg2", "sed", "-i", "s/fall 2/fall 50/", "/etc/haproxy/haproxy.cfg")
        for host in POOLERS:
            cluster.on(host, "sed", "-i", "s/127.0.0.1/192.0.2.12/", "/etc/pgbouncer/pgbouncer.ini")
            cluster.on(host, "systemctl", "restart", "haproxy", "pgbouncer")
        with Bench(cluster) as bench:
            cluster.on("pg3", "systemd-run", "bash", "-c", others)
            print(cluster.start("switchover", pgbouncers=",".join(POOLERS), max_pause="110s"))
            assert bench.wait() > 40, "the clients must wait until HAProxy drops the former leader"
        assert cluster.leader() != "pg1"
        assert_released(cluster)


def test_a_balancer_that_passes_over_the_stopped_leader(cluster):
    """Every test login reaches the new leader, until the former one returns as a replica."""
    with cluster.running(VARIANT):
        edit = "s/inter 1s fall 2/inter 200ms fall 50/; /mode tcp/a option redispatch 1"
        for host in POOLERS:
            cluster.on(host, "sed", "-i", edit, "/etc/haproxy/haproxy.cfg")
            cluster.on(host, "systemctl", "restart", "haproxy")
        # PgBouncer keeps opening connections, and the former leader is slow to start.
        for host in POOLERS:
            console(host, "SET server_lifetime = 0")
        cluster.on("pg1", "sh", "-ec", SLOW_START)
        with Bench(cluster) as bench:
            print(cluster.start("switchover", pgbouncers=",".join(POOLERS)))
            bench.wait()
        assert cluster.leader() != "pg1"
        assert_released(cluster)


def test_a_slow_health_check_cuts_sessions_off_without_any_run(cluster):
    """With `on-marked-down shutdown-sessions`. PgBouncer's words for that suggest a crash."""
    with cluster.running(VARIANT), Bench(cluster) as bench:
        started = cluster.each("postmaster_start_time")
        cluster.on("pg1", "systemctl", "kill", "--kill-whom=main", "--signal=STOP", "patroni")
        eventually(lambda: "server conn crashed" in bench.errors() + bench.route_logs())
        cluster.on("pg1", "systemctl", "kill", "--kill-whom=main", "--signal=CONT", "patroni")
        assert "primary/pg1 is DOWN" in bench.route_logs()
        assert cluster.each("postmaster_start_time") == started


def test_twenty_switchovers(cluster):
    pooled_switchovers.measure(cluster, 20)
