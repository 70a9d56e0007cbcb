"""Switchovers, and restarts, that PgBouncer's clients do not notice; and pauses that nobody ends."""

import contextlib
import json
import subprocess

from lab_cluster import LAB, eventually, run
from pools import POOLERS, Bench, assert_released, assert_running, console, is_paused, psql
from procedures import switchover

LISTED = ",".join(POOLERS)


class Procedure(switchover.Procedure):
    lab = {"LAB_VARIANTS": "busy pools"}
    by_hand = None

    def inputs(self, writer):
        super().inputs(writer)
        # In the failure matrix, nothing must be printed before the pause.
        standbys = (h for h in self.cluster.hosts if self.cluster.status(h).get("sync_standby"))
        self.successor = next(standbys, self.successor)
        return {"candidate": self.successor, "pgbouncers": LISTED}

    def verify(self):
        super().verify()
        assert_released(self.cluster)

    def check_ending(self, lost):
        assert_running([host for host in POOLERS if host != lost])

    def afterwards(self):
        self.bad_input_is_refused()
        self.long_transaction_prevents_the_switchover()
        self.no_client_notices_a_rollback_or_restarts()
        self.pause_ends_without_a_route()
        self.pause_ends_without_the_leaders_host()

    def bad_input_is_refused(self):
        cluster = self.cluster
        cluster.refuses("must be [USER@]HOST[:PORT]", "switchover", pgbouncers="pg2:many")
        cluster.refuses("pg1:6432: Connection refused", "switchover", pgbouncers="pg1")
        cluster.refuses("no password supplied", "restart", pgbouncers="nobody@pg2")
        cluster.refuses("query_wait_timeout", "switchover", pgbouncers="pg2", max_pause="3m")
        console("pg2", "PAUSE")
        cluster.refuses("somebody has paused", "switchover", pgbouncers=LISTED)
        assert is_paused("pg2")
        console("pg2", "RESUME")

    def long_transaction_prevents_the_switchover(self):
        cluster, leader = self.cluster, self.cluster.leader()
        sleeping = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        long = (LAB, "run", *psql("pg2", "postgres", "SELECT pg_sleep(600)"))
        with Bench(cluster) as bench, subprocess.Popen(long, stderr=subprocess.DEVNULL):
            try:
                eventually(lambda: cluster.sql(leader, f"SELECT pid {sleeping}"))
                text = cluster.start("switchover", status=1, pgbouncers=LISTED, max_pause="15s")
                assert "did not end within 5 s" in " ".join(text.split()), text
                assert cluster.leader() == leader
                bench.wait()
            finally:
                cluster.sql(leader, f"SELECT pg_cancel_backend(pid) {sleeping}")
            cluster.reprise("resume", "switchover", "--yes")
            assert cluster.leader() != leader
            bench.wait()

    def no_client_notices_a_rollback_or_restarts(self):
        """With the PgBouncers in a column of the inventory."""
        cluster = self.cluster
        table = cluster.directory / "pooled.csv"
        table.write_text("name,user,pgbouncers\npg1,admin,\npg2,admin,:6432\npg3,admin,:6432\n")
        listed, cluster.inventory = cluster.inventory, table
        with Bench(cluster) as bench:
            leader = cluster.leader()
            cluster.reprise("rollback", "switchover", "--yes")
            assert cluster.leader() != leader
            bench.wait()
            cluster.start("restart")
            assert cluster.leader() == leader
            bench.wait()
            cluster.configure(postgresql={"parameters": {"max_connections": 90}})
            eventually(lambda: all(cluster.each("pending_restart")))
            cluster.start("restart")
            assert cluster.leader() == leader
            bench.wait()
        cluster.inventory = listed
        assert_released(cluster)

    @contextlib.contextmanager
    def pausing(self, **inputs):
        """Yields the engine once its run first prints, which is when it has paused the pools."""
        command = self.cluster.command(*self.cluster.arguments("switchover", inputs), "--json")
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, text=True, **pipes) as engine:
            try:
                events = map(json.loads, engine.stdout)
                assert any(event["event"] == "outputReceived" for event in events)
                yield engine
            finally:
                engine.kill()

    def pause_ends_without_a_route(self):
        """HAProxy hangs, and the engine is dead."""
        cluster = self.cluster
        with self.pausing(pgbouncers="pg2", max_pause="15s") as engine:
            engine.kill()
            cluster.on("pg2", "systemctl", "kill", "--signal=STOP", "haproxy")
            assert is_paused("pg2")
        eventually(lambda: not is_paused("pg2"), 60)
        cluster.on("pg2", "systemctl", "kill", "--signal=CONT", "haproxy")
        done = cluster.reprise("resume", "switchover", "--yes", status=None)
        assert "clients may have seen errors" in " ".join((done.stdout + done.stderr).split()), done
        cluster.reprise("resume", "switchover", "--yes")
        assert_released(cluster)

    def pause_ends_without_the_leaders_host(self):
        cluster = self.cluster
        cluster.start("switchover", candidate="pg1")
        with Bench(cluster):
            pass
        with self.pausing(pgbouncers=LISTED, max_pause="15s") as engine:
            engine.kill()
            run(LAB, "lose", "pg1")
            assert all(map(is_paused, POOLERS))
        eventually(lambda: not any(map(is_paused, POOLERS)), 90)
        eventually(lambda: "paused_pools" not in cluster.rest("pg2", "/config"), 60)
