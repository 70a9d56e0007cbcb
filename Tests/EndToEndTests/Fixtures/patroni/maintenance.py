"""maintenance.py REPRISE test|measure [NAME...]: runs maintenance runbooks under a writing client.

`test` kills and resumes each run, and checks that no acknowledged write is lost. `measure` compares
the write outage of uninterrupted runs with the same commands by hand, ROUNDS times (default 3).
Each NAME is a module of procedures/ (default: all), and gets a new lab in $PATRONI_LAB.
"""

import importlib
import os
import signal
import statistics
import sys
from pathlib import Path

from interruptions import InterruptedRun
from lab_cluster import Cluster, eventually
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


def test(name, procedure):
    cluster = procedure.cluster
    run = InterruptedRun(cluster, procedure.stride, procedure.kills_every_task)
    with cluster.running(procedure.lab):
        writer = perform(procedure, lambda i: run.complete(cluster.arguments(procedure.runbook, i)))
        assert run.kills >= LEAST_KILLS and run.kills_in_flight(), run.kills
        procedure.afterwards()
    print(
        f"passed: {name}: {run.kills} kills ({run.kills_in_flight()} in steps with an action)",
        f"in {len(run.events)} events, {len(writer.acknowledged)} writes",
    )


def measure(name, procedure):
    if not procedure.by_hand:
        return
    cluster = procedure.cluster
    ways = {
        "runbook": lambda inputs: cluster.start(procedure.runbook, **inputs),
        "by hand": procedure.by_hand,
    }
    outages = {way: [] for way in ways}
    for _ in range(int(os.environ.get("ROUNDS", 3))):
        for way, act in ways.items():
            with cluster.running(procedure.lab):
                outages[way].append(perform(procedure, act).outage())
            print(f"{name}, {way}: {outages[way][-1]:.2f} s")
    ours, theirs = map(statistics.median, outages.values())
    print(f"{name}: median {ours:.2f} s, by hand {theirs:.2f} s, ratio {ours / theirs:.2f}")


def main(reprise, mode, *names):
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    modules = sorted(file.stem for file in Path(__file__).parent.glob("procedures/*.py"))
    for name in names or modules:
        procedure = importlib.import_module("procedures." + name).Procedure(Cluster(reprise))
        if reason := procedure.unavailable():
            print(f"skipped: {name}: {reason}")
        else:
            {"test": test, "measure": measure}[mode](name, procedure)


if __name__ == "__main__":
    main(*sys.argv[1:])
