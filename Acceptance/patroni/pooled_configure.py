"""pooled_configure.py REPRISE: a short sample of patroni/configure and of the pause of the pools.

One uninterrupted run restarts every member, under pgbench in a lab in $PATRONI_LAB.
"""

import signal
import sys

from lab_cluster import Cluster
from pools import Bench
from procedures.configure import Procedure


def main(reprise):
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    cluster = Cluster(reprise)
    procedure = Procedure(cluster)
    with cluster.running(procedure.lab), Bench(cluster, ["pg2"]) as bench:
        cluster.start("configure", **procedure.inputs(None))
        bench.wait()
        procedure.verify()
        assert cluster.leader() != "pg1"
    print("passed: configure, without a client error")


if __name__ == "__main__":
    main(*sys.argv[1:])
