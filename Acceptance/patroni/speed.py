"""speed.py REPRISE [ROUNDS]: a switchover beside patronictl.

The two ways take turns, ROUNDS times each (default 9), in one quiet lab in $PATRONI_LAB.
"""

import signal
import statistics
import sys
import time

from lab_cluster import Cluster
from writer import Writer

STREAMS = """until [ "$(/usr/lib/postgresql/15/bin/psql -XAt -h $0 -U postgres \
  -c "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")" = 2 ]; do sleep 0.1; done"""


def timed(act):
    began = time.monotonic()
    act()
    return time.monotonic() - began


def compare(ways, rounds):
    """Each way returns its figures by name."""
    figures = {way: [] for way in ways}
    for number in range(rounds):
        for way in sorted(ways, reverse=number % 2 == 1):
            figures[way].append(ways[way]())
    for name in next(iter(figures.values()))[0]:
        ours, theirs = (statistics.median(one[name] for one in figures[way]) for way in ways)
        print(f"{name}: {ours:.2f} s, {[*ways][1]} {theirs:.2f} s, ratio {ours / theirs:.2f}")


def switchovers(cluster, rounds):
    def by_hand(former, successor):
        script = f"patronictl switchover --force --candidate $0 && {STREAMS}"
        cluster.on(
            former, "env", "PGPASSWORD=lab-superuser-password", "sh", "-c", script, successor
        )

    def measured(switch):
        former = cluster.leader()
        successor = next(host for host in cluster.hosts if host != former)
        with Writer(cluster) as writer:
            seconds = timed(lambda: switch(former, successor))
            writer.wait()
        assert cluster.leader() == successor
        assert set(writer.acknowledged) <= writer.stored(successor)
        return {"switchover": seconds, "gap in writes": writer.outage()}

    ways = {
        "runbook": lambda: measured(lambda _, to: cluster.start("switchover", candidate=to)),
        "patronictl": lambda: measured(by_hand),
    }
    compare(ways, rounds)


def main(reprise, rounds="9"):
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    cluster = Cluster(reprise)
    with cluster.running({}):
        switchovers(cluster, int(rounds))


if __name__ == "__main__":
    main(*sys.argv[1:])
