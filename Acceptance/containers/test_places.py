"""A name means for a whole run what it meant at the start, whatever the surroundings say later."""

import json
import os
import re
import shutil
import uuid

import engines
import pytest
from engine_machine import program, run
from peers import Host
from saved_state import FIXTURES, load, save
from served import REPRISE, Place, ServedTest

CHANGE = "step s on boxes { run `touch /srv/changed` rollback `rm /srv/changed` }"
QUESTION = 'step q { confirm "Go?" }'


class PlaceTest(ServedTest):
    def setUp(self):
        super().setUp()
        self.name = "c" + uuid.uuid4().hex[:8]
        self.reprise = self.place.reprise
        self.place.write("r", QUESTION + CHANGE)
        for name in list(self.place.environment):
            if re.match("DOCKER_|CONTAINER|KUBE|K8S_", name):
                del self.place.environment[name]

    def inventory(self, connection, **columns):
        columns = {"name": "box", "address": self.name, "ansible_connection": connection, **columns}
        (self.place.runbooks / "h.tsv").write_text(
            "\t".join(columns) + "\n" + "\t".join(columns.values()) + "\n"
        )
        (self.place.runbooks / "site.runbook").write_text('inventory "h.tsv" hosts boxes is "box"')

    def shown(self):
        return json.loads(self.reprise("hosts", "r", "--json"))["hosts"][0]


