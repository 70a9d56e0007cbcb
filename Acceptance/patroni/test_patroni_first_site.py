"""The procedures in Docker, with Raft."""

import pytest
from first_site import Procedures

pytestmark = pytest.mark.soak


# `restart` turns archiving on, and each later one works on what the one before has left.
@pytest.mark.parametrize("names", ("switchover", "configure", "restart-restore-upgrade-update"))
def test_killed_and_resumed(site_lab, program, names):
    procedures = Procedures(program)
    for name in names.split("-"):
        getattr(procedures, name)()
