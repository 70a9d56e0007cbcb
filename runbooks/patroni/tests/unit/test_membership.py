"""The decisions of `add-member` and `remove-member` that need no cluster."""

import base64
import json
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import yaml

from reprise_patroni.membership import adding, addresses, editing, removing, voters
from reprise_patroni.membership.etcd_config import EtcdConfig
from reprise_patroni.membership.installation import Installation, values_in
from reprise_patroni.membership.kit import Kit
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.topology import Topology

MOVE = addresses.Move("db1", "db4", "192.0.2.4")


def node(number, is_up=True, is_learner=False):
    at = f"http://192.0.2.{number}"
    return voters.Voter(str(number), f"db{number}", [f"{at}:2380"], f"{at}:2379", is_up, is_learner)


class WithoutNames(unittest.TestCase):
    """No name is looked up."""

    def setUp(self):
        self.enterContext(mock.patch("socket.getaddrinfo", side_effect=OSError))


class Editing(unittest.TestCase):
    def test_a_list_is_replaced_however_it_is_written(self):
        for old in (" [a, b]", "\n  - a\n  - b", "\n    - a\n    - b", " a,b", " [a,\n     b]"):
            text = f"raft:\n  partner_addrs:{old}\n  # kept\n  password: x # too\n"
            self.assertEqual(
                editing.edited_yaml(text, {"raft.partner_addrs": ["c"]}),
                'raft:\n  partner_addrs: ["c"]\n  # kept\n  password: x # too\n',
            )

    def test_a_key_is_found_by_its_whole_path_or_added(self):
        text = "é: {name: a, listen: b}\nlisten: c"
        self.assertEqual(
            editing.edited_yaml(text, {"é.listen": "x", "name": "on"}),
            'é: {name: a, listen: "x"}\nlisten: c\nname: "on"\n',
        )

    def test_a_refusal_does_not_quote_the_file(self):
        for text in ("name: &n secret\nother: *n\n", "name: [secret\n"):
            with self.assertRaises(Refusal) as caught:
                editing.edited_yaml(text, {"name": "b"})
            self.assertNotIn("secret", str(caught.exception))

    def test_variables_are_replaced_or_added(self):
        self.assertEqual(
            editing.edited_variables("# A=1\nA=2\nAB=3", {"A": 'x\\1"$', "C": "y"}),
            '# A=1\nA="x\\\\1\\"\\$"\nAB=3\nC="y"\n',
        )


class Addresses(WithoutNames):
    def test_only_what_names_the_host_moves(self):
        settings = {
            "name": "db1",
            "restapi": {
                "listen": "0.0.0.0:8008",
                "connect_address": "192.0.2.1:8008",
                "certfile": "/etc/db1/db1.crt",
                "cafile": "/etc/db10.crt",
            },
            "postgresql": {"listen": "192.0.2.1,127.0.0.1:5433", "data_dir": "/data/db1"},
        }
        self.assertEqual(
            MOVE.values(settings, addresses.PATRONI_ADDRESSES),
            {
                "name": "db4",
                "restapi.connect_address": "192.0.2.4:8008",
                "restapi.certfile": "/etc/db1/db4.crt",
                "postgresql.listen": "192.0.2.4,127.0.0.1:5433",
            },
        )

    def test_ipv6_gets_brackets(self):
        self.assertEqual(addresses.with_host("https://DB1:1", "fd00::4"), "https://[fd00::4]:1")
        self.assertEqual(addresses.with_host("[fd00::1]:1", "db4"), "db4:1")

    def test_the_list_of_etcd_follows_its_nodes(self):
        nodes = ["http://a:1", "http://c:1"]
        for etcd, wanted in (
            ({"hosts": "a:1, b:1"}, {"etcd3.hosts": "a:1,c:1"}),
            ({"hosts": ["http://b:1"]}, {"etcd3.hosts": nodes}),
            ({"host": "b:1"}, {"etcd3.host": "a:1"}),
            ({"hosts": ["c:1", "a:1"]}, {}),
            ({"hosts": "localhost:1"}, {}),
            ({"hosts": "a:2", "use_proxies": True}, {}),
        ):
            self.assertEqual(addresses.relisted({"etcd3": etcd}, nodes, {"b"}), wanted)

    def test_a_member_that_names_only_its_own_etcd(self):
        details = {"etcd": {"name": "db4"}, "address": "192.0.2.4", "nodes": ["http://b:1"]}
        settings = {"etcd3": {"host": "192.0.2.1:1"}}
        moved = addresses.own_etcd(settings, {"192.0.2.1"}, MOVE)
        self.assertEqual(moved, {"etcd3.host": "192.0.2.4:1"})
        self.assertEqual(addresses.own_etcd(settings, {"192.0.2.2"}, MOVE), {})
        for key, own in (("host", "192.0.2.4:1"), ("hosts", "localhost:1"), ("host", "[::1]:1")):
            joining = adding.while_joining({"etcd3": {key: own}}, details)
            self.assertEqual(joining, {"etcd3": {key: "b:1"}})

    def test_raft_does_not_list_itself(self):
        settings = {"raft": {"self_addr": "a:1", "partner_addrs": ["c:1", "b:1"]}}
        self.assertEqual(addresses.relisted(settings, ["a:1", "b:1", "c:1"], set()), {})
        changes = addresses.relisted(settings, ["a:1", "c:1"], set())
        self.assertEqual(changes, {"raft.partner_addrs": ["c:1"]})


