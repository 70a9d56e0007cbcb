"""Upgrades the previous release's service in mid-run, inside lab/systemd. See test_package.py."""

import os
import signal
from pathlib import Path

from served import Client, eventually, is_listening
from service import HOME, POLICY, process, restart, shell

BODY = """{
  input name
  input asks = false
  step file { write "/var/lib/reprise/$name.conf" { content "new" } }
  step slow {
    run `echo slow >>~/$name.ran; echo before; until [ -e ~/$name.go ]; do sleep 0.1; done; echo after`
    no rollback "a test"
  }
  step go when asks { confirm "Continue?" }
  step ready { check `test ! -e ~/$name.broken` }
  step last { run `echo last >>~/$name.ran` no rollback "a test" }
}"""
# The state of each run at the upgrade.
STATES = {
    "overtaken": "failed",
    "done": "succeeded",
    "failed": "failed",
    "asking": lambda now: now.get("questions"),
    "running": lambda _: (HOME / "running.ran").exists(),
    "killed": lambda _: (HOME / "killed.ran").exists(),
}
# Only these two share a runbook, so only one run has a later run's work to overwrite.
RUNBOOKS = {name: f"job-{name}" for name in STATES} | {"overtaken": "job-done"}


def reprise(words):
    return shell(f"runuser -l reprise -c 'reprise {words}'")


def listed(run):
    """Each release lists the other fields of an event in its own shape."""
    return [(one["time"], one["event"]) for one in ada.items(f"/runs/{run['run']}/events")]


POLICY.unlink(missing_ok=True)
shell("dpkg -i /mnt/previous/*.deb && install -d -o reprise /var/lib/reprise/runbooks")
previous = reprise("--version")
for runbook in RUNBOOKS.values():
    (HOME / f"runbooks/{runbook}.runbook").write_text(f"runbook {runbook} {BODY}")
shell("echo 'at-most = 2' >>/etc/reprise/reprise.conf")
shell("systemctl enable --now reprise-serve reprise-standby")
eventually(lambda: is_listening(7171))
ada = Client("http://127.0.0.1:7171", reprise("invite ada --token"))

shell(f"cd {HOME} && touch overtaken.go done.go failed.go asking.go")
shell(f"cd {HOME} && touch overtaken.broken failed.broken")
runs, events = {}, {}
for name, state in STATES.items():
    shell(f"runuser -l reprise -c 'echo old >{name}.conf'")
    started = ada.start(RUNBOOKS[name], name=name, asks=str(name == "asking").lower())
    runs[name] = ada.wait(started, state)
    events[name] = listed(runs[name])

# apt refuses a package that does not sort after the installed one.
restart("apt-get install --yes --no-install-recommends /mnt/*.deb")
assert reprise("--version") != previous
assert shell(f"/proc/{process('serve')}/exe --version") == reprise("--version")
assert "at-most = 2" in Path("/etc/reprise/reprise.conf").read_text()

# The previous program still drives the runs. The new standby takes over the one that loses it.
owner = ada.api(f"/runs/{runs['killed']['run']}")["process"]
assert shell(f"/proc/{owner}/exe --version") == previous
os.kill(owner, signal.SIGKILL)
ada.wait(runs["killed"], lambda now: now.get("process") not in (None, owner))
shell(f"cd {HOME} && touch running.go killed.go && rm overtaken.broken failed.broken")
ada.decide(ada.wait(runs["failed"], "failed"), "resume")
asking = ada.wait(runs["asking"], STATES["asking"])
ada.decide(asking, "answer", task="go", answer="yes", resume=True)
refusal = ada.decide(ada.wait(runs["overtaken"], "failed"), "resume", 409)
assert refusal["error"] == "laterRuns" and runs["done"]["run"] in refusal["message"], refusal
reprise(f"resume {runs['overtaken']['run']} --override later-runs")

for name, run in runs.items():
    ada.wait(run, "succeeded")
    assert (HOME / f"{name}.ran").read_text() == "slow\nlast\n", name
    assert reprise(f"logs {run['run']} slow") == "before\nafter", name
    assert listed(run)[: len(events[name])] == events[name], name
    assert (HOME / f"{name}.conf").read_text().strip() == "new", name
    reprise(f"rollback {run['run']} --yes")
    assert (HOME / f"{name}.conf").read_text() == "old\n", name
assert "every chain intact" in reprise("doctor")
