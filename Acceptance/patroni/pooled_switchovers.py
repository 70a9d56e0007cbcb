"""pooled_switchovers.py REPRISE [ROUNDS]: how long PgBouncer's clients wait during a switchover.

Alternates patroni/switchover with a script of the same commands, ROUNDS times each (default 20), under
pgbench in a lab in $PATRONI_LAB. Fails at a client's first error.
"""

import os
import shlex
import signal
import statistics
import sys

from lab_cluster import Cluster
from pools import POOLERS, VARIANT, Bench, psql


def by_hand(cluster):
    """What a careful person types on the leader, without the time for typing."""

    def on_each(command):
        return " & ".join(map(command, POOLERS)) + " & wait"

    def send(host, word):
        return shlex.join(psql(host, "pgbouncer", word))

    def resume(host):
        probe = shlex.join(psql(host, "postgres", "SELECT pg_is_in_recovery()", port=5000))
        leads = " && ".join([f'[ "$({probe})" = f ]'] * 4)
        return f"{{ until {leads}; do sleep 0.05; done; {send(host, 'RESUME')}; }}"

    leader = cluster.leader()
    cluster.sql(leader, "CHECKPOINT")
    # Not patronictl, whose start would count as part of the pause.
    candidate = next(host for host in cluster.hosts if host != leader)
    body = shlex.quote(f'{{"leader": "{leader}", "candidate": "{candidate}"}}')
    switch = f"curl -fsS -u patroni:lab-rest-password -d {body} https://{leader}:8008/switchover"
    script = [on_each(lambda host: send(host, "PAUSE")), switch, on_each(resume)]
    cluster.on(leader, "sh", "-ec", "\n".join(script))


def measure(cluster, rounds):
    ways = {
        "runbook": lambda: cluster.start("switchover", pgbouncers=",".join(POOLERS)),
        "by hand": lambda: by_hand(cluster),
    }
    waits = {way: [] for way in ways}
    with cluster.running(VARIANT), Bench(cluster) as bench:
        for number in range(rounds):
            # Each way goes first in half of the rounds.
            for way in sorted(ways, reverse=number % 2 == 1):
                former = cluster.leader()
                bench.wait()
                ways[way]()
                assert cluster.leader() != former
                waits[way].append(bench.wait())
                load = os.getloadavg()[0]
                print(f"{number + 1}, {way}: {waits[way][-1]:.2f} s, load {load:.1f}", flush=True)
    for name, figure in (("median", statistics.median), ("longest", max)):
        ours, theirs = (figure(waits[way]) for way in ways)
        print(f"{name} wait: {ours:.2f} s, by hand {theirs:.2f} s, ratio {ours / theirs:.2f}")
    print(f"no client error in {rounds} switchovers each way")


def main(reprise, rounds="20"):
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    measure(Cluster(reprise), int(rounds))


if __name__ == "__main__":
    main(*sys.argv[1:])
