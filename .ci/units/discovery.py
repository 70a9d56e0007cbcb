"""Asks swift-testing and pytest which tests they have."""

import configparser
import json
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from .unit import BUILD, ROOT, SetupError

UNIT_BUNDLE = f"{BUILD}/reprisePackageTests.xctest"
BUNDLES = (UNIT_BUNDLE, ".build/acceptance/debug/AcceptancePackageTests.xctest")
SWIFT_TESTING = ("--testing-library", "swift-testing")
PYTEST = (sys.executable, "-BPu", ".ci/units/run_pytest.py")
LISTING_TIMEOUT = 300


@dataclass(frozen=True)
class Suite:
    bundle: str
    name: str
    tests: list[str]


@dataclass(frozen=True)
class Module:
    path: str
    # The marks of each node. A module that does not load has no nodes.
    tests: dict[str, list[str]]

    @property
    def unmarked(self) -> list[str]:
        return [node for node, marks in self.tests.items() if "soak" not in marks]


def swift_suites(may_be_missing: bool) -> list[Suite]:
    # A bundle takes half a second to list its tests.
    with ThreadPoolExecutor() as threads:
        listings = dict(zip(BUNDLES, threads.map(suites_of, BUNDLES)))
    for bundle, suites in listings.items():
        if not suites and not may_be_missing:
            raise SetupError(f"{bundle} is missing or has no tests: .ci/build makes it")
    return [suite for suites in listings.values() for suite in suites]


def suites_of(bundle: str) -> list[Suite]:
    if not (ROOT / bundle).exists():
        return []
    tests: dict[str, list[str]] = {}
    for test in output_of(str(ROOT / bundle), *SWIFT_TESTING, "--list-tests").splitlines():
        # Whatever else a bundle prints while it lists is no identifier.
        if test.endswith(")") and "." in test.split()[0]:
            tests.setdefault(test.partition("/")[0], []).append(test)
    return [Suite(str(ROOT / bundle), name, tests[name]) for name in sorted(tests)]


def python_modules() -> list[str]:
    settings = configparser.ConfigParser()
    settings.read(ROOT / "pytest.ini")
    return sorted(
        str(file.relative_to(ROOT))
        for directory in settings["pytest"]["testpaths"].split()
        for file in (ROOT / directory).rglob(settings["pytest"]["python_files"])
    )


def python_tests(paths: list[str]) -> list[Module]:
    if not paths:
        return []
    with tempfile.NamedTemporaryFile() as listing:
        output_of(*PYTEST, "--collect-only", f"--list-to={listing.name}", *paths)
        nodes: dict[str, list[str]] = json.loads(Path(listing.name).read_text())
    return [
        Module(path, {node: marks for node, marks in nodes.items() if node.startswith(f"{path}::")})
        for path in paths
    ]


def output_of(*command: str) -> str:
    try:
        done = subprocess.run(
            command,
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=LISTING_TIMEOUT,
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise SetupError(f"the tests can't be listed: {error}") from error
    if done.returncode != 0:
        raise SetupError(f"{command[0]} can't list the tests:\n{done.stdout}{done.stderr}")
    return done.stdout