class TwoDaemons(PlaceTest):
    @classmethod
    def setUpClass(cls):
        cls.staging = cls.enterClassContext(engines.docker())
        cls.prod = cls.enterClassContext(engines.docker())

    def setUp(self):
        super().setUp()
        self.environment = self.place.environment
        self.environment["DOCKER_CONFIG"] = str(self.place.directory / "docker")
        self.environment["PATH"] = os.path.dirname(program("docker")) + ":/usr/bin:/bin"
        for name, engine in {"staging": self.staging, "prod": self.prod}.items():
            engine.start(self.name)
            self.docker("context", "create", name, f"--docker=host={engine.socket}")
        self.prod.sh(self.name, "echo precious >/srv/changed; touch -t 200101010000 /srv/changed")
        self.docker("context", "use", "staging")
        self.inventory("docker")

    def docker(self, *arguments):
        return run("docker", *arguments, env=self.environment)

    def assert_staging_has(self, files):
        self.assertEqual(self.staging.sh(self.name, "ls /srv"), files)
        untouched = self.prod.sh(self.name, "date -r /srv/changed +%Y; ls -A /root")
        self.assertEqual(untouched, "2001\n")

    def test_each_setting_may_change_between_start_approval_resume_and_rollback(self):
        elsewhere = self.place.directory / "elsewhere"
        shutil.copytree(self.environment["DOCKER_CONFIG"], elsewhere)
        self.docker(f"--config={elsewhere}", "context", "use", "prod")
        self.docker(
            f"--config={elsewhere}",
            "context",
            "update",
            "staging",
            f"--docker=host={self.prod.socket}",
        )
        usual = dict(self.environment)
        for before, after in (
            ({}, {"DOCKER_HOST": self.prod.socket}),
            ({}, {"DOCKER_CONTEXT": "prod"}),
            ({}, {"DOCKER_CONFIG": str(elsewhere)}),
            ({"DOCKER_HOST": self.staging.socket}, {"DOCKER_CONFIG": str(elsewhere)}),
        ):
            self.place.environment = {**usual, **before}
            self.reprise("run", "r", status=75)
            self.place.environment = {**usual, **after}
            self.reprise("resume", "r", "--approve=q")
            self.assert_staging_has("changed\n")
            self.reprise("rollback", "r", "--yes")
            self.assert_staging_has("")

    def test_the_place_is_shown_and_survives_an_adoption(self):
        self.assertEqual(self.shown()["endpoint"], self.staging.socket)
        where = f"box: staging ({self.staging.socket})"
        self.assertIn(where, self.reprise("hosts", "r"))
        self.assertIn(where, self.reprise("plan", "r"))
        self.reprise("run", "r", status=75)
        self.docker("context", "use", "prod")
        self.assertIn(where, self.reprise("show", "r"))
        self.place.write("r", QUESTION + CHANGE + "step more on boxes { check `true` }")
        self.reprise("resume", "r", "--adopt", "--yes", status=75)
        self.reprise("resume", "r", "--yes")
        self.assert_staging_has("changed\n")
        self.reprise("rollback", "r", "--yes")
        self.assert_staging_has("")

    def test_a_preview_does_not_start_a_run_elsewhere(self):
        self.place.serve()
        desk = self.place.invite("desk", "--role=start")
        digest = desk.api("/plans", {"runbook": "r"})["digest"]
        self.docker("context", "use", "prod")
        desk.api("/runs", {"runbook": "r", "digest": digest}, 409)
        self.docker("context", "use", "staging")
        desk.api("/runs", {"runbook": "r", "digest": digest}, 201)

    def test_a_redefined_context_stops_the_run_until_something_leads_back(self):
        self.reprise("run", "r", "--yes")
        self.docker("context", "update", "staging", f"--docker=host={self.prod.socket}")
        said = self.reprise("rollback", "r", "--yes", status=69)
        self.assertIn(f"now leads to {self.prod.socket}", said)
        self.assertNotIn("--override", said)
        self.assert_staging_has("changed\n")
        self.environment["DOCKER_HOST"] = self.staging.socket
        self.reprise("resume", "r")
        self.assert_staging_has("")

    def test_another_machine_has_another_daemon_at_the_same_socket(self):
        socket = self.place.directory / "socket"
        socket.symlink_to(self.staging.socket.removeprefix("unix://"))
        self.environment["DOCKER_HOST"] = f"unix://{socket}"
        self.reprise("run", "r", "--yes")

        def elsewhere(engine, *words):
            socket.unlink()
            socket.symlink_to(engine.socket.removeprefix("unix://"))
            renamed = ["unshare", "--uts", "sh", "-c", 'hostname elsewhere && exec "$@"', "sh"]
            return self.place.spawn(*renamed, REPRISE, *words).wait(90)

        self.assertEqual(elsewhere(self.prod, "rollback", "r", "--yes"), 69)
        self.assertEqual(elsewhere(self.staging, "resume", "r"), 0)
        self.assertEqual(self.staging.sh(self.name, "ls /srv"), "")
        self.assertEqual(self.prod.sh(self.name, "cat /srv/changed"), "precious\n")

    def test_a_client_behind_ssh_keeps_its_context(self):
        variables = [f"{name}={self.environment[name]}" for name in ("PATH", "DOCKER_CONFIG")]
        machine = Host(self.place, "machine", " ".join(variables))
        self.inventory("docker", reprise_via=f"127.0.0.1:{machine.port}")
        self.reprise("run", "r", "--identity=key", "--known-hosts=known", status=75)
        self.docker("context", "use", "prod")
        self.reprise("resume", "r", "--yes")
        self.assert_staging_has("changed\n")

    def test_an_inventory_chooses_the_daemon(self):
        self.docker("context", "use", "prod")
        for columns in (
            {"ansible_docker_context": "staging"},
            {"ansible_docker_extra_args": "--context staging"},
            {"ansible_docker_extra_args": "-H " + self.staging.socket},
        ):
            self.inventory("docker", **columns)
            self.reprise("exec", "box", "echo >>/srv/log")
        plugin = {
            "ansible_connection": "community.docker.docker_api",
            "ansible_host": self.name,
            "ansible_docker_api_version": "auto",
            "ansible_docker_docker_host": self.staging.socket.replace("///", "//"),
            "ansible_docker_timeout": 60,
            "ansible_docker_tls": False,
            "ansible_docker_use_ssh_client": False,
            "ansible_docker_validate_certs": False,
        }
        listing = {"_meta": {"hostvars": {"box": plugin}}, "ungrouped": {"hosts": ["box"]}}
        listing["all"] = {"children": ["ungrouped"]}
        (self.place.directory / "plugin.json").write_text(json.dumps(listing))
        self.reprise("exec", "box", "--inventory=plugin.json", "echo >>/srv/log")
        self.assertEqual(self.staging.sh(self.name, "wc -l </srv/log"), "4\n")
        self.assert_staging_has("log\n")


