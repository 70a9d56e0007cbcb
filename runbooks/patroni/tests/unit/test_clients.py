"""What clients report is always shown, and is no part of the cluster's verdict."""

import json

import pytest
from recordings import recorded

from reprise_patroni.diagnosis.report import outputs_of
from reprise_patroni.examine.log_events import events_of

REFUSAL = 'refused\tpassword authentication failed for user "monitor"'


def diagnosis(recording, **facts):
    outputs = outputs_of(recorded(recording, pg1=facts))
    return outputs, " ".join(outputs["overview"].split())


def test_a_monitor_with_an_old_password_is_a_remark():
    outputs, screen = diagnosis("healthy", events=[f"3\t240\t4\t{REFUSAL}"])
    assert outputs["causes"] == "healthy"
    assert "healthy, but some clients fail" in screen and '"monitor" (240 times' in screen


def test_an_outage_of_clients_fails_the_diagnosis_but_not_the_cluster():
    outputs, screen = diagnosis("healthy", events=[f"0\t60\t60\t{REFUSAL}"])
    assert (outputs["causes"], outputs["faults"]) == ("clients-refused", "healthy")
    document = json.loads(outputs["json"])
    assert (document["healthy"], document["clusterHealthy"]) == (False, True)
    assert "changes nothing" not in screen


def test_the_commonest_error_comes_first():
    errors = ["1\t2\t2\terror\tdivision by zero", "9\t150\t150\terror\tpermission denied"]
    screen = diagnosis("healthy", events=errors)[1]
    assert 0 < screen.index("permission denied (150 times") < screen.index("division by zero")


def test_a_short_wait_is_named():
    outputs, screen = diagnosis("healthy", short_waits=["process 7 blocks 1 session"])
    assert outputs["causes"] == "healthy" and "pg1: process 7 blocks" in screen
    assert "healthy, but" in screen


def test_the_repair_is_offered_only_if_there_is_one():
    assert diagnosis("replica-stopped")[0]["command"].split() == [
        "reprise",
        "run",
        "patroni/repair",
    ]
    assert not diagnosis("diverged")[0]["command"] + diagnosis("healthy")[0]["command"]


@pytest.mark.parametrize(
    ("message", "shown"),
    [
        ("permission denied for table orders", "permission denied for table orders"),
        ('relation "a" does not exist at character 15', 'relation "a" does not exist …'),
        ('column "hunter2" does not exist', "column …"),
        ('invalid input syntax for type integer: "hunter"', "invalid input syntax …"),
        ("permission denied for alice", "another error"),
        ("alice smith has no funds", "another error"),
    ],
)
def test_an_unknown_error_is_shown_without_its_values(message, shown):
    events = events_of([(100, "ERROR:  " + message)], 100, "")
    assert [(e.kind, e.detail) for e in events] == [("error", shown)]
