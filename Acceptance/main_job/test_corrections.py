"""An operator who types only the printed commands finishes a corrected run."""

import json
import re
import shlex

import pytest
from test_earlier_releases import load, restore_supervisor_directory

RELEASE = """
input version = "v2"
rolling db by 1 {
  step drain on db { run `touch ~/drained` rollback at end `rm ~/drained` }
  step stop on db {
    run `test ! -e ~/busy; live; rm -f ~/up`
    rollback anytime `live; cp ~/current ~/up`
  }
  step switch on db { write "HOME/$host" { content "$version" } }
  step link on db {
    run `cp "HOME/$host" ~/current`
    rollback `note relink; gate relink; echo v1 > ~/current`
  }
  step start on db { run `live; cp ~/current ~/up` rollback `live; rm -f ~/up` }
}
""".replace("live", "{ test -e ~/drained || note undrained; }")

MIGRATION = """
step copy on db { upload "change.sql" to "HOME/staged" }
step tell { run `true` no rollback "a message" }
step go { confirm "Migrate?" }
step migrate on db { run `cp "HOME/staged" ~/executed` no rollback "there is a backup" }
"""


def printed(screen, word):
    """The arguments of the first printed command that has this word."""
    commands = [shlex.split(text) for text in re.findall(r"reprise (resume .*)", screen)]
    return next(words for words in commands if word in words)


def report_of(desk):
    return json.loads(desk.reprise("report", "work", "--format=json"))


def running(hosts):
    return [(host.home / "up").read_text().strip() for host in hosts]


@pytest.fixture
def hosts(desk):
    """The first host runs v2, and the run has failed to stop the second."""
    hosts = desk.add_hosts("a", "b")
    desk.write_steps(RELEASE.replace("HOME", str(desk.directory)))
    for host in hosts:
        for name in ("current", "up"):
            (host.home / name).write_text("v1")
    (hosts[1].home / "busy").touch()
    desk.run(status=1)
    (hosts[1].home / "busy").unlink()
    assert running(hosts) == ["v2", "v1"]
    return hosts


def test_a_rewind_survives_a_kill_and_never_restarts_a_host_in_service(desk, hosts):
    screen = desk.reprise("resume", "--adopt", "--input=version=v3", "--yes", status=75)
    assert running(hosts) == ["v2", "v1"]
    desk.kill_when(lambda: "relink" in hosts[0].notes(), *printed(screen, "--rewind"))
    hosts[0].open("relink")
    desk.reprise("resume")
    assert running(hosts) == ["v3", "v3"]

    hosts[1].open("relink")
    desk.reprise("rollback", "work", "--yes")
    assert running(hosts) == ["v1", "v1"]
    assert [host.notes() for host in hosts] == [["relink"] * 2, ["relink"]]
    for host in hosts:
        assert not (host.home / "drained").exists() and not (desk.directory / host.name).exists()


def test_keeping_undoes_nothing_and_names_what_is_old(desk, hosts):
    screen = desk.reprise("resume", "--adopt", "--input=version=v3", status=75)
    desk.reprise(*printed(screen, "--adopt"))
    assert running(hosts) == ["v2", "v3"]
    assert report_of(desk)["fromBeforeCorrection"][:2] == ["stop@b#2", "switch@a#1"]


@pytest.mark.parametrize("rewinds", [True, False])
def test_a_corrected_upload_is_used_or_named(desk, rewinds):
    (host,) = desk.add_hosts("a")
    desk.write_steps(MIGRATION.replace("HOME", str(host.home)))
    (desk.runbooks / "change.sql").write_text("old")
    desk.run(status=75)
    (desk.runbooks / "change.sql").write_text("new")
    if rewinds:
        screen = desk.reprise("resume", "--adopt", "--yes", status=75)
        desk.reprise(*printed(screen, "--rerun"), status=75)
        desk.reprise("resume", "--approve=go")
    else:
        desk.reprise("resume", "--approve=go", "--original")
    assert (host.home / "executed").read_text() == ("new" if rewinds else "old")
    assert report_of(desk).get("fromBeforeCorrection") == (None if rewinds else ["copy@a", "tell"])


@pytest.mark.parametrize("lifetime", ["", "rollback at end"])
@pytest.mark.parametrize("way, first", [("--adopt", "old"), ("--rewind", "new")])
def test_the_remaining_batches_get_a_corrected_upload(desk, way, first, lifetime):
    hosts = desk.add_hosts("a", "b")
    desk.write_steps(
        f"""rolling db by 1 {{
          step go on db where name == "b" {{ confirm "Go on?" }}
          step copy on db {{ upload "payload" to "{desk.directory}/$host" {lifetime} }}
          step use on db {{ run `cp "{desk.directory}/$host" ~/used` rollback `rm ~/used` }}
        }}"""
    )
    (desk.runbooks / "payload").write_text("old")
    desk.run(status=75)
    (desk.runbooks / "payload").write_text("new")
    screen = desk.reprise("resume", "--adopt", "--yes", status=75)
    desk.reprise(*printed(screen, way), status=75)
    desk.reprise("resume", "--approve=go")
    assert [(host.home / "used").read_text() for host in hosts] == [first, "new"]


