"""Procedures from the manuals of other software."""

import contextlib
import os
import tempfile
from pathlib import Path

import pytest
from ports import PORTS, Lab

pytestmark = [pytest.mark.soak, pytest.mark.skipif(os.getuid() != 0, reason="needs root")]


@pytest.fixture
def lab():
    os.makedirs("/run/sshd", exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="reprise-ports-", dir="/var/tmp") as directory:
        with contextlib.closing(Lab(os.environ["REPRISE"], Path(directory))) as lab:
            yield lab


@pytest.mark.parametrize("name", PORTS)
def test_a_killed_run_is_resumed_on_the_real_software(lab, name):
    PORTS[name](lab)
