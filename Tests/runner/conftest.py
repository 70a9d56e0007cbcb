"""A repository with the real runner and small fake tests."""

import os
import shutil
import subprocess
import textwrap
import time
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
UNIT_BUNDLE = ".build/release/reprisePackageTests.xctest"
ACCEPTANCE_BUNDLE = ".build/acceptance/debug/AcceptancePackageTests.xctest"
# Each line of BUNDLE.list is a test. The script that plays its suite is suites/SUITE.
BUNDLE = r"""#!/bin/sh
[ "$3" != --list-tests ] || exec cat "$0.list"
pass() { echo "✔ Test $1() passed after ${2:-0.1} seconds."; }
await() {
  timeout 30 sh -c 'until eval "$0"; do sleep 0.02; done' "$1" || exit
}
tests=$(grep -E "$5" "$0.list")
suite=$(echo "$tests" | head -n 1 | cut -d/ -f1)
echo "$suite${REPRISE_TEST_STATE:+@$REPRISE_TEST_STATE}${LAB_HOST:+@$LAB_HOST}" >>out/started
. "suites/$suite"
echo '✔ Test run with 1 test passed after 1 seconds.'
"""


class Repository:
    def __init__(self, root):
        self.root = root
        self.processes = []
        shutil.copytree(ROOT / ".ci/units", root / ".ci/units")
        for name in (".ci/test", ".ci/soak", "pytest.ini", "Acceptance/conftest.py"):
            self.write(name, (ROOT / name).read_text())
        self.write(".gitignore", ".build/\nout/\n")
        self.write(".build/release/reprise", "a program")
        self.write("lab/host", '#!/bin/sh\nexport LAB_HOST="$1"; shift; exec "$@"')
        self.write("Makefile", "package:\n\t@echo $@ >>out/started\n")
        for tool in ("fuzz-host", "soak-runs"):
            self.write(f".build/release/{tool}", f'#!/bin/sh\necho {tool} "$@" >>out/started')
        self.write("out/started", "")
        for bundle in (UNIT_BUNDLE, ACCEPTANCE_BUNDLE):
            self.write(bundle, BUNDLE)
            self.write(f"{bundle}.list", "")
        subprocess.run(["git", "init", "--quiet", root], check=True, env=self.environment())

    def write(self, name, text):
        file = self.root / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(textwrap.dedent(text))
        file.chmod(0o755)

    def suite(self, name, script="pass a", tests=("a",)):
        self.write(f"suites/{name}", script)
        is_acceptance = name.startswith(("EndToEndTests.", "LabTests."))
        bundle = ACCEPTANCE_BUNDLE if is_acceptance else UNIT_BUNDLE
        with open(self.root / f"{bundle}.list", "a") as listing:
            listing.writelines(f"{name}/{test}()\n" for test in tests)

    def environment(self, **variables):
        outer = ("REPRISE", "LAB_", "GIT_", "PYTEST_")
        return {k: v for k, v in os.environ.items() if not k.startswith(outer)} | variables

    def start(self, *command, **variables):
        process = subprocess.Popen(
            command,
            cwd=self.root,
            env=self.environment(**variables),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        self.processes.append(process)
        return process

    def run(self, *command, **variables):
        """The exit status, and the lines that were printed."""
        process = self.start(*command, **variables)
        lines = process.communicate(timeout=120)[0].splitlines()
        return process.returncode, lines

    def summary(self, *command, **variables):
        status, lines = self.run(*command, **variables)
        return f"{status}: {lines[-1]}"

    def started(self):
        """The units that have started since the last call."""
        names = (self.root / "out/started").read_text().splitlines()
        self.write("out/started", "")
        return names

    def shorten(self, file, constant, value):
        path = self.root / ".ci/units" / file
        assert constant in path.read_text()
        path.write_text(f"{path.read_text()}\n{constant} = {value}\n")

    def read(self, name):
        """Waits for a unit to write a line to out/NAME."""
        file = self.root / "out" / name
        self.wait_until(lambda: file.exists() and file.read_text().endswith("\n"))
        return file.read_text().strip()

    def is_running(self, name):
        return Path("/proc", self.read(name)).exists()

    def wait_until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            assert time.monotonic() < deadline, "timeout"
            time.sleep(0.02)

    def close(self):
        for process in self.processes:
            process.terminate()
            process.wait(timeout=60)
            process.stdout.close()


@pytest.fixture
def repository(tmp_path):
    repository = Repository(tmp_path)
    yield repository
    repository.close()
    shutil.rmtree(tmp_path)
