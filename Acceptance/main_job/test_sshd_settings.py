"""A line for sshd_config goes where sshd obeys it."""

import contextlib
import os
import subprocess

import pytest
from host_scripts import AWK_SHELLS, SHELLS, HostScripts, edit

BLOCK = "\n# Uploads only.\nMatch Group uploads\n    ForceCommand internal-sftp\n"


def settings(file):
    key = file.with_name("key")
    if not key.exists():
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    with contextlib.suppress(PermissionError):
        os.makedirs("/run/sshd", exist_ok=True)
    command = ["/usr/sbin/sshd", "-T", "-Cuser=bob,host=h,addr=::1", "-h", key, "-f", file]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()


@pytest.mark.parametrize("end", ["", BLOCK])
@pytest.mark.parametrize(
    ("before", "edits", "wanted"),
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
def test_a_setting_takes_effect_once_and_is_undone(desk, before, end, edits, wanted):
    file = desk.runbooks / "sshd_config"
    file.write_text(before + end)
    desk.write("work", f'step s {{ write "{file}" {{ {edits} }} }}')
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


INCLUDE = "Include HERE/sshd_config.d/*.conf\n"
YES, NO = "PasswordAuthentication yes\n", "PasswordAuthentication no\n"


def configure(directory, main, cloud):
    (directory / "sshd_config.d").mkdir()
    files = {"sshd_config": main, "sshd_config.d/50-cloud.conf": cloud, "in ner": YES}
    for name, text in files.items():
        (directory / name).write_text(text.replace("HERE", str(directory)))
    return directory / "sshd_config"


@pytest.mark.parametrize("shell", AWK_SHELLS)
@pytest.mark.parametrize(
    ("main", "cloud", "target", "line", "wanted"),
    [
        (INCLUDE + "#" + YES, YES, "sshd_config", NO, NO),
        (INCLUDE + NO, "passwordauthentication=yes", "sshd_config", NO, NO),
        (INCLUDE, 'include /none "HERE/in ner"\n', "sshd_config", NO, NO),
        (INCLUDE, "AllowUsers ada\n", "sshd_config", "AllowUsers bob", "AllowUsers ada"),
        (INCLUDE + YES, YES, "sshd_config.d/00-site.conf", NO, NO),
        (INCLUDE, NO + YES, "sshd_config.d/60-site.conf", NO, NO),
        (INCLUDE, "Match User ada\n" + YES, "sshd_config.d/60-site.conf", NO, NO),
        (INCLUDE, "AllowUsers a\n", "sshd_config.d/60-site.conf", "AllowUsers b", "AllowUsers b"),
        ("MaxStartups 1:2:3\n", "", "sshd_config", "MaxStartups 4:5:6", "MaxStartups 4:5:6"),
        ("Match all\nUseDNS no\n", "", "sshd_config", "UseDNS yes", "UseDNS yes"),
        (
            "KbdInteractiveAuthentication yes\n",
            "",
            "sshd_config",
            "ChallengeResponseAuthentication no",
            "KbdInteractiveAuthentication no",
        ),
    ],
)
def test_a_setting_takes_effect_among_included_files(
    tmp_path, shell, main, cloud, target, line, wanted
):
    scripts, file = HostScripts(tmp_path, shell), configure(tmp_path, main, cloud)
    values = {"path": tmp_path / target, "edits": [edit(line.strip())], "creates": "yes"}
    scripts.call("reprise_set_line", **values)
    assert wanted.strip().lower() in settings(file)
    assert "already has this content" in scripts.call("reprise_set_line", step="t2", **values)


@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize(
    ("main", "cloud", "target", "verb", "winner"),
    [
        (INCLUDE, YES, "sshd_config.d/60-site.conf", "set", "50-cloud.conf"),
        (YES + INCLUDE, "", "sshd_config.d/00-site.conf", "set", "/sshd_config"),
        (INCLUDE, "Match all\n" + YES, "sshd_config", "set", "50-cloud.conf"),
        (INCLUDE + "Port 22\n", YES, "sshd_config", "set ^Port", "50-cloud.conf"),
    ],
)
def test_a_line_that_can_not_take_effect_names_the_file_that_wins(
    tmp_path, shell, main, cloud, target, verb, winner
):
    file = configure(tmp_path, main, cloud)
    old = file.read_text()
    values = {"path": tmp_path / target, "edits": [edit(NO.strip(), verb=verb)], "creates": "yes"}
    said = HostScripts(tmp_path, shell).call("reprise_set_line", status=65, **values)
    assert f"{winner} wins" in said
    assert file.read_text() == old
    assert [entry.name for entry in (tmp_path / "sshd_config.d").iterdir()] == ["50-cloud.conf"]


def test_a_setting_goes_above_the_include_of_cloud_init_and_is_undone(desk):
    file = configure(desk.runbooks, INCLUDE + "#" + YES, YES)
    old = file.read_text()
    line = f'line "{NO.strip()}" matching "^#?PasswordAuthentication "'
    desk.write("work", f'step s {{ write "{file}" {{ {line} }} }}')
    desk.run()
    assert NO.strip().lower() in settings(file)
    desk.reprise("rollback", "work", "--yes")
    assert file.read_text() == old


def test_a_subsystem_is_defined_only_once(tmp_path):
    file = configure(tmp_path, "Subsystem sftp /bin/true\nSubsystem other /bin/true\n", "")
    line = "Subsystem sftp internal-sftp"
    HostScripts(tmp_path, "dash").call("reprise_set_line", path=file, edits=[edit(line)])
    assert file.read_text() == f"{line}\nSubsystem other /bin/true\n"


def test_a_changed_drop_in_does_not_concern_the_rollback(tmp_path):
    scripts, file = HostScripts(tmp_path, "dash"), configure(tmp_path, INCLUDE + "Port 22\n", YES)
    old = file.read_text()
    scripts.call("reprise_set_line", path=file, edits=[edit(NO.strip())])
    (tmp_path / "sshd_config.d/50-cloud.conf").unlink()
    file.write_text(file.read_text() + "AllowUsers ada\n")
    scripts.call("reprise_recheck_write; reprise_undo_write", path=file)
    assert file.read_text() == old + "AllowUsers ada\n"