class Quorum(WithoutNames):
    def test_a_node_leaves_only_if_the_others_are_a_majority(self):
        for others, is_spare in {
            "++": True,
            "+-": False,
            "+": False,
            "": False,
            "++-": False,
            "+++-": True,
            "++L": True,
            "+L": False,
        }.items():
            rest = [node(n, sign == "+", sign == "L") for n, sign in enumerate(others, 2)]
            for leaving in (node(1), node(1, is_up=False)):
                with self.subTest(others=others):
                    if is_spare:
                        voters.require_majority_without(leaving, [leaving, *rest])
                    else:
                        with self.assertRaisesRegex(Refusal, "lose its quorum"):
                            voters.require_majority_without(leaving, [leaving, *rest])

    def test_a_learner_leaves_a_single_node(self):
        learner = node(2, False, True)
        voters.require_majority_without(learner, [node(1), learner])

    def test_a_node_joins_only_a_whole_dcs(self):
        adding.require_room_for_a_node("etcd", [node(1)])
        self.assertRaises(Refusal, adding.require_room_for_a_node, "Raft", [node(1)])
        with self.assertRaisesRegex(Refusal, r"db3 \(192.0.2.3\)"):
            adding.require_room_for_a_node("etcd", [node(1), node(2), node(3, is_up=False)])


class Leaving(WithoutNames):
    def test_a_member_is_found_by_name_host_or_address(self):
        own = {"h1": {"name": "db1", "address": "192.0.2.1"}}
        listed = {"db1": "192.0.2.1", "db2": "192.0.2.2"}
        inventory = {"h1": "192.0.2.1", "h2": "192.0.2.2", "h3": "192.0.2.3"}
        for wanted, found in {
            "db1": ("db1", "h1", {"192.0.2.1"}),
            "h1": ("db1", "h1", {"192.0.2.1"}),
            "h2": ("db2", "", {"192.0.2.2"}),
            "192.0.2.2": ("db2", "", {"192.0.2.2"}),
            "h3": ("h3", "", {"192.0.2.3"}),
        }.items():
            self.assertEqual(removing.find_leaver(wanted, inventory, own, listed), found)

    def test_a_node_that_others_need_is_not_taken_for_the_members(self):
        dead = removing.Leaver("db3", "", {"db3"})
        self.assertEqual(removing.find_node(dead, [node(3, False)], set()), node(3, False))
        self.assertIsNone(removing.find_node(dead, [node(3)], set()))
        sharing = removing.Leaver("db9", "h", {"192.0.2.3"})
        self.assertIsNone(removing.find_node(sharing, [node(3)], {"192.0.2.3"}))

    def test_the_last_synchronous_standby_stays(self):
        def cluster(tags, config, state="async", other="async"):
            roles = {"a": "leader", "b": "sync_standby", "c": "replica"}
            senders = [
                {"application_name": name, "state": "streaming", "sync_state": sync}
                for name, sync in (("b", state), ("c", other))
            ]
            statuses = {name: {"state": "running"} for name in roles}
            statuses["a"].update(xlog={"location": 1}, replication=senders)
            statuses["c"]["tags"] = tags
            entries = [{"name": name, "role": role} for name, role in roles.items()]
            return Topology({"members": entries}, config, statuses)

        mode, nosync = {"synchronous_mode": True}, {"nosync": True}
        removing.require_spare(cluster({}, mode, "sync"), "b")
        removing.require_spare(cluster(nosync, mode, "sync"), "c")
        removing.require_spare(cluster(nosync, {}), "b")
        with self.assertRaisesRegex(Refusal, "last synchronous"):
            removing.require_spare(cluster(nosync, mode, "sync"), "b")
        reconnecting = cluster({}, mode, "sync")
        reconnecting.streams = lambda _: False
        with self.assertRaisesRegex(Refusal, "wait until c streams"):
            removing.require_spare(reconnecting, "b")
        with self.assertRaisesRegex(Refusal, "commits would wait"):
            removing.require_spare(cluster({}, {}, "sync"), "b")
        quorum = cluster({}, {}, "quorum", "quorum")
        removing.require_spare(quorum, "b", "ANY 1 (b, c)")
        with self.assertRaisesRegex(Refusal, "commits would wait"):
            removing.require_spare(quorum, "b", "any 2 (b, c)")
        self.assertRaisesRegex(
            Refusal, "is the leader", removing.require_spare, cluster({}, {}), "a"
        )

    def test_a_dead_member_is_named_by_its_slot(self):
        for wanted, found, absent, name in (
            ("192.0.2.3", node(3), {"db3", "db5"}, "db3"),
            ("db-3.example", None, {"db_3"}, "db-3"),
            ("192.0.2.3", node(3), {"db5"}, "192.0.2.3"),
            ("db5", node(3), {"db3", "db5"}, "db5"),
        ):
            leaver = removing.Leaver(wanted, "", set())
            self.assertEqual(removing.former_name(leaver, found, absent), name)

    def test_a_slot_that_patroni_ignores_is_no_members(self):
        slots = {"a": False, "barman": False, "busy": True, "gone": False}
        for ignored, absent in (
            ([], {"barman", "gone"}),
            ([{"name": "barman"}, {"type": "logical"}, {"plugin": "x"}], {"gone"}),
            ([{"type": "physical"}], set()),
        ):
            cluster = Topology({"members": [{"name": "a"}]}, {"ignore_slots": ignored}, {"a": {}})
            self.assertEqual(removing.absent_slots(cluster, slots), absent)

    def test_slots_are_named_as_by_patroni(self):
        self.assertEqual(removing.slot_name("DB-1.a+"), "db_1_au0043")


