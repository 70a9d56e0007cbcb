import unittest

import pytest
from fleet import Desk
from guest import Guest

# What shows that a guest is of its kind.
PROOF = {"selinux": ("/usr/sbin/getenforce", "Enforcing"), "arm": ("uname -m", "aarch64")}


@pytest.fixture
def desk():
    owner = unittest.TestCase()
    yield Desk(owner)
    assert owner.doCleanups()


@pytest.fixture(params=PROOF)
def guest(request, desk):
    guest = Guest(desk, request.param)
    command, answer = PROOF[guest.kind]
    assert guest.sh(command) == answer
    yield guest
    assert guest.sh(command) == answer
