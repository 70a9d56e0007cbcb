"""patroni/repair names each outage of outages.tsv, cures what it may, and loses no write."""

import outages
import pytest

pytestmark = pytest.mark.soak


@pytest.mark.parametrize("name", outages.OUTAGES)
def test_outage(cluster, name):
    with cluster.running({}):
        outages.check(cluster.program, name)
