"""An operator's machine and its hosts, each with a temporary home. None of it needs root."""

import contextlib
import functools
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
from pathlib import Path

from peers import Host
from served import REPRISE, Place

# `gate NAME` holds an action until the test opens that gate, or removes the host's home.
SHELL = """
shell ```
  note() { echo "$*" >> ~/notes; }
  gate() { until [ -e ~/"$1.open" ]; do [ -d ~ ] || exit 9; sleep 0.1; done; }
```
"""


class Desk(Place):
    """Where reprise runs, apart from the user's own runs, agent and SSH configuration."""

    def __init__(self, test):
        super().__init__(test)
        (self.runbooks / "incident.runbook").unlink()
        for name in list(self.environment):
            if name.startswith(("REPRISE_", "SSH_")):
                del self.environment[name]
        # ssh finds its configuration by the account, not by $HOME.
        ssh = self.directory / "bin/ssh"
        ssh.parent.mkdir()
        ssh.write_text(f'#!/bin/sh\nexec {shlex.quote(shutil.which("ssh"))} -F none "$@"\n')
        ssh.chmod(0o755)
        home = str(self.directory)
        self.environment.update(HOME=home, TMPDIR=home, PATH=f"{ssh.parent}:{os.environ['PATH']}")
        # It is about noon there: past midnight, `history` would add a line with the date.
        self.environment["TZ"] = f"Etc/GMT{time.gmtime().tm_hour - 12:+}"
        self.login = []

    def end_runs(self):
        """Nothing to do: without a server, every engine is a child of the test."""

    def add_hosts(self, *names):
        hosts = [Machine(self.test, name) for name in names]
        known = self.directory / "known"
        known.write_text("".join((host.home / "known").read_text() for host in hosts))
        rows = "".join(f"{host.name},127.0.0.1,{host.port}\n" for host in hosts)
        (self.runbooks / "hosts.txt").write_text("name,address,port\n" + rows)
        self.login += [f"--known-hosts={known}", *(f"--identity={host.key}" for host in hosts)]
        return hosts

    def write_steps(self, steps):
        """The runbook `work`, with all hosts in the group `db`."""
        self.write("work", f'inventory "hosts.txt"\nhosts db where name != ""\n{SHELL}{steps}')

    def start(self, *options):
        return self.spawn(REPRISE, "run", "work", *self.login, *options)

    def run(self, *options, status=0):
        return self.json("run", "work", *self.login, *options, status=status)

    def json(self, *words, status=0):
        lines = self.reprise(*words, "--json", status=status).splitlines()
        # After a failure, the messages for people follow.
        return [json.loads(line) for line in lines if not status or line.startswith("{")]

    def crash_after(self, event, *words):
        self.environment["REPRISE_CRASH_AFTER_EVENT"] = str(event)
        try:
            self.reprise(*words, status=-signal.SIGKILL)
        finally:
            del self.environment["REPRISE_CRASH_AFTER_EVENT"]

    def state(self):
        """That of the latest run."""
        return self.json("runs")[0]["state"]

    def history(self, kind, *fields, run="work"):
        rows = (row for row in self.json("history", run) if row["kind"] == kind)
        return [tuple(row.get(field) for field in fields) for row in rows]

    def output(self, *task, run="work"):
        """The text of each stream that has any."""
        streams = {}
        for chunk in self.json("logs", run, *task):
            streams[chunk["stream"]] = streams.get(chunk["stream"], "") + chunk["text"]
        return streams


class Machine(Host):
    def __init__(self, test, name):
        place = Desk(test)
        self.home = place.directory
        # What still runs would write to the home while that is being removed.
        test.addCleanup(self.crash)
        super().__init__(place, name, settings=sshd_settings())

    def notes(self):
        file = self.home / "notes"
        return file.read_text().splitlines() if file.exists() else []

    def open(self, gate):
        (self.home / f"{gate}.open").touch()

    def disconnect(self):
        """Its actions keep running; `start` brings it back."""
        self.signal(signal.SIGKILL)
        self.sshd.wait(90)

    def crash(self):
        """Ends all that was started over SSH, so that nothing is left to record an exit status."""
        frozen = set()
        while found := self.processes() - frozen:
            send(found, signal.SIGSTOP)
            frozen |= found
        send(frozen, signal.SIGKILL)

    def processes(self):
        mark, found = f"XDG_STATE_HOME={self.home}/remote".encode(), set()
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                if mark in Path(f"/proc/{pid}/environ").read_bytes().split(b"\0"):
                    found.add(int(pid))
        return found


def send(processes, number):
    for pid in processes:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


@functools.cache
def sshd_settings():
    settings = ["PermitUserRC=no", "AuthenticationMethods=publickey"]
    version = subprocess.run(["ssh", "-V"], capture_output=True, text=True).stderr
    # Newer servers ban an address whose connections end before the login, as a killed engine's do.
    if tuple(map(int, re.search(r"OpenSSH_(\d+)\.(\d+)", version).groups())) >= (9, 8):
        settings.append("PerSourcePenalties=no")
    # Without PAM, a root sshd takes a locked password for a locked account, and refuses keys too.
    if os.getuid() == 0 and has_locked_password():
        settings.append("UsePAM=yes")
    return settings


def has_locked_password():
    return subprocess.run(["grep", "-qs", "^root:!", "/etc/shadow"]).returncode == 0
