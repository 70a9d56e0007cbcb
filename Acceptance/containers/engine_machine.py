"""The namespaces in which one container engine runs."""

import contextlib
import os
import select
import shlex
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
PATH = "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin"
PATIENCE = 120


class Failed(AssertionError):
    pass


def run(*command, input="", timeout=PATIENCE, env=None):
    done = subprocess.run(
        command, input=input, capture_output=True, text=True, timeout=timeout, env=env
    )
    if done.returncode:
        raise Failed(f"{command} exited with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


def program(name):
    return shutil.which(name, path=PATH) or pytest.skip(f"needs {name}: .ci/packages test-all")


class Machine:
    def __init__(self, state, pid):
        self.state, self.pid = state, pid
        self.enter = [HERE / "enter.sh", pid]
        # Nothing of the caller's: it may name a proxy, or an engine that is in use.
        self.variables = {"PATH": f"{state}/bin:{PATH}", "HOME": str(state)}
        self.daemons = {}

    def write(self, name, text):
        path = self.state / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def wrap(self, name, *command):
        variables = [f"{key}={value}" for key, value in self.variables.items()]
        line = shlex.join(map(str, [program("env"), "-i", *variables, *command]))
        self.write(f"bin/{name}", f'#!/bin/sh\nexec {line} "$@"\n').chmod(0o755)

    def run(self, *command):
        return run(*self.enter, *command, env=self.variables)

    def spawn(self, name, *arguments):
        log = self.state / f"{Path(name).name}.log"
        with log.open("w") as output:
            self.daemons[log] = subprocess.Popen(
                [*self.enter, name, *arguments],
                env=self.variables,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )

    def until(self, attempt, *arguments):
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                return attempt(*arguments)
            except Failed as failure:
                ended = [log for log, daemon in self.daemons.items() if daemon.poll() is not None]
                if ended or time.monotonic() > deadline:
                    logs = [f"{log}:\n{log.read_text()[-3000:]}" for log in ended or self.daemons]
                    raise Failed("\n".join([str(failure), *logs])) from None
            time.sleep(0.2)


@contextlib.contextmanager
def isolated(*programs):
    if os.geteuid():
        pytest.skip("needs root")
    for name in ("busybox", "dash", "ip", *programs):
        program(name)
    try:
        run(program("unshare"), "--mount-proc", "--pid", "--net", "--cgroup", "--fork", "true")
    except Failed as failure:
        pytest.skip(f"needs namespaces: {failure}")
    state = Path(tempfile.mkdtemp(prefix="reprise-engine-"))
    keeper = subprocess.Popen(
        [HERE / "namespaces.sh", state],
        env={"PATH": PATH},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )
    daemons = {}
    try:
        pid = select.select([keeper.stdout], [], [], PATIENCE)[0] and keeper.stdout.readline()
        assert pid, "namespaces.sh made no namespaces"
        machine = Machine(state, pid.strip())
        daemons = machine.daemons
        yield machine
    finally:
        keeper.communicate(timeout=PATIENCE)
        for daemon in daemons.values():
            daemon.wait(PATIENCE)
    assert keeper.returncode == 0, "namespaces.sh could not clean up"
