"""What can happen to a cluster during a procedure. pg1 leads at first."""

import json

from lab_cluster import LAB, eventually, run

BALLAST = "/var/lib/postgresql/ballast"


class Fault:
    # The host that never returns.
    lost = None
    # An operator who reads one of these words removes the fault.
    signs = ()

    def __init__(self, cluster):
        self.cluster = cluster

    def strike(self):
        """Fails unless the fault has taken effect."""
        raise NotImplementedError

    def remove(self):
        """Most faults need no repair, or have none."""


class Reboot(Fault):
    def strike(self):
        run(LAB, "power-cut", "pg1")


class LeaderLost(Fault):
    lost = "pg1"

    def strike(self):
        run(LAB, "lose", self.lost)


class ReplicaLost(LeaderLost):
    lost = "pg3"


class NoQuorum(Fault):
    signs = ("DCS can't",)

    def strike(self):
        for host in ("pg2", "pg3"):
            self.cluster.on(host, "systemctl", "kill", "--signal=KILL", "etcd")
            self.cluster.on(host, "systemctl", "stop", "etcd")

    def remove(self):
        for host in ("pg2", "pg3"):
            self.cluster.on(host, "systemctl", "start", "--no-block", "etcd")
        eventually(lambda: self.cluster.on("pg2", "etcdctl", "get", "/service/main/config"))


class LeaderFull(Fault):
    host = "pg1"
    signs = ("No space left", "MiB free", "disk is full")

    def strike(self):
        # In pieces, since the server keeps writing.
        fill = (
            'for size in 64M 1M 4k; do while fallocate -l $size "$0$((n += 1))"; do :; done; done'
        )
        done = run(LAB, "exec", self.host, "sh", "-c", fill, BALLAST, status=None)
        assert done.stderr.count("No space left") == 3, f"the disk was not filled: {done.stderr}"

    def remove(self):
        self.cluster.on(self.host, "sh", "-c", 'rm -f "$0"*', BALLAST)


class ReplicaFull(LeaderFull):
    host = "pg3"


class Resumed(Fault):
    def strike(self):
        config = json.loads(self.cluster.rest("pg2", "/config"))
        assert config.get("pause"), "the fault never fired: Patroni was not paused"
        self.cluster.rest("pg2", "/config", "PATCH", {"pause": None})


FAULTS = {
    "reboot": Reboot,
    "leader-lost": LeaderLost,
    "replica-lost": ReplicaLost,
    "no-quorum": NoQuorum,
    "leader-full": LeaderFull,
    "replica-full": ReplicaFull,
    "resumed": Resumed,
}
