"""SQLite journals of earlier releases open, resume and roll back.

Most stored runs work in a fixed directory that the end-to-end suites create and remove, so these
tests only read them. They continue those that need no directory of their own.
"""

import gzip
import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from saved_state import FIXTURES

JOURNALS = sorted(str(file.relative_to(FIXTURES)) for file in FIXTURES.rglob("*.sqlite"))


def load(desk, journal):
    content = (FIXTURES / journal).read_bytes()
    file = desk.directory / "state/reprise.sqlite"
    file.parent.mkdir(mode=0o700)
    file.write_bytes(gzip.decompress(content) if journal.endswith(".gz") else content)


def restore_supervisor_directory(desk, run):
    """The run left it on its machine, and would take a machine without it for reinstalled."""
    events = desk.json("history", run, "--events")
    for greeting in (event for event in events if event["event"] == "hostGreeted"):
        name = "-".join(filter(None, [greeting["run"], events[0].get("tag")]))
        directory = desk.directory / "supervisor/reprise" / name / greeting.get("host", "local")
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "id").write_text(greeting["directoryID"] + ".\n")


@pytest.mark.parametrize("journal", JOURNALS)
def test_every_run_opens(desk, journal):
    load(desk, journal)
    runs = desk.json("runs")
    assert runs
    for run in runs:
        # A report replays the events against the stored plan, and verifies their hashes.
        report = json.loads(desk.reprise("report", run["run"], "--format=json"))
        assert report["state"] == run["state"]
        assert report["chainHead"]


def test_the_first_release_keeps_its_history_and_output(desk):
    load(desk, "a3c996c.sqlite")
    attempts = desk.history("attempt", "step", "exitStatus", run="undone")
    assert attempts == [("first", 0), ("kept", 0), ("second", 3)]
    assert desk.output("prepare", run="stored") == {
        "output": "prepared told\n",
        "error": "on the other stream\n",
    }


def test_a_run_resumes_with_its_stored_answers(desk):
    load(desk, "loop/1.1.0.sqlite")
    restore_supervisor_directory(desk, "loop")
    desk.reprise("resume", "loop", status=75)
    desk.reprise("resume", "loop", "--answer=count=2")
    assert desk.output(run="loop") == {"output": "a b\nc\nh1\nCHG-1 2\n"}
    assert desk.state() == "succeeded"


def test_a_run_rolls_back_by_its_stored_plan(desk):
    load(desk, "loop/1.1.0.sqlite")
    restore_supervisor_directory(desk, "loop")
    desk.reprise("rollback", "loop", "--past-point-of-no-return", "--yes")
    undone = desk.history("rollback", "step", "items", "exitStatus", run="loop")
    assert undone == [("each", ["c"], 0), ("each", ["a b"], 0)]
    assert desk.state() == "rolledBack"


def test_a_run_with_a_snapshot_repeats_nothing(desk):
    load(desk, "long/1.1.0.sqlite.gz")
    restore_supervisor_directory(desk, "long")
    events = desk.json("resume", "long", "--approve=last")
    assert "attemptStarted" not in {event["event"] for event in events}
    assert desk.state() == "succeeded"


@pytest.mark.parametrize("journal", ["done/1.3.0.sqlite", "done/2.0.sqlite"])
def test_a_stored_run_continues_under_the_present_rules(desk, journal):
    load(desk, journal)
    restore_supervisor_directory(desk, "cents")
    (desk.directory / "healthy").touch()
    (desk.directory / "audit").mkdir()
    desk.reprise("resume", "cents", status=1)
    desk.reprise("rollback", "cents", "--yes", status=75)
    assert (desk.directory / "audit").exists()
    assert not (desk.directory / "notes").exists()


def test_a_stored_rollback_still_waits_for_its_decision(desk):
    load(desk, "done/2.0.sqlite")
    restore_supervisor_directory(desk, "decided")
    desk.reprise("resume", "decided", status=75)
    desk.reprise("resume", "decided", "--rerun=create")
    assert (desk.directory / "notes").read_text() == "dropped\nremoved\n"


