"""layouts.py REPRISE [NAME...]: runs some of outages.py on each installation of layouts.sh.

Each gets a new lab in $PATRONI_LAB. The name `interrupted` kills and resumes patroni/repair instead.
"""

import signal
import sys

import outages
from interruptions import InterruptedRun
from lab_cluster import Cluster, eventually, run
from writer import Writer

# The variables for `lab up`, and the outages.
LAYOUTS = {
    "debian-instance": ({}, "healthy replica-stopped wal-removed"),
    "debian": ({}, "healthy all-stopped"),
    "autobase": ({"LAB_VARIANTS": "split"}, "healthy wal-removed restart-loop all-stopped"),
    "secured": ({}, "healthy wal-removed paused"),
    "variables": ({}, "healthy all-stopped wal-removed"),
    "five-members": ({"LAB_MEMBERS": "5"}, "healthy replica-stopped wal-removed"),
}


def interrupted(cluster):
    """A replica is cloned under a writing client; then a stopped cluster is started."""
    with cluster.running({}):
        with Writer(cluster) as writer:
            outages.lab("wal-removed")
            repair_with_kills(cluster, "wal-removed")
            writer.wait()
        outages.lab("settle")
        outages.lab("all-stopped")
        repair_with_kills(cluster, "all-stopped")
        for host in cluster.hosts:
            eventually(lambda host=host: writer.acknowledged.keys() <= writer.stored(host))


def repair_with_kills(cluster, name):
    repair = InterruptedRun(cluster, 5, every_task=False)
    repair.complete(cluster.arguments("repair", {"patience": "3m"}))
    assert repair.kills >= 10, repair.kills
    print(f"passed: {name}: {repair.kills} kills ({repair.kills_in_flight()} during actions)")


def main(reprise, *names):
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    for name in names or [*LAYOUTS, "interrupted"]:
        cluster = Cluster(reprise)
        if name == "interrupted":
            interrupted(cluster)
        else:
            variables, cases = LAYOUTS[name]
            with cluster.running(variables):
                run(outages.HERE / "layouts.sh", name)
                outages.main(reprise, *cases.split())
        print("passed:", name)


if __name__ == "__main__":
    main(*sys.argv[1:])
