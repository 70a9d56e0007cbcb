"""pooled_update.py REPRISE: patroni/update under pgbench through PgBouncer, in a lab in $PATRONI_LAB."""

import signal
import sys

from lab_cluster import Cluster
from pools import POOLERS, VARIANT, Bench, assert_released
from procedures.update import Procedure


def main(reprise):
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    cluster = Cluster(reprise)
    procedure = Procedure(cluster)
    if reason := procedure.unavailable():
        sys.exit(reason)
    with cluster.running({**procedure.lab, **VARIANT}):
        procedure.prepare()
        with Bench(cluster) as bench:
            cluster.start("update", pgbouncers=",".join(POOLERS))
            bench.wait()
        procedure.verify()
        assert_released(cluster)
    print("passed: update, without a client error")


if __name__ == "__main__":
    main(*sys.argv[1:])
