"""The failure matrix. A cell's id is PROCEDURE:STEP:FAULT."""

import os
import re

import pytest
from cells import CELLS, RECORDED, STEPS, derived_steps
from failures import UNREPLICATED, Cell
from faults import FAULTS, Fault, LeaderLost
from saved_labs import prepared
from writer import Writer

pytestmark = pytest.mark.soak

# In the other cells of restore and upgrade, the cluster may stay paused or down, if the screen says so.
MUST_SERVE = {"restore:rejoined/clone:reboot"}
assert MUST_SERVE <= set(CELLS)


class NoFault(Fault):
    def strike(self):
        pass


class NewcomerLost(LeaderLost):
    lost = "pg4"


def running(cell):
    if reason := cell.procedure.unavailable():
        pytest.skip(reason)
    return prepared(cell.name, cell.procedure)


@pytest.mark.parametrize("name", STEPS)
def test_without_a_fault(cluster, name):
    """Finds in one run what would fail many cells: a broken scenario, or a step that it skips."""
    cell = Cell(cluster, name, STEPS[name][0], NoFault)
    with running(cell):
        assert cell.run() == ("serving", "succeeded")
        events = cluster.events(cell.runbook)
    steps = derived_steps(name, events)
    if os.environ.get("RECORD"):
        (RECORDED / f"{name}.txt").write_text("\n".join(steps) + "\n")
    assert steps == (RECORDED / f"{name}.txt").read_text().split()


def test_a_removal_without_a_node_stops_for_a_lost_replica(cluster):
    """In the cells, the check of etcd's quorum stops the run anyway."""
    cell = Cell(cluster, "remove-member", "gone", FAULTS["replica-lost"])
    with cluster.running({"LAB_MEMBERS": "4"}):
        assert cell.run() == ("serving", "succeeded")


def test_a_removal_does_not_begin_after_the_loss_of_a_replica(cluster):
    cell = Cell(cluster, "remove-member", "working/probe", FAULTS["replica-lost"])
    with cluster.running({"LAB_MEMBERS": "4"}):
        assert cell.run() == ("serving", "failed")
        assert cluster.status("pg4")["state"] == "running"
    assert "pg3 was lost" in cell.operator.screens[-1]


def test_a_member_that_is_lost_before_it_is_stopped_must_stay_off(cluster):
    cell = Cell(cluster, "remove-member", "working/probe", NewcomerLost)
    with cluster.running({"LAB_MEMBERS": "4"}):
        cell.start({"member": "pg4"})
        cell.operator.carry_on()
    assert "Keep its host off" in cell.operator.screens[-1]


@pytest.mark.parametrize("step", ["follow", "ending/judged/reexamine"])
def test_adding_a_member_that_is_lost_fails(cluster, step):
    cell = Cell(cluster, "add-member", step, NewcomerLost)
    with running(cell):
        assert cell.run() == ("serving", "failed")
    assert "pg4 was not added" in " ".join(cell.operator.screens[-1].split())


def test_replicas_that_read_the_archive_go_back_after_a_restore(cluster):
    """The lost primary has archived a newer timeline, which their former data can't follow."""
    cell = Cell(cluster, "restore", "rejoined/clone", LeaderLost)
    with running(cell), Writer(cluster) as writer:
        fetch = "pgbackrest --stanza=main archive-get %f %p"
        cluster.configure(postgresql={"recovery_conf": {"restore_command": fetch}})
        cell.start(cell.procedure.inputs(writer))
        cell.operator.carry_on()
        began = cell.began("start")
        former = {number for number, moment in writer.acknowledged.items() if moment < began}
        advice = " ".join(cell.operator.screens[1].split())
        timeline = re.search(r"target=latest --input timeline=(\d+)", advice)[1]
        cluster.hosts = ["pg2", "pg3"]
        cluster.list_in_inventory(*cluster.hosts)
        print(cluster.start("restore", target="latest", timeline=timeline))
        assert all(cell.procedure.has_mistake())
        writer.wait()
        assert former <= writer.stored(cluster.leader())
        cluster.assert_serves(cluster.leader())


@pytest.mark.matrix
@pytest.mark.parametrize("cell_id", CELLS)
def test_cell(cluster, cell_id):
    name, step, fault = cell_id.split(":")
    cell = Cell(cluster, name, step, FAULTS[fault])
    with running(cell):
        ending, _ = cell.run()
    assert ending == "serving" or (name in UNREPLICATED and cell_id not in MUST_SERVE)
