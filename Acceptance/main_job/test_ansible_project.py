"""An Ansible project selects the same hosts from each of its directories."""

import json
import subprocess

import pytest


@pytest.fixture
def project(desk):
    root = desk.directory
    files = {
        "inventory/10-web.ini": "[web]\nweb-1\nweb-2\n[web:vars]\nhands_off=never\n",
        "host_vars/web-2.yml": "hands_off: always\n",
        "ansible.cfg": "[defaults]\nvault_password_file = password\n",
        "password": "sesame\n",
        "playbooks/host_vars/web-1.yml": "hands_off: always\n",
    }
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    encrypt = ["ansible-vault", "encrypt", "host_vars/web-2.yml"]
    subprocess.run(encrypt, cwd=root, input="", capture_output=True, text=True, check=True)
    desk.write(
        "work",
        'inventory "../inventory" hosts free where hands_off != "always" '
        "step s on free { check `true` }",
    )
    return root


@pytest.mark.parametrize("start", [".", "runbooks", "inventory", "playbooks", "/"])
def test_its_variables_and_its_vault_are_found(desk, project, start):
    desk.directory = project / start
    listed = desk.reprise("hosts", str(project / "runbooks/work.runbook"))
    desk.directory = project
    assert "web-1" in listed and "web-2" not in listed


@pytest.mark.parametrize(("file", "cause"), [("ansible.cfg", "missing"), ("password", "wrong")])
def test_a_closed_vault_is_named(desk, project, file, cause):
    (project / file).write_text("[defaults]\n")
    assert f"password of its vault is {cause}" in desk.reprise("hosts", "work", status=65)


@pytest.mark.parametrize(
    ("text", "mode", "cause"),
    [
        (None, 0, "password does not exist"),
        ("", 0o600, "password of its vault is empty"),
        ("sesame\n", 0o700, "remove its execute permission"),
        ("#!/bin/sh\necho sesame >&2; exit 3\n", 0o700, "script for its vault's password failed"),
    ],
)
def test_a_failed_source_of_the_password_is_named(desk, project, text, mode, cause):
    file = project / "password"
    file.unlink()
    if text is not None:
        file.write_text(text)
        file.chmod(mode)
    said = desk.reprise("hosts", "work", status=65)
    assert cause in said and "sesame" not in said


@pytest.mark.parametrize(
    "setting", ["remote_port = 70000", "remote_port = ssh", "remote_user = -l root"]
)
def test_a_bad_login_in_its_configuration_is_refused(desk, project, setting):
    with (project / "ansible.cfg").open("a") as configuration:
        configuration.write(setting + "\n")
    said = desk.reprise("hosts", "work", status=65)
    assert f"`{setting.split()[0]}` in Ansible's configuration" in said


def test_the_configuration_is_asked_for_only_if_it_may_have_a_login(desk, project):
    program = desk.directory / "bin/ansible-config"
    program.write_text("#!/bin/sh\necho 'DEFAULT_REMOTE_USER(file) = asked'\n")
    program.chmod(0o755)
    assert "asked" not in desk.reprise("hosts", "work")
    desk.environment["ANSIBLE_REMOTE_USER"] = "deploy"
    assert "asked" in desk.reprise("hosts", "work")


@pytest.mark.parametrize("inventory", ["inventory", "inventory/10-web.ini"])
@pytest.mark.parametrize(("encoding", "cause"), [("utf-8-sig", "misreads"), ("utf-16", "UTF-16")])
def test_an_encoding_that_ansible_misreads_is_named(desk, project, inventory, encoding, cause):
    (project / "inventory/10-web.ini").write_text("web-1\n[web]\nweb-2\n", encoding)
    assert cause in desk.reprise("hosts", "work", "--inventory", inventory, status=65)


def test_the_login_comes_from_its_configuration(desk, project):
    with (project / "ansible.cfg").open("a") as configuration:
        configuration.write("remote_user = deploy\nremote_port = 2201\n")
    (project / "host_vars/web-1.yml").write_text("ansible_port: 2202\n")
    (host,) = desk.json("hosts", "work")[0]["hosts"]
    assert (host["user"], host["port"]) == ("deploy", 2202)


def test_an_export_keeps_unread_variables_out_of_the_run(desk):
    variables = {"ansible_connection": "local", "zone": "east", "licence": "private-text"}
    export = {"web": {"hosts": ["a"]}, "_meta": {"hostvars": {"a": variables}}}
    (desk.runbooks / "hosts.json").write_text(json.dumps(export))
    step = 'step s on web { run `echo "$host_zone"; env` no rollback "only reads" }'
    desk.write("work", f'inventory "hosts.json" hosts web where "web" in groups {step}')
    desk.run()
    assert "east" in desk.output()["output"] and "private-text" not in desk.output()["output"]
