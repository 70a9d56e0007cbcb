"""A `stash` leaves the keys with which its own rollback logs in."""

import pytest
from host_scripts import SHELLS, HostScripts


def add_keys(home):
    (home / ".ssh").mkdir(parents=True)
    for name in ("authorized_keys", "authorized_keys.old", "known_hosts"):
        (home / ".ssh" / name).write_text("a key\n")
    return home / ".ssh/authorized_keys"


@pytest.mark.parametrize("pattern", ["~/.ssh/authorized_keys", "~/.ssh/*", "~/.ssh"])
def test_the_keys_of_the_login_stay(desk, pattern):
    (host,) = desk.add_hosts("db-1")
    keys = add_keys(host.home)
    desk.write_steps(f'step s on db {{ stash "~/.ssh/known_hosts" "{pattern}" }}')
    assert "needs to log in" in desk.reprise("run", "work", *desk.login, status=1)
    assert len(list(keys.parent.iterdir())) == 3


def test_a_local_step_needs_no_keys(desk):
    keys = add_keys(desk.directory)
    desk.write("work", 'step s { stash "~/.ssh/authorized_keys" }')
    desk.run()
    assert not keys.exists()


@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize(
    ("pattern", "status"),
    [
        ("homes/ada", 64),
        ("homes/ada/.ssh/auth*", 64),
        ("store/ada.keys", 64),
        ("homes/ada/.ssh/*.old", 0),
        ("homes/bob/.ssh/authorized_keys*", 0),
    ],
)
def test_behind_sudo_only_the_keys_of_the_login_count(tmp_path, shell, pattern, status):
    keys = add_keys(tmp_path / "homes/ada")
    add_keys(tmp_path / "homes/bob")
    (tmp_path / "store").mkdir()
    keys.symlink_to(keys.rename(tmp_path / "store/ada.keys"))
    account = f"getent() {{ echo ada:x:1000:1000::{tmp_path}/homes/ada:/bin/sh; }}"
    code = f"{account}; SUDO_USER=ada HOME={tmp_path}/homes/bob; reprise_stash"
    HostScripts(tmp_path, shell).call(code, globs=tmp_path / pattern, by_ssh="yes", status=status)
    assert keys.exists()
    assert bool(list(tmp_path.glob(pattern))) == bool(status)
