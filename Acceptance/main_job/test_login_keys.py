"""A `stash` leaves the keys and sudo rules with which its own rollback logs in."""

import pytest
from host_scripts import AWK_SHELLS, SHELLS, HostScripts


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


@pytest.mark.parametrize("shell", AWK_SHELLS)
@pytest.mark.parametrize(
    ("rules", "others", "is_needed"),
    [
        ("ada ALL=(ALL) NOPASSWD:ALL", "%staff ALL=(ALL) ALL", True),
        ("bob, \\\n %staff ALL = (root) /bin/sh", "", True),
        ("#1000 ALL=ALL", "", True),
        ("OPS ALL=(ALL) ALL", "User_Alias DEV = bob : OPS = eve, ada", True),
        ("Cmnd_Alias SHELLS = /bin/sh", "ada ALL=SHELLS", True),
        ("Runas_Alias TOP = root", "ada ALL=(TOP) ALL", True),
        ("Defaults:ada !requiretty", "ada ALL=ALL", True),
        ("@include ../more", "", True),
        ("bob ALL=(ALL) ALL # like ada\n# ada ALL=ALL\nDefaults:bob !requiretty", "", False),
        ("ada ALL=(ALL) NOPASSWD: /bin/systemctl reload app", "ada ALL=ALL", False),
        ("User_Alias DEV = bob\nDEV ALL=(ada) ALL\nDefaults:ada !lecture", "ada ALL=ALL", False),
    ],
)
def test_the_sudo_rules_of_the_login_stay(tmp_path, shell, rules, others, is_needed):
    file = tmp_path / "sudoers.d/rules"
    file.parent.mkdir()
    file.write_text(rules)
    (tmp_path / "more").write_text("ada ALL=ALL\n")
    (tmp_path / "sudoers").write_text(f"{others}\n#includedir {file.parent}\n")
    account = "id() { case $1 in -Gn) echo ada staff ;; *) echo 1000 ;; esac; }; SUDO_USER=ada"
    code = f"{account}; _sudoers={tmp_path}/sudoers; reprise_stash"
    said = HostScripts(tmp_path, shell).call(code, globs=file, status=64 if is_needed else 0)
    assert ("needs to use sudo as ada" in said) == file.exists() == is_needed
