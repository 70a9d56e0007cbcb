"""Each module of procedures/, killed and resumed under a writing client."""

import pytest
from maintenance import kill_and_resume
from procedure import NAMES, load

pytestmark = pytest.mark.soak


@pytest.mark.parametrize("name", NAMES)
def test_procedure(cluster, name):
    procedure = load(name, cluster)
    if reason := procedure.unavailable():
        pytest.skip(reason)
    with cluster.running(procedure.lab):
        kill_and_resume(procedure)
