"""The diagnosis of generated clusters. Each has a true history of writes, which the rules never see."""

import json
import random
import unittest
from collections import Counter
from dataclasses import dataclass

from recordings import completed

from reprise_patroni.diagnosis.causes import diagnose, verdict_on
from reprise_patroni.diagnosis.cluster import read_cluster
from reprise_patroni.diagnosis.overview import ENGLISH, WIDTH, overview
from reprise_patroni.diagnosis.repairs import repairs_or_reason

SEEDS = range(4000)
RECORD = 64
COMMON = {
    "docker": "unused",
    "manager": "systemd",
    "inspected": True,
    "scope": "main",
    "data": "database",
    "data_mode": 0o700,
    "dcs_read": True,
    "initialize": "1",
    "identifier": "1",
}
CONDITIONS = ["streams"] * 6 + [
    "stopped",
    "stopped",
    "stranded",
    "closed",
    "dead",
    "rival",
    "archive",
]
# What a collector or Patroni may get wrong.
NOISE = [
    {"sql": "primary"},
    {"sql": "replica"},
    {"sql": ""},
    {"role": "primary"},
    {"role": "standby_leader"},
    {"role": "replica"},
    {"replication": "streaming"},
    {"nostream": True},
    {"awaits_delay": True},
    {"read_only": True},
    {"awaits_standby": True},
    {"commits_hang": True},
    {"connections_full": True},
    {"wraparound": "database a has 5 transaction IDs left"},
    {"postgres": False},
    {"dcs_read": False},
    {"dcs_leader": "pg1"},
    {"inspected": False},
]


@dataclass
class Server:
    condition: str
    # The timeline of each record in its WAL.
    history: list[int]
    is_delayed: bool = False
    was_primary: bool = False
    is_foreign: bool = False

    def writes(self):
        return {(self.is_foreign, *self.history[: n + 1]) for n in range(len(self.history))}

    def facts(self, is_standby):
        history, condition = self.history, self.condition
        forks = [
            f"{history[n - 1]} {(n + 1) * RECORD}"
            for n in range(1, len(history))
            if history[n] != history[n - 1]
        ]
        facts = {
            "position": len(history) * RECORD,
            "timeline": history[-1],
            "forks": forks,
            "was_primary": self.was_primary,
            "identifier": "2" if self.is_foreign else "1",
            "apply_delay": "8h" * self.is_delayed,
            "container": "running",
        }
        replica = {"postgres": True, "state": "running", "role": "replica", "sql": "replica"}
        standby = {**replica, "role": "standby_leader", "replication": "streaming"}
        return (
            facts
            | {
                "leads": standby
                if is_standby
                else {**replica, "role": "primary", "sql": "primary"},
                "streams": {**replica, "replication": "streaming"},
                "archive": {**replica, "nostream": True, "has_restore_command": True},
                "stranded": {
                    **replica,
                    "errors": ["FATAL: WAL stream: it has already been removed"],
                },
                "stopped": {"container": "exited", "rest_error": "down"},
                "closed": {"data_mode": 0o777, "state": "start failed"},
                "rival": {"container": "exited", "postgres": True, "sql": "primary"},
            }[condition]
        )


class World:
    def __init__(self, seed):
        self.random = draw = random.Random(seed)
        self.is_standby, self.is_paused = draw.random() < 0.1, draw.random() < 0.1
        main = [1]
        for _ in range(draw.randrange(1, 6)):
            main.append(main[-1] + (draw.random() < 0.3))
        first = draw.choice(["leads"] * 4 + ["stopped", "dead"])
        self.servers = {"pg0": Server(first, main, was_primary=not self.is_standby)}
        for number in range(1, draw.randrange(1, 5)):
            self.servers[f"pg{number}"] = self.other(main, first == "leads")
        self.leader = "pg0" if first == "leads" else ""

    def other(self, main, has_leader):
        draw = self.random
        condition = draw.choice(CONDITIONS if has_leader else ["stopped"] * 5 + ["dead", "closed"])
        server = Server(condition, main[: draw.randrange(1, len(main) + 1)], draw.random() < 0.2)
        if condition not in ("streams", "archive") and (
            condition == "rival" or draw.random() < 0.3
        ):
            # It has continued on its timeline, or on one of its own, or is another database.
            timeline = draw.choice([server.history[-1], main[-1] + 1])
            server.history = server.history + [timeline] * draw.randrange(1, 4)
            server.was_primary = condition == "rival" or draw.random() < 0.5
            server.is_foreign = draw.random() < 0.1
        return server

    def cluster(self, noise=0):
        shared = {
            **COMMON,
            "dcs_leader": self.leader,
            "dcs_paused": self.is_paused,
            "dcs_timeline": self.servers["pg0"].history[-1],
            "standby_source": "stream" * self.is_standby,
        }
        facts = {
            name: {**shared, "member_name": name, **server.facts(self.is_standby)}
            for name, server in self.servers.items()
            if server.condition != "dead"
        }
        for _ in range(noise if facts else 0):
            self.random.choice(list(facts.values())).update(self.random.choice(NOISE))
        seen = "".join(f"{name}\t{json.dumps(completed(one))}\n" for name, one in facts.items())
        return read_cluster(dict.fromkeys(self.servers, ""), seen)


class Properties(unittest.TestCase):
    def test_healthy_means_one_writable_primary(self):
        healthy = Counter()
        for seed in SEEDS:
            world = World(seed)
            cluster = world.cluster(noise=seed % 3)
            causes = [finding.cause for finding in diagnose(cluster)]
            lines = overview(cluster, ENGLISH)
            self.assertTrue(causes, seed)
            self.assertLessEqual(max(map(len, lines)), WIDTH, seed)
            if "healthy" not in causes:
                continue
            healthy[world.is_standby] += 1
            self.assertEqual(causes, ["healthy"], seed)
            self.assertTrue(all(m.sql for m in cluster.members), seed)
            primaries = [m for m in cluster.members if m.sql == "primary"]
            is_standby = world.is_standby or cluster.leaders[0].role == "standby_leader"
            self.assertEqual(len(primaries), 0 if is_standby else 1, seed)
            for m in primaries:
                obstacles = (m.read_only, m.awaits_standby, m.commits_hang, m.connections_full)
                self.assertFalse(any(obstacles) or m.wraparound, seed)
                self.assertEqual(lines[0], f"Writes are accepted on {m.name}.", seed)
        self.assertGreater(min(healthy[False], healthy[True]), 20)

    def test_no_repair_touches_the_only_copy(self):
        proposed = Counter()
        for seed in SEEDS:
            world = World(seed)
            cluster = world.cluster()
            repairs = repairs_or_reason(cluster, verdict_on(cluster))[0]
            leaders = [
                world.leader or host for kind, host in repairs if world.leader or kind == "lead"
            ]
            for kind, host in repairs:
                proposed[kind] += 1
                # After these, Patroni may rewind any member, and without a leader promote any.
                affected = world.servers if kind in ("resume", "lead") else [host]
                for leader in leaders or world.servers:
                    for name in affected:
                        only_there = world.servers[name].writes() - world.servers[leader].writes()
                        self.assertFalse(only_there, (seed, kind, name))
                for server in (world.servers[name] for name in affected):
                    is_halted = server.condition in ("stopped", "closed", "stranded")
                    self.assertFalse(server.is_delayed and is_halted, seed)
                self.assertFalse(any(s.condition == "rival" for s in world.servers.values()), seed)
        self.assertEqual(len(proposed), 5)
        self.assertGreater(min(proposed.values()), 20)
