"""pgbench, through PgBouncer, gets no error during maintenance."""

import pooled_switchovers
import pytest
from pools import POOLERS, VARIANT, Bench, assert_released
from procedures.update import Procedure

pytestmark = pytest.mark.soak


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


def test_twenty_switchovers(cluster):
    pooled_switchovers.measure(cluster, 20)
