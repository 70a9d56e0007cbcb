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
            # These tell whether a route broke because of the run.
            for host in POOLERS:
                print(cluster.on(host, "journalctl", "-u", "haproxy", "-u", "pgbouncer"))
            bench.wait()
        procedure.verify()
        assert_released(cluster)


def test_twenty_switchovers(cluster):
    pooled_switchovers.measure(cluster, 20)
