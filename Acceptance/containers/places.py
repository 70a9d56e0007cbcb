"""Pairs of places in which one name means two things."""

import json
import os
import re
import shlex
import shutil
import uuid

import engines
from engine_machine import program, run
from peers import Host
from served import Place, ServedTest

CHANGE = "step s on boxes { run `touch /srv/changed` rollback `rm /srv/changed` }"
QUESTION = 'step q { confirm "Go?" }'
SETTINGS = (
    "KUBECONFIG",
    "CONTAINER_HOST",
    "CONTAINER_CONNECTION",
    "CONTAINERS_CONF",
    "CONTAINERS_STORAGE_CONF",
)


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

    def use_client(self, machine, name, *command):
        """Unlike the engine's own, this client sees the variables that the test sets."""
        given = " ".join(f'${{{each}+"{each}=${each}"}}' for each in SETTINGS)
        words = [f"{key}={value}" for key, value in machine.variables.items()] + list(command)
        line = f'exec env -i {given} {shlex.join(map(str, words))} "$@"'
        client = machine.write(f"client/{name}", f"#!/bin/sh\n{line}\n")
        client.chmod(0o755)
        self.place.environment["PATH"] = f"{client.parent}:/usr/bin:/bin"

    def shown(self, *words):
        return json.loads(self.reprise("hosts", "r", "--json", *words))["hosts"][0]


class TwoDaemonsTest(PlaceTest):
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


class TwoMachinesTest(ServedTest):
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
