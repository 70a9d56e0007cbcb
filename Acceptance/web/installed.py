"""Runs inside lab/systemd, with the package and the guide in /mnt. See test_package.py."""

import re
from pathlib import Path

from served import Client, eventually, is_listening
from service import HOME, POLICY, process, restart, shell

POLICY.unlink(missing_ok=True)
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
shell("runuser -l reprise -c 'reprise run job --queue --override overlap'")
runs.append(ada.items("/runs")[0])
eventually(lambda: (HOME / "ran").exists() and (HOME / "ran").read_text() == "x\nx\n")
owners = [ada.wait(run, lambda now: now.get("process"))["process"] for run in runs]
restart("systemctl restart reprise-serve reprise-standby")
restart("dpkg -i /mnt/*.deb")

# The site's policy forbids packages to touch one of the services.
POLICY.write_text("#!/bin/sh\ncase $* in *reprise-serve*) exit 101 ;; esac\n")
POLICY.chmod(0o755)
server, standby = process("serve"), process("standby")
shell("dpkg -i /mnt/*.deb")
assert process("serve") == server and process("standby") not in ("0", standby)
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
assert (process("serve"), process("standby")) == (server, "0")
POLICY.unlink()
shell("dpkg -i /mnt/*.deb && dpkg -r reprise")
assert not is_listening(7171) and (HOME / "state/reprise.sqlite").exists()