def test_a_retried_local_action_does_not_hide_a_corrected_upload(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps(
        f"""step copy on db {{ upload "payload" to "{host.home}/copy" }}
        step test {{ run `grep -q new "{host.home}/copy"` rollback anytime `true` }}"""
    )
    (desk.runbooks / "payload").write_text("old")
    desk.run(status=1)
    (desk.runbooks / "payload").write_text("new")
    desk.reprise("resume", "--original", status=1)
    desk.reprise("resume", "--rewind", "--yes")
    assert (host.home / "copy").read_text() == "new"


def test_a_rollback_does_not_need_the_source_of_a_temporary_upload(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps(
        f"""step copy on db {{ upload "payload" to "{host.home}/copy" rollback at end }}
        step use on db {{ run `cp ~/copy ~/used` rollback `rm ~/used` }}"""
    )
    (desk.runbooks / "payload").write_text("old")
    desk.run()
    (desk.runbooks / "payload").unlink()
    desk.reprise("rollback", "work", "--yes")
    assert not (host.home / "used").exists() and not (host.home / "copy").exists()
    assert not desk.json("runs")[0].get("isPartlyRolledBack")


def test_a_finished_change_is_repeated_only_with_consent(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps(
        'step migrate on db { run `note migrated` no rollback "a test" } step go { confirm "Go?" }'
    )
    desk.run(status=75)
    refusal = desk.reprise("resume", "--rerun=migrate", status=64)
    assert host.notes() == ["migrated"]
    command = printed(refusal.replace("`", ""), "--seen")
    desk.reprise(*command, status=75)
    desk.reprise(*command, status=64)
    assert host.notes() == ["migrated"] * 2


def test_a_file_that_the_run_itself_replaces_is_no_correction(desk):
    (host,) = desk.add_hosts("a")
    sql = desk.runbooks / "change.sql"
    desk.write_steps(MIGRATION.replace("HOME", str(host.home)).replace("true", f"echo next >{sql}"))
    sql.write_text("old")
    desk.run(status=75)
    desk.reprise("resume", "--adopt", "--approve=go")
    assert "fromBeforeCorrection" not in report_of(desk)


def test_nothing_is_undone_for_a_runbook_that_lacks_a_secret(desk, hosts):
    login = 'secret key from env "UNSET_KEY" step login { check `test -n "$key"` }'
    desk.write_steps(RELEASE.replace("HOME", str(desk.directory)) + login)
    hosts[0].open("relink")
    screen = desk.reprise("resume", "--rewind", "--input=version=v3", "--yes", status=65)
    assert "UNSET_KEY is not set" in screen
    assert running(hosts) == ["v2", "v1"]


def test_a_failed_apply_cannot_be_accepted(desk):
    desk.write(
        "work", f'step conf {{ write "{desk.directory}/c" {{ content "x" }} apply `false` }}'
    )
    desk.run(status=1)
    desk.reprise("resume", "--accept=conf", status=64)


@pytest.mark.parametrize(
    "journal, words, output",
    [
        ("rerun", ["resume"], "switch v3\n"),
        ("rerun", ["rollback", "--yes"], "-start\n-switch v2\n"),
        ("rewind", ["resume"], "-switch v2\nswitch v3\nstart\n"),
        ("rewind", ["rollback", "--yes"], "-switch v2\n"),
    ],
)
def test_a_run_that_was_stored_in_mid_correction_goes_on(desk, journal, words, output):
    load(desk, f"corrected/{journal}.sqlite")
    restore_supervisor_directory(desk, "corrected")
    before = desk.output(run="corrected")["output"]
    desk.reprise(*words, "corrected", status=75 if words == ["resume"] else 0)
    assert desk.output(run="corrected")["output"] == before + output


def test_a_stored_run_still_names_the_upload_that_it_kept(desk):
    load(desk, "kept/upload.sqlite")
    (kept,) = [e for e in desk.json("history", "kept", "--events") if e["event"] == "resultsKept"]
    assert kept["files"] == ["/tmp/reprise-kept-run/payload"]
    report = json.loads(desk.reprise("report", "kept", "--format=json"))
    assert report["fromBeforeCorrection"] == ["copy"]


def test_a_refused_resume_leads_back_into_a_phase_that_was_rolled_back(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps("""
step first on db { run `note first` rollback `note unfirst` }
phase second {
  on failure rollback
  step try on db { run `test -e ~/ready; note try` rollback anytime `true` }
}
""")
    desk.run(status=1)
    (host.home / "ready").touch()
    refusal = desk.reprise("resume", "work", status=64).replace("`", "\n")
    screen = desk.reprise(*printed(refusal, "--rewind-to"), status=75)
    desk.reprise(*printed(screen, "--rewind-to"))
    assert host.notes() == ["first", "try"]
