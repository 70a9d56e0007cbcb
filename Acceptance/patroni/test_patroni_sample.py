"""What `make test-all` runs on a real cluster. The tests share one lab, whose boot is not cheap."""

import outages
import pytest
from maintenance import kill_and_resume
from pools import VARIANT, Bench
from procedures import configure, switchover, verify_backup


@pytest.fixture(scope="module")
def running_cluster(shared_cluster):
    with shared_cluster.running(VARIANT):
        yield shared_cluster


@pytest.fixture
def cluster(running_cluster):
    """Healthy and led by pg1, whichever test came before."""
    outages.lab("settle")
    return running_cluster


def test_backup_is_verified_unless_it_is_damaged_or_the_archive_has_a_gap(cluster):
    verification = verify_backup.Procedure(cluster)
    verification.prepare()
    verification.essentials()


def test_replica_that_has_lost_its_wal_is_diagnosed_and_repaired(cluster):
    outages.check(cluster.program, "wal-removed")


def test_killed_switchover_is_resumed_and_loses_no_write(cluster):
    kill_and_resume(switchover.Procedure(cluster))


def test_pooled_clients_do_not_notice_a_new_configuration(cluster):
    procedure = configure.Procedure(cluster)
    with Bench(cluster, ["pg2"]) as bench:
        cluster.start("configure", **procedure.inputs(None))
        bench.wait()
        procedure.verify()
        assert cluster.leader() != "pg1"
