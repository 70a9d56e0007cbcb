"""Each ambient setting is pointed at another place before each command of a run."""

import contextlib
import functools
import shutil
from pathlib import Path

import engines
import pytest
from engine_machine import program, run
from places import PlaceTest, TwoDaemonsTest, TwoMachinesTest

WORK = """step q { confirm "Go?" }
step a on boxes { run `echo a >>~/log` rollback `echo -a >>~/log` }
step gate { check `test -e go` }
step b on boxes { run `echo b >>~/log` rollback `echo -b >>~/log` }"""
TAKE_LOG = "cat ~/log; rm ~/log"


class AnySurroundings:
    """A subclass has `detours()`, `take_log()` of the run's place, and `others_files()`."""

    login = ()
    # The detours that leave no way to the run's place, so that it has to stop.
    dead_ends = ()

    @contextlib.contextmanager
    def variable(self, name, value):
        usual = self.place.environment
        self.place.environment = {**usual, name: str(value)}
        yield
        self.place.environment = usual

    @contextlib.contextmanager
    def switch(self, change, away, back):
        change(away)
        yield
        change(back)

    def test_no_setting_moves_a_run_between_start_approval_resume_and_rollback(self):
        self.place.write("r", WORK)
        go, untouched = self.place.runbooks / "go", self.others_files()

        def command(name, detour, words, status, refusal):
            stops = name in self.dead_ends
            with detour[0](*detour[1:]):
                said = self.reprise(*words, status=refusal if stops else status)
            if stops:
                self.assertIn("now leads to", said)
                self.assertNotIn("--override", said)
                self.reprise("resume", "r", "--yes", status=status)
            self.assertEqual(self.others_files(), untouched, (name, words))

        for name, detour in self.detours().items():
            go.unlink(missing_ok=True)
            self.reprise("run", "r", *self.login, status=75)
            command(name, detour, ["resume", "r", "--approve=q"], 1, 64 if self.login else 69)
            go.touch()
            command(name, detour, ["resume", "r", "--override=reinstalled-host"], 0, 69)
            command(name, detour, ["rollback", "r", "--yes"], 0, 69)
            self.assertEqual(self.take_log().split(), ["a", "b", "-b", "-a"], name)


class Docker(AnySurroundings, TwoDaemonsTest):
    dead_ends = ("redefined context",)

    def detours(self):
        def redefine(engine, *options):
            self.docker(*options, "context", "update", "staging", f"--docker=host={engine.socket}")

        elsewhere = self.place.directory / "elsewhere"
        shutil.copytree(self.environment["DOCKER_CONFIG"], elsewhere)
        redefine(self.prod, f"--config={elsewhere}")
        use = functools.partial(self.docker, "context", "use")
        return {
            "current context": (self.switch, use, "prod", "staging"),
            "redefined context": (self.switch, redefine, self.prod, self.staging),
            "context": (self.variable, "DOCKER_CONTEXT", "prod"),
            "host": (self.variable, "DOCKER_HOST", self.prod.socket),
            "config": (self.variable, "DOCKER_CONFIG", elsewhere),
        }

    def take_log(self):
        return self.staging.sh(self.name, TAKE_LOG)

    def others_files(self):
        return self.prod.sh(self.name, "find /root")


class Podman(AnySurroundings, PlaceTest):
    def setUp(self):
        super().setUp()
        self.engine = self.enterContext(engines.podman())
        machine = self.engine.machine
        self.engine.start(self.name)
        self.storage = machine.write(
            "other.conf", '[storage]\ndriver="vfs"\ngraphroot="/var/lib/o"\nrunroot="/run/o"\n'
        )
        other = ["env", f"CONTAINERS_STORAGE_CONF={self.storage}", program("podman")]
        self.other = engines.Engine(machine, "other", *machine.enter, *other)
        self.other.start(self.name)
        self.socket = "unix:///run/other.sock"
        machine.spawn(*other, "system", "service", "--time=0", self.socket)
        machine.until(self.engine.client, f"--url={self.socket}", "info")
        self.engine.client("system", "connection", "add", "other", self.socket)
        self.use_client(machine, "podman", *machine.enter, program("podman"))
        self.inventory("podman")

    def detours(self):
        remote = self.engine.machine.write(
            "remote.conf",
            '[engine]\nremote=true\nactive_service="o"\n'
            f'[engine.service_destinations.o]\nuri="{self.socket}"\n',
        )
        return {
            "storage": (self.variable, "CONTAINERS_STORAGE_CONF", self.storage),
            "host": (self.variable, "CONTAINER_HOST", self.socket),
            "connection": (self.variable, "CONTAINER_CONNECTION", "other"),
            "config": (self.variable, "CONTAINERS_CONF", remote),
        }

    def take_log(self):
        return self.engine.sh(self.name, TAKE_LOG)

    def others_files(self):
        return self.other.sh(self.name, "find /root")


@pytest.mark.soak
class Kubernetes(AnySurroundings, PlaceTest):
    def setUp(self):
        super().setUp()
        cluster = self.cluster = self.enterContext(engines.kubernetes())
        cluster.client("create", "namespace", "prod")
        cluster.start(self.name)
        cluster.start(self.name, namespace="prod")
        self.use_client(cluster.machine, "kubectl", *cluster.command)
        self.inventory("kubectl")

    def detours(self):
        configure = functools.partial(self.cluster.client, "config")
        namespace = functools.partial(configure, "set-context", "lab", "--namespace")
        namespace("prod")
        elsewhere = self.place.directory / "kubeconfig"
        elsewhere.write_text(configure("view", "--flatten"))
        namespace("shop")
        configure("set-context", "prod", "--cluster=lab", "--user=admin", "--namespace=prod")
        return {
            "namespace": (self.switch, namespace, "prod", "shop"),
            "context": (self.switch, functools.partial(configure, "use-context"), "prod", "lab"),
            "config": (self.variable, "KUBECONFIG", elsewhere),
        }

    def take_log(self):
        return self.cluster.sh(self.name, TAKE_LOG)

    def others_files(self):
        return self.cluster.sh(self.name, "find /root", "prod")


class SSH(AnySurroundings, TwoMachinesTest):
    login = ("--identity=key", "--known-hosts=known")
    dead_ends = ("alias",)

    def detours(self):
        return {"alias": (self.switch, self.point_at, self.second.port, self.first.port)}

    def take_log(self):
        return run("sh", "-c", TAKE_LOG, env={"HOME": str(self.place.directory)})

    def others_files(self):
        return sorted(filter(Path.is_file, self.precious.parent.rglob("*")))