class Podman(PlaceTest):
    def test_other_storage_stops_the_run(self):
        engine = self.enterContext(engines.podman())
        machine = engine.machine
        engine.start(self.name)
        self.place.environment.update(engine.environment)
        self.inventory("podman")
        self.reprise("run", "r", "--yes")
        other = ["--root=/var/lib/other", "--runroot=/run/other"]
        machine.wrap("podman", *machine.enter, program("podman"), *other)
        self.assertIn("now leads to /var/lib/other", self.reprise("rollback", "r", status=69))
        machine.wrap("podman", *machine.enter, program("podman"))
        self.reprise("resume", "r")
        self.assertEqual(engine.sh(self.name, "ls /srv"), "")


@pytest.mark.soak
class Kubernetes(PlaceTest):
    def test_the_context_and_the_namespace_stay(self):
        cluster = self.enterContext(engines.kubernetes())
        cluster.client("create", "namespace", "prod")
        cluster.start(self.name)
        cluster.start(self.name, namespace="prod")
        cluster.sh(self.name, "touch /srv/precious", "prod")
        self.place.environment.update(cluster.environment)
        self.inventory("kubectl")

        def configure(words):
            cluster.client("config", *words.split())

        def assert_shop_has(files):
            self.assertEqual(cluster.sh(self.name, "ls /srv"), files)
            self.assertEqual(
                cluster.sh(self.name, "find /srv /root -mindepth 1", "prod"), "/srv/precious\n"
            )

        configure("set-context lab --namespace=shop")
        self.assertLessEqual({("context", "lab"), ("namespace", "shop")}, set(self.shown().items()))
        self.place.environment["K8S_AUTH_NAMESPACE"] = "prod"
        self.assertIn("unset K8S_AUTH_NAMESPACE", self.reprise("run", "r", status=64))
        del self.place.environment["K8S_AUTH_NAMESPACE"]
        self.reprise("run", "r", status=75)
        configure("set-context lab --namespace=prod")
        self.reprise("resume", "r", "--yes")
        assert_shop_has("changed\n")
        configure("set-cluster other --server=https://127.0.0.1:1")
        configure("set-context other --cluster=other --user=admin")
        configure("use-context other")
        self.reprise("rollback", "r", "--yes")
        configure("use-context lab")
        assert_shop_has("")

        self.reprise("run", "r", status=75)
        configure("use-context other")
        self.inventory("kubectl", ansible_kubectl_namespace="shop")
        self.assertIn("but this run works in", self.reprise("resume", "r", "--adopt", status=64))


