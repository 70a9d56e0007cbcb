"""`reprise test --on` finds a broken rollback on the user's own hosts. None of it needs root."""

import os
import shutil
from xml.etree import ElementTree

import pytest
from served import REPRISE

# The hosts share this machine's ports and services with all other tests.
OPTIONS = ["--on=runbooks/hosts.txt", "--ignore=port:*", "--ignore=service:*", "--junit=out.xml"]


@pytest.fixture
def trial(desk):
    """Returns the failure that JUnit reports, or None. Only ~/etc is compared."""
    [host] = desk.add_hosts("db-1")
    (host.home / "etc").mkdir()
    (host.home / "remote").mkdir(exist_ok=True)
    (host.home / "etc/main.conf").write_text("precious\n")
    (host.home / "setting").write_text("no\n")

    def run(steps, *options, status, compare=host.home / "etc"):
        desk.write_steps(steps)
        words = ["test", "work", *OPTIONS, f"--compare={compare}", *desk.login, *options]
        desk.reprise(*words, status=status)
        failure = ElementTree.parse(desk.directory / "out.xml").find(".//failure")
        return None if failure is None else failure.text

    run.home = host.home
    return run


def test_a_rollback_that_damages_another_file_fails_with_its_diff(trial):
    step = "step s on db { run `touch etc/new` rollback `rm -f etc/new; %s` }"
    assert trial(step % "true", "--kills=1", status=0) is None
    failure = trial(step % "echo defaults >etc/main.conf", status=1)
    assert failure.startswith("s: ")
    assert "- precious\n    + defaults" in failure


def test_a_check_finds_a_setting_outside_the_compared_files(trial):
    step = "step s on db { run `echo yes >setting` check `grep -x yes setting` rollback `echo %s >setting` }"
    assert trial(step % "no", "--kills=0", status=0) is None
    assert "--ignore check:s" in trial(step % "yes", "--kills=0", status=1)


def test_the_backups_of_a_file_action_are_no_difference(trial):
    steps = f'step s on db {{ stash "{trial.home}/etc/main.conf" }}'
    steps += f'step w on db {{ write "{trial.home}/setting" {{ content "yes" }} }}'
    assert trial(steps, "--kills=0", status=0, compare=trial.home) is None


def test_a_rollback_that_leans_on_a_later_one_fails_when_the_run_stops_early(trial):
    steps = """step a on db { run `touch etc/a` rollback `true` }
    step b on db { run `touch etc/b` rollback `rm -f etc/a etc/b` }"""
    assert trial(steps, "--kills=0", status=0) is None
    assert trial(steps, "--kills=0", "--stops=1", status=1).startswith("a: ")


def test_a_host_that_cannot_be_compared_does_not_pass(trial):
    step = "step s on db { run `touch ran` rollback `rm ran` }"
    assert trial(step, status=1, compare=trial.home / "absent").startswith("db-1 ")
    assert not (trial.home / "ran").exists()


def test_it_needs_no_root(desk):
    program = shutil.copy(REPRISE, desk.directory / "program")
    (desk.runbooks / "hosts.txt").write_text("name,reprise_connection\nhere,local\n")
    files = desk.directory / "files"
    files.mkdir()
    desk.write_steps(f'step s on db {{ write "{files}/notice" {{ content "Friday" }} }}')
    user = []
    if os.geteuid() == 0:
        for path in [desk.directory, *desk.directory.rglob("*")]:
            os.lchown(path, 65534, 65534)
        user = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
    test = desk.spawn(*user, program, "test", "work", *OPTIONS, f"--compare={files}", "--kills=1")
    assert test.wait(120) == 0
    assert not list(files.iterdir())


def test_a_local_step_that_fails_is_not_blamed_on_the_test_hosts(trial):
    step = "step look on db { check `true` } step s %s { run `exit 126` rollback `true` }"
    assert "ran on this machine" in trial(step % "", "--kills=0", "--yes", status=1)
    assert "give the test hosts" in trial(step % "on db", "--kills=0", status=1)
