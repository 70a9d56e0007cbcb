"""What all black-box tests in Python share: the program, and cleaning up after a signal."""

import os
import signal
import unittest
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parent.parent
BUILDS = [ROOT / ".build" / kind / "reprise" for kind in ("debug", "release")]
LATEST = max(BUILDS, key=lambda file: file.stat().st_mtime if file.exists() else 0)
os.environ["REPRISE"] = os.path.abspath(os.environ.get("REPRISE") or LATEST)


def interrupt(*_):
    # A second signal must not cut the teardown short. Children would inherit SIG_IGN.
    signal.signal(signal.SIGTERM, lambda *_: None)
    raise KeyboardInterrupt


signal.signal(signal.SIGTERM, interrupt)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_teardown(item):
    """A teardown that has begun is finished first."""

    def stop_afterwards(*_):
        item.session.shouldstop = "SIGTERM"

    signal.signal(signal.SIGTERM, stop_afterwards)
    yield
    if not item.session.shouldstop:
        signal.signal(signal.SIGTERM, interrupt)


@pytest.fixture(autouse=True)
def cleanups(request):
    """unittest leaves out a test's cleanups after a KeyboardInterrupt."""
    test = request.instance
    yield
    if isinstance(test, unittest.TestCase):
        test.doCleanups()
