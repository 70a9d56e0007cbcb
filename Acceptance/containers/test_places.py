"""A name means for a whole run what it meant at the start, whatever the surroundings say later."""

import json
import os
import shutil

import engines
import pytest
from engine_machine import program
from peers import Host
from places import CHANGE, QUESTION, PlaceTest, TwoDaemonsTest, TwoMachinesTest
from saved_state import FIXTURES, load, save
from served import REPRISE, Place, eventually


class TwoDaemons(TwoDaemonsTest):
    def test_a_run_keeps_the_daemon_of_a_variable_that_is_gone(self):
        self.docker("context", "use", "prod")
        self.environment["DOCKER_HOST"] = self.staging.socket
        self.reprise("run", "r", status=75)
        del self.environment["DOCKER_HOST"]
        self.reprise("resume", "r", "--approve=q")
        self.assert_staging_has("changed\n")

    def test_a_queued_run_keeps_the_place_of_its_first_owner(self):
        self.reprise("run", "r", "--queue")
        self.assertIn(self.staging.socket, self.reprise("resume", "r", status=75))
        self.docker("context", "use", "prod")
        self.reprise("resume", "r", "--approve=q")
        self.assert_staging_has("changed\n")

    def test_a_queued_run_keeps_the_place_of_its_preview(self):
        self.place.serve()
        digest = self.place.invite("desk").api("/plans", {"runbook": "r"})["digest"]
        self.reprise("run", "r", "--queue", f"--previewed={digest}")
        self.docker("context", "use", "prod")
        self.reprise("resume", "r", "--yes")
        self.assert_staging_has("changed\n")

    def test_a_client_that_answers_late_keeps_its_first_answer(self):
        tools = self.place.directory / "tools"
        tools.mkdir()
        (tools / "docker").write_text("#!/bin/sh\nexit 1\n")
        (tools / "docker").chmod(0o755)
        path, config = self.environment["PATH"], self.environment["DOCKER_CONFIG"]
        machine = Host(self.place, "machine", f"PATH={tools}:{path} DOCKER_CONFIG={config}")
        self.inventory("docker", reprise_via=f"127.0.0.1:{machine.port}")
        self.place.write("r", f"step mend {{ run `rm {tools}/docker` rollback `:` }}" + CHANGE)
        said = self.reprise("run", "r", "--identity=key", "--known-hosts=known", warnings=True)
        self.docker("context", "use", "prod")
        self.reprise("rollback", "r", "--yes")
        self.assert_staging_has("")
        self.assertIn("has not said where it leads", said)

    def start_without_a_place(self, *words, status):
        """As an older release did."""
        old = self.place.directory / "docker-without-contexts/docker"
        old.parent.mkdir()
        old.write_text(f'#!/bin/sh\n[ "$1" != context ] && exec {program("docker")} "$@"\n')
        old.chmod(0o755)
        self.environment["PATH"] = f"{old.parent}:{self.environment['PATH']}"
        self.place.write("r", CHANGE + QUESTION)
        said = self.reprise("run", "r", *words, status=status)
        shutil.rmtree(old.parent)
        self.docker("context", "use", "prod")
        return said

    def test_a_run_without_a_place_is_rolled_back_only_where_it_has_been(self):
        self.start_without_a_place("--yes", status=0)
        self.reprise("rollback", "r", "--yes", status=69)
        self.assert_staging_has("changed\n")
        self.docker("context", "use", "staging")
        self.reprise("resume", "r")
        self.assert_staging_has("")

    def test_a_run_without_a_place_takes_the_one_that_has_its_directory(self):
        said = self.start_without_a_place(status=75)
        self.assertIn("switch back", self.reprise("resume", "r", status=73))
        self.docker("context", "use", "staging")
        self.reprise("resume", "r", "--yes")
        self.docker("context", "use", "prod")
        self.reprise("rollback", "r", "--yes")
        self.assertEqual(self.staging.sh(self.name, "ls /srv"), "")
        self.assertEqual(self.prod.sh(self.name, "cat /srv/changed"), "precious\n")
        self.assertIn("can't tell where it leads", said)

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

    def test_a_local_step_does_not_call_the_client_of_another_context(self):
        note = f"step note {{ run `docker exec {self.name} touch /srv/noted` rollback `true` }}"
        self.place.write("r", QUESTION + CHANGE + note)
        self.reprise("run", "r", status=75)
        self.docker("context", "use", "prod")
        self.assertIn("a local step calls docker", self.reprise("resume", "r", "--yes", status=69))
        self.assertEqual(self.prod.sh(self.name, "ls /srv"), "changed\n")
        self.docker("context", "use", "staging")
        self.reprise("resume", "r")
        self.assert_staging_has("changed\nnoted\n")

    def test_a_client_behind_ssh_keeps_its_context(self):
        variables = [f"{name}={self.environment[name]}" for name in ("PATH", "DOCKER_CONFIG")]
        machine = Host(self.place, "machine", " ".join(variables))
        self.inventory("docker", reprise_via=f"127.0.0.1:{machine.port}")
        self.reprise("run", "r", "--identity=key", "--known-hosts=known", status=75)
        self.docker("context", "use", "prod")
        self.reprise("resume", "r", "--yes")
        self.assert_staging_has("changed\n")

    def test_hosts_asks_a_remote_client_on_request(self):
        variables = [f"{name}={self.environment[name]}" for name in ("PATH", "DOCKER_CONFIG")]
        machine = Host(self.place, "machine", " ".join(variables))
        self.inventory("docker", reprise_via=f"127.0.0.1:{machine.port}")
        self.assertIn("--connect", self.reprise("hosts", "r"))
        login = ("--identity=key", "--known-hosts=known")
        self.assertNotIn("endpoint", self.shown(*login))
        shown = self.shown("--connect", *login)
        self.assertEqual((shown["endpoint"], shown.get("sshEndpoint")), (self.staging.socket, None))

    def test_gc_visits_the_place_of_a_queued_run(self):
        self.place.write("r", 'step s on boxes { write "/etc/passwd" { line "# new" } }')
        self.reprise("run", "r", "--queue")
        self.reprise("resume", "r")
        self.docker("context", "use", "prod")
        self.reprise("gc", "--older-than=0")
        self.assertEqual(self.staging.sh(self.name, "find /root -name passwd"), "")
        self.assert_staging_has("")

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