class Kits(WithoutNames):
    def setUp(self):
        super().setUp()
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.home / "data").mkdir()
        self.config = self.home / "patroni.yml"
        text = f"name: db1 # kept\npostgresql: {{data_dir: {self.home}/data, password: hidden}}\n"
        self.config.write_text(text)
        self.settings = yaml.safe_load(text)

    def test_the_passwords_are_only_in_the_contents(self):
        kit = Kit(Installation(str(self.config), {}), self.settings, {"name": "db4"}, {})
        self.assertNotIn("hidden", kit.demands())
        self.assertEqual(values_in(kit.demands(), "empty"), [f"{self.home}/data"])
        text = base64.b64decode(values_in(kit.contents(), "file")[0].split("\t")[-1]).decode()
        self.assertEqual(text, self.config.read_text().replace("db1", '"db4"'))

    def test_a_containers_variables_are_replaced(self):
        container = {
            "Config": {"Image": "i", "Hostname": "db1", "Env": ["PATRONI_NAME=db1", "A=b"]},
            "HostConfig": {"NetworkMode": "host"},
            "Mounts": [{"Type": "bind", "Source": "/srv/x", "Destination": str(self.home)}],
        }
        own = Installation(str(self.config), {"container": json.dumps(container), "image": "{}"})
        kit = Kit(own, self.settings, {"name": "db4", "raft.partner_addrs": ["a:1", "b:1"]}, {})
        request = json.loads(base64.b64decode(values_in(kit.contents(), "request")[0]))
        wanted = ["A=b", "PATRONI_NAME=db4", 'PATRONI_RAFT_PARTNER_ADDRS="a:1", "b:1"']
        self.assertEqual((request["Env"], request.get("Hostname")), (wanted, None))
        self.assertEqual(values_in(kit.demands(), "writes"), ["/srv/x/patroni.yml"])

    def test_etcd_joins_the_nodes_that_exist(self):
        given = {
            "etcd_file": "/etc/default/etcd",
            "etcd_text": "ETCD_INITIAL_CLUSTER_STATE=new\n",
            "etcd_command": "etcd\0",
            "etcd_variables": "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://192.0.2.1:2380\0",
        }
        config = EtcdConfig(given)
        text = config.edited(config.values(MOVE, [node(1)]))
        self.assertIn('CLUSTER="db1=http://192.0.2.1:2380,db4=http://192.0.2.4:2380"\n', text)
        self.assertTrue(text.startswith('ETCD_INITIAL_CLUSTER_STATE="existing"\n'))
        with self.assertRaisesRegex(Refusal, "command line"):
            EtcdConfig({**given, "etcd_command": "etcd\0--name\0db1\0"})
