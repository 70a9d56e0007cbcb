"""Real container engines for tests, each in namespaces of its own."""

import contextlib
import json
import os

import engine_cluster
from engine_image import SHELL, image
from engine_machine import isolated, program, run

# Podman would raise the limits, which not every root may do.
CONTAINERS_CONF = """
[containers]
default_ulimits = ["nofile=1024:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
"""
CONTAINERD_CONF = """
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.grpc.v1.cri"]
"""


class Engine:
    def __init__(self, machine, name, *command):
        self.machine, self.name, self.images = machine, name, {}
        self.command = command
        machine.wrap(name, *command)
        self.environment = {"PATH": f"{machine.state}/bin:{os.environ['PATH']}"}

    def client(self, *arguments, input=""):
        return run(self.machine.state / "bin" / self.name, *arguments, input=input)

    def image(self, without=()):
        key = frozenset(without)
        if key not in self.images:
            tag = f"localhost/lab:{len(self.images)}"
            archive = self.machine.state / "image.tar"
            archive.write_bytes(image(tag, key))
            self.load(archive)
            self.images[key] = tag
        return self.images[key]

    def load(self, archive):
        self.client("load", "--input", archive)

    def start(self, name, without=(), more=()):
        options = [*more, "--detach", "--pull=never", "--network=none", "--stop-signal=KILL"]
        self.client("run", *options, f"--name={name}", self.image(without))

    def remove(self, name):
        self.client("rm", "--force", name)

    def sh(self, name, code):
        return self.client("exec", name, SHELL, "-c", code)


class Cluster(Engine):
    def ctr(self, *arguments):
        return self.machine.run("ctr", "--namespace=k8s.io", *arguments)

    def load(self, archive):
        self.ctr("images", "import", archive)

    def start(self, name, without=(), namespace="shop"):
        app = {"name": "app", "image": self.image(without), "imagePullPolicy": "Never"}
        spec = {
            "containers": [app],
            "hostNetwork": True,
            "nodeName": "lab",
            "restartPolicy": "Never",
        }
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
        options = [f"--namespace={namespace}", "--validate=false", "--filename=-"]
        self.client("create", *options, input=json.dumps(pod))
        self.machine.until(self.sh, name, ":", namespace)

    def remove(self, name):
        # Even a forced deletion leaves the processes some seconds.
        labels = f'labels."io.kubernetes.pod.name"=="{name}"'
        self.machine.until(self.kill, self.ctr("containers", "list", "--quiet", labels).split())
        self.client("delete", "--namespace=shop", "--force", f"pod/{name}")

    def kill(self, containers):
        for task in set(containers) & set(self.ctr("tasks", "list", "--quiet").split()):
            self.ctr("tasks", "kill", "--signal=SIGKILL", task)

    def sh(self, name, code, namespace="shop"):
        return self.client("exec", "-n", namespace, f"pod/{name}", "--", SHELL, "-c", code)


@contextlib.contextmanager
def docker():
    with isolated("docker", "dockerd", "containerd") as machine:
        # A path in the temporary directory could be too long for a socket.
        socket = f"unix:///proc/{machine.pid}/root/run/docker.sock"
        engine = Engine(machine, "docker", program("docker"), f"--host={socket}")
        engine.socket = socket
        # The containerd that dockerd would start writes to /opt.
        machine.spawn("containerd", "--config", machine.write("containerd.toml", CONTAINERD_CONF))
        machine.until(machine.run, "ctr", "version")
        machine.spawn(
            "dockerd",
            "--containerd=/run/containerd/containerd.sock",
            "--bridge=none",
            "--iptables=false",
            "--ip-forward=false",
            "--exec-opt=native.cgroupdriver=cgroupfs",
        )
        machine.until(engine.client, "version")
        yield engine


@contextlib.contextmanager
def podman():
    with isolated("podman") as machine:
        machine.write("etc/containers/containers.conf", CONTAINERS_CONF)
        machine.write(
            "etc/containers/policy.json", '{"default": [{"type": "insecureAcceptAnything"}]}'
        )
        yield Engine(machine, "podman", *machine.enter, program("podman"))


@contextlib.contextmanager
def kubernetes():
    with isolated("containerd", "runc", "etcd", "openssl") as machine:
        programs = engine_cluster.install()
        enter = ["nsenter", "--net", "--target", machine.pid]
        cluster = Cluster(machine, "kubectl", *enter, programs / "kubectl")
        engine_cluster.start_control_plane(machine, programs)
        machine.until(cluster.client, "get", "--raw=/readyz")
        engine_cluster.start_node(machine, programs)
        # The first image is also that of every pod's sandbox.
        cluster.image()
        cluster.client("create", "namespace", "shop")
        machine.until(cluster.client, "get", "node/lab")
        yield cluster
