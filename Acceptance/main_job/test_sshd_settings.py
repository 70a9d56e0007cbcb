"""A line for sshd_config goes where sshd obeys it."""

import subprocess

import pytest

BLOCK = "\n# Uploads only.\nMatch Group uploads\n    ForceCommand internal-sftp\n"


def settings(file):
    key = file.with_name("key")
    if not key.exists():
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    command = ["/usr/sbin/sshd", "-T", "-h", key, "-f", file]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()


@pytest.mark.parametrize("end", ["", BLOCK])
@pytest.mark.parametrize(
    ("before", "edit", "wanted"),
    [
        ("", 'line "AllowUsers admin" matching "^#?AllowUsers "', ["allowusers admin"]),
        ("Port 22", 'line "Port 2222"', ["port 22", "port 2222"]),
        ("maxauthtries=9\n", 'line "MaxAuthTries 3"', ["maxauthtries 3"]),
        ("MaxAuthTries 9\nMaxAuthTries 3\n", 'line "MaxAuthTries 3"', ["maxauthtries 3"]),
        (
            "MaxAuthTries 9\n#MaxAuthTries 6\n",
            'line "MaxAuthTries 3" matching "^#?MaxAuthTries "',
            ["maxauthtries 3"],
        ),
        ("Port 22\n", 'line "Match User ada" line "MaxAuthTries 3"', ["maxauthtries 6"]),
        ("Port 22\nMatch User ada\n", 'line "  MaxAuthTries 3"', ["maxauthtries 6"]),
    ],
)
def test_a_setting_takes_effect_once_and_is_undone(desk, before, end, edit, wanted):
    file = desk.runbooks / "sshd_config"
    file.write_text(before + end)
    desk.write("work", f'step s {{ write "{file}" {{ {edit} }} }}')
    desk.run()
    assert set(wanted) <= set(settings(file))
    edited = file.read_text()
    assert edited != before + end and end in edited
    desk.reprise("rollback", "work", "--yes")
    assert file.read_text() == before + end
    file.write_text(edited)
    desk.run()
    assert file.read_text() == edited


def test_a_setting_of_a_block_is_not_made_global(desk):
    file = desk.runbooks / "sshd_config"
    old = "Match Group uploads\nForceCommand internal-sftp\n"
    file.write_text(old)
    desk.write("work", f'step s {{ write "{file}" {{ line "ForceCommand internal-sftp" }} }}')
    assert "only in a Match block" in desk.reprise("run", "work", status=1)
    assert file.read_text() == old
