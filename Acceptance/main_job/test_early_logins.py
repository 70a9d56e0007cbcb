"""A `rolling` logs in to the coming hosts while the first batch is at work."""

import shutil
import signal
import time
from pathlib import Path

import pytest
from served import REPRISE, eventually

ROLLING = """rolling db by 1 {
  step work on db { run `note "$host"; gate go; test ! -e ~/broken` no rollback "a test" }
}"""


class Rollout:
    """A run whose first host waits at its gate, while the others have logged in."""

    def __init__(self, desk, *names):
        self.hosts = desk.add_hosts(*names)
        for host in self.hosts[1:]:
            host.open("go")
        desk.write_steps(ROLLING)
        self.desk, self.log = desk, desk.directory / "log"

    def start(self, *waiting):
        with self.log.open("w") as log:
            words = ["run", "work", "--verbose", *self.desk.login]
            self.process = self.desk.spawn(REPRISE, *words, stderr=log)
        eventually(lambda: all(self.says(f"{name} logged in early") for name in waiting))

    def says(self, words):
        return words in self.log.read_text()

    def finish(self):
        self.hosts[0].open("go")
        return self.process.wait(90)


def test_each_host_gets_a_login_that_is_as_good_as_a_new_one(desk, transport):
    rollout = Rollout(desk, "first", "idle", "rebooted", "changed", "down")
    _, _, rebooted, changed, down = rollout.hosts
    down.disconnect()
    start = time.time()
    rollout.start("idle", "rebooted", "changed")
    eventually(lambda: rollout.says("down no early login"))
    rebooted.disconnect()
    rebooted.start()
    (changed.home / ".profile").write_text("")
    down.start()
    assert rollout.finish() == 0
    assert [host.notes() for host in rollout.hosts] == [[host.name] for host in rollout.hosts]
    # Another test may have added a user to this machine.
    if Path("/etc").stat().st_ctime < start - 2:
        assert rollout.says("idle the supervisor is ready in the early login")
        assert not rollout.says("idle the shell is ready")
    for name in ("rebooted", "changed"):
        assert rollout.says(f"{name} the early login has ended or is out of date")
    assert "hostLost" not in desk.reprise("history", "work", "--events")


def test_a_host_whose_account_has_joined_a_group_gets_a_new_login(desk):
    rollout = Rollout(desk, "first", "joined")
    joined = rollout.hosts[1]
    # Given a name, `id` reads the user database.
    program = joined.home / "bin/id"
    program.write_text(f'#!/bin/sh\necho $({shutil.which("id")} "$@") ${{2:+$(cat ~/groups)}}\n')
    program.chmod(0o755)
    joined.variables = f"PATH={program.parent}:/usr/bin:/bin"
    joined.disconnect()
    joined.start()
    rollout.start("joined")
    (joined.home / "groups").write_text("54321")
    assert rollout.finish() == 0
    assert rollout.says("joined the early login has ended or is out of date")


def test_a_jump_host_may_reboot_before_the_turn_of_a_host_behind_it(desk):
    (jump,) = desk.add_hosts("jump")
    known = (desk.directory / "known").read_text()
    rollout = Rollout(desk, "first", "behind")
    (desk.directory / "jump").write_text(known)
    config = desk.directory / "config"
    config.write_text(
        f"Host * !jump\nProxyJump jump\nHost jump\nHostName 127.0.0.1\nPort {jump.port}\n"
        f"IdentityFile {jump.key}\nUserKnownHostsFile {desk.directory}/jump\n"
    )
    ssh = desk.directory / "bin/ssh"
    ssh.write_text(ssh.read_text().replace("-F none", f"-F {config}"))
    rollout.start("behind")
    jump.disconnect()
    jump.start()
    assert rollout.finish() == 0
    assert rollout.hosts[1].notes() == ["behind"]
    assert rollout.says("behind the early login has ended")


def test_a_connection_that_has_fallen_silent_is_replaced(desk):
    rollout = Rollout(desk, "first", "silent")
    rollout.start("silent")
    silent = rollout.hosts[1]
    silent.signal(signal.SIGSTOP)
    silent.sshd.send_signal(signal.SIGCONT)
    assert rollout.finish() == 0
    assert silent.notes() == ["silent"]
    assert rollout.says("silent the early login has ended")


@pytest.mark.parametrize("is_known", [True, False])
def test_a_host_that_the_run_never_reaches_keeps_nothing_of_it(desk, transport, is_known):
    rollout = Rollout(desk, "first", "spared")
    first, spared = rollout.hosts
    (first.home / "broken").touch()
    if not is_known:
        (desk.directory / "known").write_text("")
        desk.login.append("--accept-new-host-keys")
    before = set(spared.home.rglob("*"))
    rollout.start()
    eventually(
        lambda: rollout.says("spared logged in early" if is_known else "spared no early login")
    )
    assert rollout.finish() == 1
    eventually(lambda: not spared.processes())
    assert set(spared.home.rglob("*")) == before
    assert (f":{spared.port} " in (desk.directory / "known").read_text()) == is_known
    assert not any("spared" in str(row) for row in desk.history("hostGreeted", "host"))
