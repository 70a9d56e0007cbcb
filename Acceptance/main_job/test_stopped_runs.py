"""A run stops at a failure, an unknown outcome or a lost host, and continues from there."""

import pytest
from served import eventually

LONG = """
step long on db { run `note begun; echo early; gate long; echo late` rollback `true` }
step after on db { run `note after` rollback `true` }
"""


def test_only_the_failed_task_is_retried_and_history_has_each_attempt(desk):
    good, bad = desk.add_hosts("a", "b")
    desk.write_steps("""
      step one on db { run `note one` rollback `true` }
      step two on db { run `note two; test ! -e ~/broken || exit 7` rollback `true` }
      step three on db { run `note three` rollback `true` }
    """)
    (bad.home / "broken").touch()
    events = desk.run(status=1)
    assert good.notes() == bad.notes() == ["one", "two"]
    assert desk.state() == "failed"

    (bad.home / "broken").unlink()
    # A run stores the runbook that it started with.
    desk.write_steps("step edited on db { run `note edited` rollback `true` }")
    events += desk.json("resume", "--original")
    assert good.notes() == ["one", "two", "three"]
    assert bad.notes() == ["one", "two", "two", "three"]

    attempts = desk.history("attempt", "host", "step", "attempt", "state", "exitStatus")
    assert sorted(attempts, key=lambda row: row[0]) == [
        ("a", "one", 1, "done", 0),
        ("a", "two", 1, "done", 0),
        ("a", "three", 1, "done", 0),
        ("b", "one", 1, "done", 0),
        ("b", "two", 1, "failed", 7),
        ("b", "two", 2, "done", 0),
        ("b", "three", 1, "done", 0),
    ]
    stored = desk.json("history", "work", "--events")
    assert [event["sequence"] for event in stored] == list(range(1, len(stored) + 1))
    assert stored == events


def test_require_unless_and_check_decide_what_runs(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps("""
      step needless on db { unless `true` run `note needless` rollback `true` }
      step guarded on db { require `test -e ~/allowed` run `note guarded` rollback `true` }
      step verify on db { check `cat ~/health` says "green" }
      step after on db { run `note after` rollback `true` }
    """)
    (host.home / "health").write_text("red")
    desk.run(status=1)
    assert host.notes() == []
    (host.home / "allowed").touch()
    desk.reprise("resume", status=1)
    assert host.notes() == ["guarded"]
    (host.home / "health").write_text("green")
    desk.reprise("resume")
    assert host.notes() == ["guarded", "after"]


@pytest.mark.parametrize(("decision", "starts"), [("--accept", 1), ("--rerun", 2)])
def test_an_action_in_doubt_waits_for_a_decision(desk, decision, starts):
    (host,) = desk.add_hosts("a")
    desk.write_steps(LONG)
    desk.kill_when(host.notes, "run", "work", *desk.login)
    host.crash()
    host.open("long")

    desk.reprise("resume", "--yes", status=75)
    assert host.notes() == ["begun"]
    assert desk.history("attempt", "step", "state", "exitStatus") == [("long", "inDoubt", None)]
    desk.reprise("resume", "work", decision, "long@a")
    assert host.notes() == ["begun"] * starts + ["after"]
    assert ("long", "a") in desk.history("decision", "step", "host")


def test_an_action_outlives_its_connection(desk, transport):
    (host,) = desk.add_hosts("a")
    desk.write_steps(LONG)
    engine = desk.start()
    eventually(host.notes)
    host.disconnect()
    host.open("long")
    host.start()

    assert engine.wait(90) == 0
    assert host.notes() == ["begun", "after"]
    assert desk.output("long") == {"output": "early\nlate\n"}


@pytest.mark.parametrize("returns", [True, False])
def test_a_lost_host_stops_the_run_until_it_returns_or_is_left_behind(desk, returns):
    kept, lost = desk.add_hosts("a", "b")
    desk.write_steps(LONG)
    kept.open("long")
    engine = desk.start("--reconnect-for=1s")
    eventually(lambda: kept.notes() and lost.notes())
    lost.disconnect()
    lost.open("long")
    assert engine.wait(90) == 69
    assert kept.notes() == ["begun"]

    lost.start()
    desk.reprise("resume", "work", *([] if returns else ["--without=b"]))
    assert kept.notes() == ["begun", "after"]
    assert lost.notes() == (["begun", "after"] if returns else ["begun"])
    (run,) = desk.runs()
    assert (run["state"], run.get("without")) == ("succeeded", None if returns else ["b"])


def test_nothing_runs_on_a_host_whose_key_has_changed(desk, transport):
    host, other = desk.add_hosts("a", "b")
    desk.write_steps("step one on db { run `note one` rollback `true` }")
    key = (other.home / "key.pub").read_text()
    (desk.directory / "known").write_text(f"[127.0.0.1]:{host.port} {key}")
    desk.run("--limit=a", "--accept-new-host-keys", status=69)
    assert host.notes() == []
