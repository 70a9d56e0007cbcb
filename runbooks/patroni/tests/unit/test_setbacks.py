"""A procedure must not succeed with a summary that is worse than at its start."""

import pytest
from recordings import FACTS, cluster_of, facts_in, recorded

from reprise_patroni.diagnosis.condition import condition
from reprise_patroni.diagnosis.setbacks import amiss, complaint, setbacks

ALL = "pg1 pg2 pg3"
DOWN = {"sql": "", "postgres": False}


def judged(after, before=None, staying=ALL, may_stop=""):
    return complaint(setbacks(after, amiss(before or recorded("healthy")), staying, may_stop))


def without(*hosts):
    return cluster_of({**facts_in(FACTS / "healthy.tsv"), **{host: {} for host in hosts}})


@pytest.mark.parametrize(
    ("recording", "words"),
    [
        ("all-stopped", "NOWHERE"),
        ("read-only", "is read-only"),
        ("no-synchronous-standby", "commits wait"),
        ("unmanaged-primary", "SEVERAL"),
        ("dcs-unreachable", "DCS can't be read"),
        ("dcs-full", "etcd is full"),
        ("paused", "PAUSED"),
        ("disk-full", "its disk is full"),
        ("replica-stopped", "PostgreSQL is down"),
        ("wal-removed", "not streaming"),
    ],
)
def test_a_new_trouble_fails_the_run(recording, words):
    assert words in judged(recorded(recording))


def test_other_peoples_sessions_are_a_warning():
    blocked = recorded("clients-blocked")
    assert judged(blocked) == ""
    assert "Warning: on pg1, process" in " ".join(condition(blocked, "ab12"))


def test_an_old_trouble_does_not():
    for file in FACTS.glob("*.tsv"):
        assert judged(recorded(file.stem), recorded(file.stem)) == "", file.stem


def test_an_old_trouble_excuses_no_other():
    assert "NOWHERE" in judged(recorded("all-stopped"), recorded("replica-stopped"))
    assert "SEVERAL" in judged(
        recorded("unmanaged-primary"), recorded("all-stopped"), may_stop="commits"
    )
    idle, down = recorded("healthy", pg3={"replication": ""}), recorded("healthy", pg3=DOWN)
    assert "is down" in judged(down, idle) and judged(idle, down) == ""


def test_a_failover_is_lost_only_through_a_new_obstacle():
    tag = {"nofailover": True}
    assert "excluded by its tags" in judged(recorded("healthy", pg2=tag, pg3=tag))
    before, after = recorded("healthy", pg2=tag), recorded("healthy", pg2=tag, pg3=DOWN)
    assert "would NOT work" in judged(after, before)
    assert judged(after, before, staying="pg1 pg2") == judged(after, before, may_stop="pg3") == ""


@pytest.mark.parametrize(
    "recording", ["healthy-cascading", "healthy-nostream", "healthy-delayed-restarted"]
)
def test_an_unusual_layout_is_no_trouble(recording):
    assert judged(recorded(recording)) == ""


def test_an_intended_loss_is_no_setback():
    stopped = recorded("healthy", pg3=DOWN)
    assert judged(stopped) == "pg3: PostgreSQL is down. (may_stop=pg3)"
    assert judged(stopped, may_stop="archiving,pg3") == ""
    assert judged(stopped, staying="pg1 pg2") == ""
    assert judged(without("pg2", "pg3")) == ""


def test_a_leader_may_be_outside_the_run_but_not_lost():
    led_elsewhere = without("pg1")
    assert "commits" not in amiss(led_elsewhere)
    assert judged(led_elsewhere, led_elsewhere) == ""
    assert "UNKNOWN whether writes" in judged(led_elsewhere)


@pytest.mark.parametrize("name", ["paused_pools", "synchronous_node_count", "check_timeline"])
def test_a_setting_must_be_restored_unless_it_guards_against_a_lost_replica(name):
    left = recorded("healthy", pg1={"temporary": [f"{name}\tab12\tnull"]})
    assert (f"may_stop={name}" in judged(left)) == (name != "check_timeline")
    assert judged(left, left) == ""
