"""Temporary settings, the condition that a run states, and a container's successor."""

import json
import unittest

from recordings import recorded

from reprise_patroni.access import successor, temporary
from reprise_patroni.diagnosis.condition import condition
from reprise_patroni.refusal import Refusal

COUNT = "synchronous_node_count"


class Patroni:
    def __init__(self, **dynamic):
        self.dynamic = dynamic

    def dynamic_configuration(self):
        return json.loads(json.dumps(self.dynamic))

    def send(self, method, path, body, into=None):
        into = self.dynamic if into is None else into
        for key, value in body.items():
            if isinstance(value, dict):
                self.send(method, path, value, into.setdefault(key, {}))
            elif value is None:
                into.pop(key, None)
            else:
                into[key] = value
        return True, ""


class Settings(unittest.TestCase):
    def test_a_repeated_change_remembers_the_first_value(self):
        for before in ({}, {COUNT: 1}):
            patroni = Patroni(**before)
            for _ in range(2):
                temporary.change(patroni, "run", COUNT, 2)
            self.assertEqual(list(temporary.notes(patroni.dynamic)), [COUNT])
            for _ in range(2):
                temporary.restore(patroni, COUNT)
            self.assertEqual(patroni.dynamic, before)

    def test_what_a_person_has_set_stays(self):
        patroni = Patroni(pause=True)
        temporary.change(patroni, "run", COUNT, 2)
        patroni.dynamic[COUNT] = 3
        temporary.restore(patroni, COUNT)
        temporary.restore(patroni, "pause")
        self.assertEqual(patroni.dynamic, {"pause": True, COUNT: 3})


class Condition(unittest.TestCase):
    def text(self, recording, **facts):
        cluster = recorded(recording)
        for member in cluster.where(lambda m: m.is_reached):
            member.add_json(json.dumps(facts))
        return " ".join(" ".join(condition(cluster, "ab12", "pg1")).split())

    def test_it_begins_with_the_writes(self):
        text = self.text("healthy")
        self.assertRegex(text, "^Writes are accepted on pg1. Patroni is not paused, and no setting")

    def test_it_names_what_is_still_changed(self):
        text = self.text("healthy", temporary=[f"{COUNT}\tab12\tnull"])
        self.assertIn(f"{COUNT} is still CHANGED by this run; it was unset.", text)
        self.assertIn("PAUSED, but not by this run", self.text("paused"))

    def test_a_lost_primary_has_a_way_back(self):
        text = self.text("dead-leader", temporary=["pause\tab12\tnull"])
        self.assertIn("PAUSED by this run", text)
        self.assertIn("reprise rollback ab12 --without pg1 --past-point-of-no-return", text)
        text = self.text("dead-leader", temporary=["pause\tab12\tnull"], replaced_by=["ab12"])
        command = "reprise resume ab12 --without pg1 --override missed-step"
        self.assertRegex(text, "with the new data on .*: " + command)


class Successor(unittest.TestCase):
    IMAGE = {"Env": ["PATH=/16"], "Cmd": ["patroni"], "Labels": {"version": "16"}, "User": "pg"}
    CONTAINER = {
        "Config": {**IMAGE, "Env": ["PATH=/16", "A=b"], "Labels": {"version": "16", "team": "x"}},
        "HostConfig": {"Binds": ["/c:/etc/c:ro", "named:/raft"], "NetworkMode": "host"},
        "Mounts": [
            {"Type": "volume", "Name": "named", "Destination": "/raft", "RW": True},
            {"Type": "volume", "Name": "f00d", "Destination": "/data", "RW": True},
        ],
    }

    def test_it_takes_nothing_from_the_old_image(self):
        request = successor.request(self.CONTAINER, self.IMAGE, "new")
        self.assertEqual((request["Env"], request["Labels"]), (["A=b"], {"team": "x"}))
        self.assertNotIn("Cmd", request)

    def test_it_keeps_an_anonymous_volume(self):
        (mount,) = successor.request(self.CONTAINER, self.IMAGE, "new")["HostConfig"]["Mounts"]
        self.assertEqual((mount["Source"], mount["Target"]), ("f00d", "/data"))

    def test_a_container_that_would_vanish_is_refused(self):
        with self.assertRaisesRegex(Refusal, "--rm"):
            successor.request({**self.CONTAINER, "HostConfig": {"AutoRemove": True}}, {}, "new")
