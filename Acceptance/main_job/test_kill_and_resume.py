"""After `kill -9` of the engine, each action has run once, with its whole output and exit status."""

import pytest
from served import REPRISE, eventually

HALVES = """
step before on db { run `note before; echo "of $host"` output word rollback `true` }
step long on db {
  run ```
    note begun; echo early; echo warned >&2
    gate long
    seq 20000; echo again >&2; note ended
    exit STATUS
  ```
  rollback `true`
}
step after on db { run `note "after $word"` rollback `true` }
"""
EARLY = {"output": "early\n", "error": "warned\n"}
NUMBERS = "".join(f"{number}\n" for number in range(1, 20001))
WHOLE = {"output": "early\n" + NUMBERS, "error": "warned\nagain\n"}


def kill_halfway(desk, hosts):
    """Part of the output is in the journal by then, so a resume could double it."""
    engine = desk.start()
    eventually(lambda: all("begun" in host.notes() for host in hosts))
    eventually(lambda: all(desk.output(f"long@{host.name}") == EARLY for host in hosts))
    engine.kill()
    engine.wait(90)
    assert desk.state() == "interrupted"


def test_resume_collects_a_finished_action_and_awaits_a_running_one(desk, transport):
    hosts = finished, running = desk.add_hosts("a", "b")
    desk.write_steps(HALVES.replace("STATUS", "0"))
    kill_halfway(desk, hosts)
    finished.open("long")
    eventually(lambda: "ended" in finished.notes())

    engine = desk.spawn(REPRISE, "resume")
    eventually(lambda: ("long", "a", "done") in desk.history("attempt", "step", "host", "state"))
    assert finished.notes() == ["before", "begun", "ended"]
    running.open("long")
    assert engine.wait(90) == 0

    for host in hosts:
        assert host.notes() == ["before", "begun", "ended", f"after of {host.name}"]
        assert desk.output(f"long@{host.name}") == WHOLE
    assert desk.history("attempt", "attempt", "state", "exitStatus") == [(1, "done", 0)] * 6
    assert desk.state() == "succeeded"


def test_an_action_that_failed_meanwhile_keeps_its_exit_status(desk, transport):
    (host,) = desk.add_hosts("a")
    desk.write_steps(HALVES.replace("STATUS", "42"))
    kill_halfway(desk, [host])
    host.open("long")
    eventually(lambda: "ended" in host.notes())

    desk.reprise("resume", status=1)
    assert host.notes() == ["before", "begun", "ended"]
    assert desk.output("long") == WHOLE
    assert desk.history("attempt", "step", "exitStatus") == [("before", 0), ("long", 42)]


def test_a_kill_at_the_main_events_of_a_step_changes_nothing(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps("""
      step one on db { run `note one; echo 1` check `test -s ~/notes` rollback `true` }
      step two on db { run `note two; echo 2` rollback `true` }
    """)
    first = {event["event"]: event["sequence"] for event in reversed(desk.run())}
    for event in ("hostGreeted", "attemptStarted", "outputReceived", "exchangeEnded", "taskEnded"):
        (host.home / "notes").unlink()
        desk.crash_after(first[event], "run", "work", *desk.login)
        desk.reprise("resume")
        assert host.notes() == ["one", "two"], event
        assert desk.output() == {"output": "1\n2\n"}, event


@pytest.mark.parametrize("command", ["resume", "rollback"])
def test_a_second_owner_is_refused(desk, command):
    (host,) = desk.add_hosts("a")
    desk.write_steps("step long on db { run `note begun; gate long` rollback `note undone` }")
    engine = desk.start()
    eventually(host.notes)

    desk.reprise(command, "work", status=76)
    assert [(run["state"], run["process"]) for run in desk.runs()] == [("running", engine.pid)]
    host.open("long")
    assert engine.wait(90) == 0
    assert host.notes() == ["begun"]
