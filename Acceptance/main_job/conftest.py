import unittest

import pytest
from fleet import Desk


@pytest.fixture
def desk():
    owner = unittest.TestCase()
    yield Desk(owner)
    assert owner.doCleanups()


@pytest.fixture(params=["libssh2", "openssh"])
def transport(request, desk):
    """Repeats a test with each SSH client. `resume` and `rollback` keep that of their run."""
    desk.login.append(f"--transport={request.param}")
