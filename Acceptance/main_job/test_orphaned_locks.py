"""`reprise unlock` frees the host locks of a run whose state is gone."""

import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
from served import eventually


@pytest.fixture
def lock(desk):
    """A name of this test's own, since the hosts share /var/tmp with everything else."""
    name = desk.directory.name
    yield name
    for file in files(name):
        file.unlink()


def files(name):
    words = ["grep", "-slxF", "-Dskip", name, "/dev/null", *Path("/var/tmp").glob("reprise-lock-*")]
    return list(map(Path, subprocess.run(words, capture_output=True, text=True).stdout.split()))


def test_the_blocked_run_prints_the_command_and_that_is_recorded(desk, lock):
    desk.add_hosts("db-1")
    desk.write_steps(f'lock "{lock}" on db step go {{ confirm "Go?" }}')
    desk.run(status=75)
    holder = desk.json("runs")[0]["run"]
    assert "reprise cancel" in desk.reprise("unlock", holder, "--hosts-of=work", status=64)
    shutil.rmtree(desk.directory / "state")

    said = desk.reprise("run", "work", *desk.login, status=76)
    command = shlex.split(said[said.index("reprise unlock") :].splitlines()[0])[1:]
    assert command[1] == holder
    desk.reprise("unlock", holder[:3], "--hosts-of=work")
    assert files(lock)
    desk.reprise(*command)
    assert not files(lock)
    record = desk.json("runs")[0]
    assert (record["title"], record["state"]) == (f"unlock {holder}", "succeeded")
    assert lock in desk.reprise("logs", record["run"])
    desk.reprise("resume", "work", "--yes")


def test_a_run_without_a_terminal_shows_the_command_too(desk, lock):
    desk.add_hosts("db-1")
    desk.write_steps(f'lock "{lock}" on db step go {{ confirm "Go?" }}')
    desk.run(status=75)
    holder = desk.json("runs")[0]["run"]
    shutil.rmtree(desk.directory / "state")
    desk.serve(*desk.login)
    ada = desk.invite("ada")
    run = ada.wait(ada.start("work"), "stopped")
    command = f"reprise unlock {holder} --hosts-of {run['run']}"
    assert command in desk.reprise("show", run["run"], status=None)
    assert command in ada.send("GET", f"/run/{run['run']}").text
    desk.reprise(*command.split()[1:])
    desk.reprise("resume", run["run"], "--yes")


def test_nothing_is_freed_while_an_action_may_be_alive_on_any_host(desk, lock):
    _, other = desk.add_hosts("db-1", "db-2")
    desk.write_steps(
        f"""hosts first is "db-1" hosts second is "db-2" lock "{lock}" on first
        step look on db {{ check `true` }}
        step long on second {{ run `note begun; gate finish` no rollback "a test" }}"""
    )
    desk.kill_when(other.notes, "run", "work", *desk.login)
    holder = desk.json("runs")[0]["run"]
    shutil.rmtree(desk.directory / "state")
    unlock = ("unlock", holder, "--inventory=runbooks/hosts.txt", *desk.login)
    assert "db-2" in desk.reprise(*unlock, status=76)
    other.disconnect()
    desk.reprise(*unlock, status=69)
    assert files(lock)
    other.start()
    other.open("finish")
    eventually(lambda: "freed the lock" in desk.reprise(*unlock, status=None))
    assert not files(lock)


def test_nothing_is_freed_while_a_local_step_is_alive(desk, lock):
    desk.add_hosts("db-1")
    hold = desk.directory / "hold"
    desk.write_steps(
        f"""lock "{lock}" on db
        step long {{ run `touch {hold}; while [ -e {hold} ]; do sleep 0.1; done` rollback `:` }}"""
    )
    desk.kill_when(hold.exists, "run", "work", *desk.login)
    holder = desk.json("runs")[0]["run"]
    unlock = ("unlock", holder, "--state=new", "--inventory=runbooks/hosts.txt", *desk.login)
    assert "this machine" in desk.reprise(*unlock, status=76)
    assert files(lock)
    hold.unlink()
    eventually(lambda: "can't check" in desk.reprise(*unlock, status=None, warnings=True))
    assert not files(lock)
