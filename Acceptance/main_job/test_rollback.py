"""A rollback undoes each step once, in reverse order, and puts files back as they were."""

import pytest

STEPS = """
input home = "HOME"
input healthy = true
on failure rollback
step one on db { run `note one` rollback `note "undo one: $(cat ~/conf)"` }
step clear on db { stash "$home/data/*" to "$home/stash" }
step conf on db { write "$home/conf" { content "new" mode "0644" } }
step two on db { run `note two` rollback `note "undo two: $(cat ~/conf)"; gate undo` }
step verify on db { check `$healthy` }
step three on db { run `note three` rollback `note undo three` }
"""
UNDONE = ["undo two: new", "undo one: old"]


@pytest.fixture
def host(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps(STEPS.replace("HOME", str(host.home)))
    (host.home / "conf").write_text("old")
    (host.home / "conf").chmod(0o600)
    (host.home / "data").mkdir()
    (host.home / "data/table").write_text("rows")
    return host


def files(host):
    conf = host.home / "conf"
    data = [file.read_text() for file in (host.home / "data").iterdir()]
    return conf.read_text(), conf.stat().st_mode & 0o777, data


def assert_restored(desk, host):
    assert files(host) == ("old", 0o600, ["rows"])
    assert desk.state() == "rolledBack"


def test_a_failure_undoes_only_the_steps_that_ran(desk, host):
    host.open("undo")
    desk.run("--input=healthy=false", status=1)
    assert host.notes() == ["one", "two", *UNDONE]
    assert desk.history("rollback", "step") == [("two",), ("conf",), ("clear",), ("one",)]
    assert_restored(desk, host)


def test_the_rollback_of_a_successful_run_continues_after_a_kill(desk, host, transport):
    desk.run()
    assert files(host) == ("new", 0o644, [])
    desk.kill_when(lambda: UNDONE[0] in host.notes(), "rollback", "work")
    assert files(host) == ("new", 0o644, [])

    host.open("undo")
    desk.reprise("resume")
    assert host.notes() == ["one", "two", "three", "undo three", *UNDONE]
    assert_restored(desk, host)


def test_a_file_that_someone_changed_stops_the_rollback(desk, host):
    # No step follows the write: the change could be taken for that step's own.
    desk.write_steps(f'step conf on db {{ write "{host.home}/conf" {{ content "new" }} }}')
    desk.run()
    (host.home / "conf").write_text("theirs")
    desk.reprise("rollback", "work", "--yes", status=75)
    assert (host.home / "conf").read_text() == "theirs"


def test_a_known_lost_backup_holds_the_rollback_while_its_host_is_away(desk):
    (host,) = desk.add_hosts("a")
    (host.home / "conf").write_text("old")
    desk.write_steps("""
step conf on db { write "~/conf" { content "new" } }
step program { run `echo new > live` rollback `echo old > live` }
""")
    desk.run()
    desk.reprise("gc", "--older-than=0")
    host.disconnect()
    desk.reprise("rollback", "work", "--yes", "--reconnect-for=1s", status=75)
    assert (desk.runbooks / "live").read_text() == "new\n"
    host.start()
    desk.reprise("resume", "work", "--accept=conf")
    assert (desk.runbooks / "live").read_text() == "old\n"