def test_a_run_with_a_corrected_list_keeps_its_items_and_its_choices(desk):
    load(desk, "edited/2.0.sqlite")
    restore_supervisor_directory(desk, "tenants")
    events = [event["event"] for event in desk.json("history", "tenants", "--events")]
    assert (events.count("originalKept"), events.count("itemsFixed")) == (1, 2)
    desk.reprise("resume", "tenants", "--approve=go")
    desk.reprise("rollback", "tenants", "--yes")
    assert desk.output(run="tenants")["output"].split() == [
        "+acme",
        "+initech",
        "-initech",
        "-acme",
    ]


def test_a_run_that_went_back_to_its_guards_keeps_its_change(desk):
    load(desk, "adjusted/2.0.sqlite")
    restore_supervisor_directory(desk, "release")
    events = desk.json("history", "release", "--events")
    (went_back,) = (event for event in events if event["event"] == "wentBack")
    assert went_back["adjustments"]
    events = desk.json("resume", "release", "--approve=go")
    assert "attemptStarted" not in {event["event"] for event in events}
    desk.reprise("rollback", "release", "--yes")
    assert desk.output(run="release")["output"].split() == ["+fetch-2", "-fetch-2"]


def test_a_drain_with_a_lost_host_still_waits_for_its_decision(desk):
    load(desk, "adjusted/2.0.sqlite")
    restore_supervisor_directory(desk, "batch")
    desk.reprise("resume", "batch", status=75)
    desk.reprise("resume", "batch", "--skip-rollback=drain")
    assert desk.state() == "succeeded"
    assert desk.output(run="batch")["output"] == "+drain db1 db2\n"


@pytest.mark.skipif(os.geteuid() != 0, reason="its files belong to root")
def test_stored_line_edits_and_a_private_copy_resume_and_roll_back(desk):
    top = Path("/tmp/reprise-lines-run")
    shutil.rmtree(top, ignore_errors=True)
    desk.test.addCleanup(shutil.rmtree, top)
    subprocess.run(["tar", "-C", top.parent, "-xzf", FIXTURES / "lines/2.0.tar.gz"], check=True)
    desk.environment.update(HOME=str(top), XDG_STATE_HOME=str(top / "home"))
    state = f"--state={top}/state"
    desk.reprise("resume", "work", state)
    assert (top / "live/rules").read_text() == "allow\ndeny\n"
    assert (top / "live/fresh").read_text() == "new\n"
    assert (top / "live/key").stat().st_mode & 0o777 == 0o600
    desk.reprise("rollback", "work", "--yes", state)
    subprocess.run(["diff", "-r", top / "before", top / "live"], check=True)


@pytest.mark.skipif(os.geteuid() != 0, reason="its files belong to root")
def test_a_stored_note_lock_and_edited_version_resume_and_roll_back(desk):
    top = Path("/tmp/reprise-notes-run")
    shutil.rmtree(top, ignore_errors=True)
    desk.test.addCleanup(shutil.rmtree, top)
    subprocess.run(["tar", "-C", top.parent, "-xzf", FIXTURES / "notes/2.0.tar.gz"], check=True)
    desk.environment.update(HOME=str(top), XDG_STATE_HOME=str(top / "home"))
    state = f"--state={top}/state"
    desk.reprise("resume", "work", state)
    assert (top / "live/rules").read_text() == "allow\ndeny\n"
    desk.reprise("rollback", "work", "--yes", state)
    subprocess.run(["diff", "-r", top / "before", top / "live"], check=True)


def test_a_stored_deployment_renders_its_stored_template(desk):
    load(desk, "deployment/2.0.sqlite")
    restore_supervisor_directory(desk, "work")
    # Its local step starts there. Neither the template nor the inventory is needed.
    directory = Path("/tmp/reprise-deployment-run")
    directory.mkdir(exist_ok=True)
    desk.test.addCleanup(directory.rmdir)
    desk.environment["STORED_TOKEN"] = "a stored token"
    (desk.directory / "ready").touch()
    desk.reprise("resume", "work")
    assert (desk.directory / "lb-2.conf").read_text() == "[80, 'h2'] a stored token web-1=20\n"
    assert not (desk.directory / "web-1.granted").exists()
    undone = desk.history("rollback", "step", "delegate")
    assert {("drain", "lb-1"), ("drain", "lb-2"), ("grant", None)} == set(undone)
