"""A host of lab/vm, booted for one test."""

import subprocess
from pathlib import Path

import pytest
from peers import reserved_port
from served import ROOT, eventually

VM = ROOT / "lab/vm/vm"
MACHINE_CANNOT = 69
# Without KVM, a boot on a busy machine takes minutes.
PATIENCE = 900


class Guest:
    """The only host of the desk's inventory."""

    def __init__(self, desk, kind):
        built = subprocess.run([VM, "build", kind], capture_output=True, text=True)
        if built.returncode == MACHINE_CANNOT:
            pytest.skip(built.stderr.strip())
        assert built.returncode == 0, built.stderr
        image, port = Path(built.stdout.strip()), reserved_port(desk.test)
        known, key = desk.directory / "known", image / "key"
        known.write_text(f"[127.0.0.1]:{port} " + (image / "host_key.pub").read_text())
        inventory = f"name,address,port,user\n{kind},127.0.0.1,{port},admin\n"
        (desk.runbooks / "hosts.txt").write_text(inventory)
        desk.login += [f"--known-hosts={known}", f"--identity={key}"]
        options = (f"UserKnownHostsFile={known}", "BatchMode=yes", "ConnectTimeout=30")
        self.ssh = ("ssh", "-Fnone", f"-i{key}", f"-p{port}", *(f"-o{one}" for one in options))
        self.kind = kind
        # The console goes to the test's output.
        qemu = desk.spawn(VM, "run", kind, str(port), stdout=None)
        eventually(lambda: qemu.poll() is not None or self.is_up(), PATIENCE)
        assert qemu.poll() is None

    def attempt(self, script):
        command = (*self.ssh, "admin@127.0.0.1", "sh -eu")
        return subprocess.run(command, input=script, capture_output=True, text=True, timeout=300)

    def is_up(self):
        return self.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded")

    def sh(self, script):
        done = self.attempt(script)
        assert done.returncode == 0, (script, done.stdout, done.stderr)
        return done.stdout.strip()

    def root(self, script):
        return self.sh(f"sudo sh -eu <<'END'\n{script}\nEND")

    def notes(self):
        return self.sh("touch notes; cat notes").splitlines()