class Aliases(ServedTest):
    """Two machines, each with a home of its own, and the alias `web`."""

    def setUp(self):
        super().setUp()
        self.reprise = self.place.reprise
        other = Place(self)
        self.first = Host(self.place, "first")
        for name in ("key", "key.pub"):
            shutil.copy(self.place.directory / name, other.directory)
        self.second = Host(other, "second")
        with (self.place.directory / "known").open("a") as known:
            known.write((other.directory / "known").read_text())
        self.changed, self.precious = self.place.directory / "changed", other.directory / "changed"
        self.precious.write_text("precious")
        self.config = self.place.directory / "config"
        ssh = self.place.directory / "bin/ssh"
        ssh.parent.mkdir()
        ssh.write_text(f'#!/bin/sh\nexec {program("ssh")} -F {self.config} "$@"\n')
        ssh.chmod(0o755)
        self.place.environment["PATH"] = f"{ssh.parent}:{os.environ['PATH']}"
        self.inventory()
        self.place.write(
            "r", QUESTION + "step s on boxes { run `echo >~/changed` rollback `rm ~/changed` }"
        )
        self.point_at(self.first.port)

    def inventory(self):
        # With options of its own, a host is looked up by name even if the account's configuration has no `Host` block.
        plain = {"ansible_ssh_common_args": "-o IdentitiesOnly=yes"}
        listing = {"_meta": {"hostvars": {"web": plain}}, "ungrouped": {"hosts": ["web"]}}
        listing["all"] = {"children": ["ungrouped"]}
        (self.place.runbooks / "h.json").write_text(json.dumps(listing))
        (self.place.runbooks / "site.runbook").write_text('inventory "h.json" hosts boxes is "web"')

    def point_at(self, port):
        self.config.write_text(f"Host web\n HostName 127.0.0.1\n Port {port}\n")

    def start(self, *words, status=0):
        return self.reprise(
            "run", "r", "--identity=key", "--known-hosts=known", *words, status=status
        )

    def test_a_rollback_does_not_follow_an_alias_to_another_machine(self):
        self.start("--yes")
        self.point_at(self.second.port)
        said = self.reprise("rollback", "r", "--yes", status=69)
        self.assertIn(f"web now leads to 127.0.0.1 port {self.second.port}", said)
        self.assertNotIn("--override", said)
        self.reprise("resume", "r", status=69)
        self.reprise("resume", "r", "--override=reinstalled-host", status=69)
        self.point_at(self.first.port)
        self.reprise("resume", "r")
        self.assertEqual((self.changed.exists(), self.precious.read_text()), (False, "precious"))

    def test_an_approval_does_not_either(self):
        self.start(status=75)
        self.point_at(self.second.port)
        for _ in range(2):
            self.assertIn("web now leads to", self.reprise("resume", "r", "--yes", status=64))
        self.point_at(self.first.port)
        self.reprise("resume", "r", "--yes")
        self.assertEqual((self.changed.exists(), self.precious.read_text()), (True, "precious"))

    def test_the_operator_may_accept_the_new_machine(self):
        self.start(status=75)
        self.point_at(self.second.port)
        self.reprise("resume", "r", "--yes", "--override=replaced-host")
        self.reprise("rollback", "r", "--yes")
        self.assertFalse(self.changed.exists() or self.precious.exists())

    def test_the_same_machine_may_get_a_new_address(self):
        self.start("--yes")
        self.point_at(Host(self.place, "moved").port)
        self.reprise("rollback", "r", "--yes")
        self.assertFalse(self.changed.exists())

    def test_a_rewind_undoes_at_the_corrected_address(self):
        change = "step s on boxes { run `echo $v >>~/changed` rollback `rm ~/changed` }"
        self.place.write("r", "input v = 1 " + change + " step gate { check v == 2 }")
        self.start(status=1)
        self.point_at(1)
        listing = json.loads((self.place.runbooks / "h.json").read_text())
        moved = {"ansible_host": "127.0.0.1", "ansible_port": Host(self.place, "moved").port}
        listing["_meta"]["hostvars"]["web"].update(moved)
        (self.place.runbooks / "h.json").write_text(json.dumps(listing))
        self.reprise("resume", "r", "--rewind", "--input=v=2", "--yes", "--reconnect-for=1s")
        self.assertEqual(self.changed.read_text(), "2\n")

    def test_a_wrong_alias_may_be_repaired(self):
        self.point_at(1)
        self.start("--yes", "--reconnect-for=1s", status=69)
        self.point_at(self.first.port)
        self.reprise("resume", "r")
        self.assertTrue(self.changed.exists())
        self.reprise("rollback", "r", "--yes")
        self.assertFalse(self.changed.exists())


class Stored(PlaceTest):
    def test_a_stored_run_keeps_its_place(self):
        """Asking for a context's endpoint needs no daemon."""
        self.place.environment["PATH"] = os.path.dirname(program("docker")) + ":/usr/bin:/bin"
        self.place.environment["DOCKER_HOST"] = "unix:///nonexistent/staging.sock"
        if version := os.environ.get("RECORD"):
            self.inventory("docker")
            self.reprise("run", "r", status=75)
            (self.place.directory / "state/people").touch()
            save(self.place, None, FIXTURES / "places" / version)
        files = list(FIXTURES.glob("places/*.sqlite"))
        self.assertTrue(files)
        for file in files:
            place = Place(self)
            place.environment = {
                **self.place.environment,
                "DOCKER_HOST": "unix:///nonexistent/prod",
            }
            (place.directory / "state").mkdir(mode=0o700)
            load(place, None, file)
            said = place.reprise("resume", "r", "--yes", "--reconnect-for=1s", status=69)
            self.assertIn("/nonexistent/staging.sock", said)
            self.assertNotIn("/nonexistent/prod", said)
