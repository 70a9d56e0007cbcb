"""maintenance.py REPRISE measure [NAME...]: runs maintenance runbooks under a writing client.

Compares the write outage and the time without failover of uninterrupted runs with the same commands by
hand, ROUNDS times (default 3), with a table of each of the SIZES in MB (default: none).
Each NAME is a module of procedures/ (default: all), and gets a new lab in $PATRONI_LAB.
"""

import contextlib
import os
import signal
import statistics
import sys
import threading
import time

from interruptions import InterruptedRun
from lab_cluster import Cluster, eventually
from procedure import NAMES, load
from writer import Writer

LEAST_KILLS = 10


def perform(procedure, act):
    """Does act(inputs) under a writing client, checks the result and returns the client."""
    cluster = procedure.cluster
    procedure.prepare()
    with Writer(cluster) as writer:
        inputs = procedure.inputs(writer)
        timeline = cluster.timeline()
        act(inputs)
        procedure.verify()
        writer.wait()
    if procedure.switchovers is not None:
        assert cluster.timeline() - timeline == procedure.switchovers
    kept = procedure.kept(writer)
    assert kept
    lost = kept - writer.stored(cluster.upstream or cluster.leader())
    assert not lost, f"acknowledged writes were lost: {sorted(lost)}"
    for host in cluster.hosts:
        eventually(lambda host=host: kept <= writer.stored(host))
    return writer


def kill_and_resume(procedure):
    cluster = procedure.cluster
    run = InterruptedRun(cluster, procedure.stride, procedure.kills_every_task)
    writer = perform(procedure, lambda i: run.complete(cluster.arguments(procedure.runbook, i)))
    assert run.kills >= LEAST_KILLS and run.kills_in_flight(), run.kills
    procedure.afterwards()
    print(
        f"{run.kills} kills ({run.kills_in_flight()} in steps with an action)",
        f"in {len(run.events)} events, {len(writer.acknowledged)} writes",
    )


def add_table(cluster, megabytes):
    if not megabytes:
        return
    leader = cluster.leader()
    rows = f"SELECT n, repeat('x', 970) FROM generate_series(1, {megabytes * 1024}) n"
    for statement in (f"CREATE TABLE bulk AS {rows}", "VACUUM FREEZE ANALYZE bulk", "CHECKPOINT"):
        cluster.sql(leader, statement)
    is_idle = """SELECT bool_and(replay_lsn = pg_current_wal_lsn())
        AND NOT EXISTS (SELECT FROM pg_ls_archive_statusdir() WHERE name ~ 'ready') FROM pg_stat_replication"""
    eventually(lambda: cluster.sql(leader, is_idle) == "t")
    for host in cluster.hosts:
        cluster.sql(host, "CHECKPOINT")


class PauseWatch:
    """The time from the pause until it has ended and a replica streams."""

    def __init__(self, cluster):
        self.cluster, self.seconds = cluster, 0

    def during(self, act):
        def watched(inputs):
            self.is_over = False
            watcher = threading.Thread(target=self.watch)
            watcher.start()
            try:
                act(inputs)
            finally:
                self.is_over = True
                watcher.join()

        return watched

    def watch(self):
        began = None
        while not self.is_over:
            with contextlib.suppress(AssertionError):
                status = self.cluster.status("pg1")
                states = [sender["state"] for sender in status.get("replication", [])]
                if status.get("pause"):
                    began = began or time.monotonic()
                elif began and "streaming" in states:
                    self.seconds = time.monotonic() - began
                    return
            time.sleep(0.25)


def measure(name, procedure):
    if not procedure.by_hand:
        return
    cluster = procedure.cluster
    ways = {
        "runbook": lambda inputs: cluster.start(procedure.runbook, **inputs),
        "by hand": procedure.by_hand,
    }
    for size in map(int, os.environ.get("SIZES", "0").split()):
        times = {way: [] for way in ways}
        for _ in range(int(os.environ.get("ROUNDS", 3))):
            for way, act in ways.items():
                with cluster.running({**procedure.lab, "LAB_DISK": f"{1024 + 5 * size}M"}):
                    add_table(cluster, size)
                    pause = PauseWatch(cluster)
                    outage = perform(procedure, pause.during(act)).outage()
                times[way].append((outage, pause.seconds))
                print(f"{name}, {size} MB, {way}: {outage:.2f} s, {pause.seconds:.2f} s")
        for index, what in enumerate(("outage", "without failover")):
            ours, theirs = (statistics.median(t[index] for t in times[way]) for way in ways)
            if theirs:
                print(f"{name}, {size} MB, {what}: {ours:.2f} s, by hand {theirs:.2f} s", end=", ")
                print(f"ratio {ours / theirs:.2f}")


def main(reprise, mode, *names):
    if mode != "measure":
        sys.exit(__doc__)
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    for name in names or NAMES:
        procedure = load(name, Cluster(reprise))
        if reason := procedure.unavailable():
            print(f"skipped: {name}: {reason}")
        else:
            measure(name, procedure)


if __name__ == "__main__":
    main(*sys.argv[1:])
