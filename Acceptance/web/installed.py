"""Runs inside lab/systemd, with the package and the guide in /mnt. See test_package.py."""

import re
import subprocess
from pathlib import Path

from served import Client, eventually, is_listening

HOME = Path("/var/lib/reprise")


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


shell("dpkg -i /mnt/*.deb")
shell("install -d -o reprise /var/lib/reprise/runbooks")
(HOME / "runbooks/job.runbook").write_text("""runbook job {
  step slow { run `echo x >>~/ran; until [ -e ~/go ]; do sleep 0.1; done` no rollback "a test" }
}""")
(HOME / "runbooks/nightly.runbook").write_text("runbook nightly { step s { check `true` } }")
shell("echo 'at-most = 2' >>/etc/reprise/reprise.conf")
shell("systemctl enable --now reprise-serve reprise-standby")
eventually(lambda: is_listening(7171))
token = shell("runuser -l reprise -c 'reprise invite ada --token'")
ada = Client("http://127.0.0.1:7171", token)
assert Client("http://127.0.0.1:7171").send("GET", "/health").text == "ok\n"
assert ada.send("GET", f"/enter/{token}").status == 303

# One run of the server, and one of the standby.
runs = [ada.start("job")]
shell("runuser -l reprise -c 'reprise run job --queue'")
runs.append(ada.items("/runs")[0])
eventually(lambda: (HOME / "ran").exists() and (HOME / "ran").read_text() == "x\nx\n")
owners = [ada.wait(run, lambda now: now.get("process"))["process"] for run in runs]
restart("systemctl restart reprise-serve reprise-standby")
restart("dpkg -i /mnt/*.deb")
assert [ada.api(f"/runs/{run['run']}").get("process") for run in runs] == owners
(HOME / "go").touch()
for run in runs:
    ada.wait(run, "succeeded")
assert (HOME / "ran").read_text() == "x\nx\n"
assert "at-most = 2" in Path("/etc/reprise/reprise.conf").read_text()

for path, text in re.findall(
    r"`(/etc/systemd/\S+)`:\n\n```ini\n(.*?)```", Path("/mnt/schedules.md").read_text(), re.S
):
    Path(path).write_text(re.sub(r"OnCalendar=.*", "OnActiveSec=1\nAccuracySec=1", text))
shell("systemctl daemon-reload && systemctl enable --now nightly.timer")
eventually(lambda: ada.api("/runs?runbook=nightly&state=succeeded")["items"])

(HOME / "runbooks/nightly.runbook").write_text("runbook nightly {")
eventually(lambda: shell("systemctl is-active nightly || :") == "inactive")
shell("! systemctl start nightly")
assert "nightly.runbook:1" in ada.api("/runs?state=refused")["items"][0]["reason"]

# Root has a state of its own, and the account finds the service's from any directory.
shell("cd /root && reprise invite ada && ! reprise invite ada --remove")
ada.api("/runs")
shell("runuser -l reprise -c 'cd / && reprise invite ada --remove'")
ada.api("/runs", status=401)

log = shell("journalctl --no-pager -u reprise-serve")
assert "ada POST /api/v1/runs 201" in log and "GET /enter/*** 303" in log, log
assert not re.search(r"/enter/\w", log) and token not in log, log
shell("dpkg -r reprise")
assert not is_listening(7171) and (HOME / "state/reprise.sqlite").exists()
