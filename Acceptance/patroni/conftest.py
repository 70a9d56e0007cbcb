"""Each lab gets a directory of its own, and goes down however its test ends."""

import contextlib
import os
import subprocess
import tempfile
import uuid
from pathlib import Path

import pytest

HELPERS = [file.stem for file in Path(__file__).parent.glob("*.py") if "test" not in file.stem]
pytest.register_assert_rewrite("procedures", *HELPERS)

from first_site import begin_with_15  # noqa: E402
from lab_cluster import LAB, ROOT, Cluster, run  # noqa: E402

MACHINE_CANNOT = 69


def require_machine(*check):
    done = run(*check, status=None)
    if done.returncode == MACHINE_CANNOT:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr


@contextlib.contextmanager
def new_cluster(program):
    require_machine(LAB, "check")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATRONI_LAB", f"{tempfile.gettempdir()}/patroni-{uuid.uuid4().hex}")
        try:
            yield Cluster(program)
        finally:
            run(LAB, "down")


@pytest.fixture(scope="session")
def program():
    return os.environ["REPRISE"]


@pytest.fixture
def cluster(program):
    """Not up yet: the test chooses the lab's variables, with `running`."""
    with new_cluster(program) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def shared_cluster(program):
    """Like `cluster`, for all tests of a module."""
    with new_cluster(program) as cluster:
        yield cluster


@pytest.fixture
def reported_site(monkeypatch):
    """The first site's lab, which is up. Its disks are too large for a /tmp in memory."""
    monkeypatch.setenv("LAB_STATE", f"/var/lib/reprise-lab-{uuid.uuid4().hex[:8]}")
    require_machine(ROOT / "lab/check")
    up = subprocess.Popen([ROOT / "lab/up"], stdin=subprocess.DEVNULL)
    try:
        assert up.wait() == 0
        yield
    finally:
        # lab/down refuses while an interrupted lab/up exists, even as a zombie.
        up.kill()
        up.wait()
        run(ROOT / "lab/down")


@pytest.fixture
def site_lab(reported_site):
    """The same on PostgreSQL 15, so that there is a version to upgrade to."""
    begin_with_15()
