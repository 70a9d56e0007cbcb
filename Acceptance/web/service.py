"""The installed services, as seen inside lab/systemd."""

import subprocess
from pathlib import Path

from served import eventually, is_listening

HOME = Path("/var/lib/reprise")
POLICY = Path("/usr/sbin/policy-rc.d")


def shell(code):
    done = subprocess.run(code, shell=True, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, (code, done.stdout, done.stderr)
    return done.stdout.strip()


def process(unit):
    return shell(f"systemctl show -P MainPID reprise-{unit}")


def restart(command):
    before = [process("serve"), process("standby")]
    shell(command)
    assert not {"0", *before} & {process("serve"), process("standby")}
    eventually(lambda: is_listening(7171))
