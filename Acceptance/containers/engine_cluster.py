"""The least Kubernetes that runs a pod: etcd, an API server, containerd and a kubelet."""

import json
import secrets
import shutil

import pytest
from engine_machine import HERE, run

VERSION = "1.34"
# Kubernetes refuses 127.0.0.1 as the address of a node.
ADDRESS = "192.0.2.1"
CONTAINERD_CONF = """
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/lab:0"
restrict_oom_score_adj = true
disable_apparmor = true
"""
KUBELET_CONF = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
    "cgroupsPerQOS": False,
    "enforceNodeAllocatable": [],
    "evictionHard": {"memory.available": "0%"},
    "failSwapOn": False,
    "imageGCHighThresholdPercent": 100,
    "localStorageCapacityIsolation": False,
    "makeIPTablesUtilChains": False,
    "oomScoreAdj": 0,
    "resolvConf": "",
    "volumePluginDir": "/var/lib/kubelet/volume-plugins",
}
# The kubelet would set these for the whole machine, so it is shown files that already agree.
SYSCTLS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1000000,
    "kernel/keys/root_maxbytes": 25000000,
}
INSTALL = """
[ ! -e "$1/complete" ] || exit 0
rm -rf "$1"
micromamba create --quiet --yes --root-prefix "$1.mamba" --prefix "$1" --override-channels \
  --channel conda-forge "kubernetes-server=$2" "kubernetes-node=$2" "kubernetes-client=$2"
rm -rf "$1.mamba"
touch "$1/complete"
"""


def install():
    prefix = HERE.parents[1] / ".build/kubernetes" / VERSION
    if not (prefix / "complete").exists():
        if not shutil.which("micromamba"):
            pytest.skip("needs micromamba")
        prefix.parent.mkdir(parents=True, exist_ok=True)
        run("flock", prefix.parent, "sh", "-ec", INSTALL, "sh", prefix, VERSION, timeout=900)
    return prefix / "bin"


def start_control_plane(machine, programs):
    key, certificate = machine.state / "key.pem", machine.state / "certificate.pem"
    request = "openssl req -x509 -nodes -subj /CN=lab -newkey ec -pkeyopt ec_paramgen_curve:P-256"
    names = f"subjectAltName=IP:{ADDRESS}"
    run(*request.split(), "-addext", names, "-keyout", key, "-out", certificate)
    token = secrets.token_hex()
    tokens = machine.write("tokens.csv", f"{token},admin,admin,system:masters\n")
    cluster = {"server": f"https://{ADDRESS}:6443", "certificate-authority": str(certificate)}
    config = {
        "clusters": [{"name": "lab", "cluster": cluster}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "admin"}}],
        "current-context": "lab",
    }
    machine.write(".kube/config", json.dumps(config))
    machine.run("ip", "address", "add", ADDRESS, "dev", "lo")
    machine.spawn("etcd", "--data-dir=/run/etcd")
    machine.spawn(
        programs / "kube-apiserver",
        f"--advertise-address={ADDRESS}",
        "--authorization-mode=RBAC",
        # No controller runs that would create the account or lift the taint.
        "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
        "--etcd-servers=http://127.0.0.1:2379",
        "--kubelet-preferred-address-types=InternalIP",
        "--service-account-issuer=lab",
        f"--service-account-key-file={certificate}",
        f"--service-account-signing-key-file={key}",
        f"--tls-cert-file={certificate}",
        f"--tls-private-key-file={key}",
        f"--token-auth-file={tokens}",
    )


def start_node(machine, programs):
    machine.spawn("containerd", "--config", machine.write("containerd.toml", CONTAINERD_CONF))
    for name, value in SYSCTLS.items():
        stand_in = machine.write(f"sysctl/{name}", f"{value}\n")
        machine.run("mount", "--bind", stand_in, f"/proc/sys/{name}")
    machine.until(machine.run, "ctr", "version")
    machine.spawn(
        programs / "kubelet",
        f"--config={machine.write('kubelet.json', json.dumps(KUBELET_CONF))}",
        f"--kubeconfig={machine.state}/.kube/config",
        f"--node-ip={ADDRESS}",
    )