class Aliases(TwoMachinesTest):
    def test_where_an_alias_leads_is_shown(self):
        endpoint = f"127.0.0.1 port {self.first.port}"
        (host,) = json.loads(self.reprise("hosts", "r", "--json"))["hosts"]
        self.assertEqual(host.get("sshEndpoint"), endpoint)
        self.assertIn(endpoint, self.reprise("plan", "r", "--identity=key", "--known-hosts=known"))
        self.assertIn(endpoint, self.start(status=75))
        self.point_at(self.second.port)
        self.assertIn(endpoint, self.reprise("show", "r"))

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

    def test_nor_does_a_resume_after_a_failure(self):
        self.place.write(
            "r",
            "step gate { check `test -e go` } step s on boxes { run `rm ~/changed` rollback `:` }",
        )
        self.start(status=1)
        (self.place.runbooks / "go").touch()
        self.point_at(self.second.port)
        self.reprise("resume", "r", "--override=reinstalled-host", status=64)
        self.assertTrue(self.precious.exists())

    def test_nor_does_ssh_while_the_run_goes_on(self):
        self.place.write(
            "r",
            """step gate { check `touch waits; test -e go` within 2m every 200ms }
            step s on boxes { run `rm ~/changed` rollback `:` }""",
        )
        login = ["--identity=key", "--known-hosts=known", "--transport=openssh"]
        engine = self.place.spawn(REPRISE, "run", "r", *login)
        eventually((self.place.runbooks / "waits").exists)
        self.point_at(self.second.port)
        (self.place.runbooks / "go").touch()
        self.assertEqual((engine.wait(90), self.precious.exists()), (69, True))
        self.reprise("resume", "r", status=64)
        self.assertTrue(self.precious.exists())

    def test_nor_does_a_resume_after_another_host_was_down(self):
        self.add_host("down", ansible_host="127.0.0.1", ansible_port=1)
        self.place.write(
            "r",
            """hosts both where name != ""
            rolling both by 1 { step s on both { run `rm ~/changed` rollback `:` } }""",
        )
        self.start("--reconnect-for=1s", status=69)
        self.point_at(self.second.port)
        self.assertIn("web now leads to", self.reprise("resume", "r", "--without=down", status=64))
        self.assertTrue(self.precious.exists())

    def add_host(self, name, **variables):
        """Before `web`, at the first machine's address unless the variables say otherwise."""
        listing = json.loads((self.place.runbooks / "h.json").read_text())
        address = {"ansible_host": "127.0.0.1", "ansible_port": self.first.port}
        listing["_meta"]["hostvars"][name] = variables or address
        listing["ungrouped"]["hosts"] = [name, "web"]
        (self.place.runbooks / "h.json").write_text(json.dumps(listing))

    def test_nor_does_a_rollback_on_a_host_that_was_never_reached(self):
        self.add_host("other")
        self.place.write(
            "r",
            """hosts o is "other"
            rollback undo { step purge on boxes { run `rm -f ~/changed` } }
            step s on o { run `true` }""",
        )
        self.start()
        self.point_at(self.second.port)
        self.assertIn("web now leads to", self.reprise("rollback", "r", "--yes", status=69))
        self.assertTrue(self.precious.exists())

    def test_nor_does_an_approval_from_another_machine(self):
        renamed = ["unshare", "--uts", "sh", "-c", 'hostname elsewhere && exec "$@"', "sh"]
        self.start(status=75)
        for machine, status in ((self.second, 64), (self.first, 0)):
            self.point_at(machine.port)
            engine = self.place.spawn(*renamed, REPRISE, "resume", "r", "--yes")
            self.assertEqual(engine.wait(90), status)
        self.assertEqual((self.changed.exists(), self.precious.read_text()), (True, "precious"))

    def test_a_repair_covers_only_the_host_that_had_failed(self):
        def point(port, web):
            self.point_at(web.port)
            with self.config.open("a") as config:
                config.write(f"Host down\n HostName 127.0.0.1\n Port {port}\n")

        self.add_host("down", ansible_ssh_common_args="-o IdentitiesOnly=yes")
        self.place.write(
            "r",
            """hosts both where name != ""
            rolling both by 1 { step s on both { run `rm -f ~/changed` rollback `:` } }""",
        )
        point(1, web=self.first)
        self.start("--reconnect-for=1s", status=69)
        point(self.first.port, web=self.second)
        self.assertIn("web now leads to", self.reprise("resume", "r", status=64))
        point(self.first.port, web=self.first)
        self.reprise("resume", "r")
        self.assertTrue(self.precious.exists())

    def test_and_those_that_share_its_corrected_setting(self):
        def point(port):
            self.config.write_text(f"Host down web\n HostName 127.0.0.1\n Port {port}\n")

        self.add_host("down", ansible_ssh_common_args="-o IdentitiesOnly=yes")
        self.place.write(
            "r",
            """hosts both where name != ""
            rolling both by 1 { step s on both { run `echo $host >>~/changed` rollback `:` } }""",
        )
        point(1)
        self.start("--reconnect-for=1s", status=69)
        point(self.first.port)
        self.reprise("resume", "r")
        self.assertEqual(self.changed.read_text(), "down\nweb\n")

    def test_an_override_for_an_edited_address_covers_no_other_host(self):
        self.add_host("other")
        self.place.write(
            "r",
            'hosts o is "other" step a on o { run `true` rollback `:` }'
            + QUESTION
            + "step s on boxes { run `rm ~/changed` rollback `:` }",
        )
        self.start(status=75)
        self.add_host("other", ansible_host="127.0.0.1", ansible_port=self.second.port)
        self.point_at(self.second.port)
        adopt = ("resume", "r", "--adopt", "--yes", "--override=replaced-host")
        self.assertIn("web now leads to", self.reprise(*adopt, status=64))

    def test_a_backup_identifies_a_machine_after_gc(self):
        self.changed.write_text("old")
        self.place.write("r", f'step s on boxes {{ write "{self.changed}" {{ content "new" }} }}')
        self.start()
        self.reprise("gc", "--identity=key", "--known-hosts=known")
        self.point_at(Host(self.place, "moved").port)
        self.reprise("rollback", "r", "--yes")
        self.assertEqual(self.changed.read_text(), "old")

    def test_the_alias_of_a_jump_host_counts_too(self):
        def jump_through(machine):
            self.point_at(self.first.port)
            with self.config.open("a") as config:
                config.write(
                    f" ProxyJump gate\nHost gate\n HostName 127.0.0.1\n Port {machine.port}\n"
                    f" IdentityFile {machine.key}\n UserKnownHostsFile {self.place.directory}/known\n"
                )

        jump_through(self.first)
        self.start(status=75)
        jump_through(self.second)
        self.reprise("resume", "r", "--yes", status=64)
        self.assertFalse(self.changed.exists())
        jump_through(self.first)
        self.reprise("resume", "r", "--yes")
        self.assertTrue(self.changed.exists())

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
            self.reprise("run", "r", "--queue")
            self.reprise("resume", "r", status=75)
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
