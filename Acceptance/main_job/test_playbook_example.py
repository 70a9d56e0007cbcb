"""The playbook example with real Ansible. Files stand in for the load balancer and the service."""

import re
import shutil

import pytest
from served import ROOT

pytestmark = pytest.mark.skipif(not shutil.which("ansible-playbook"), reason="needs Ansible")

DRAINED = """part drained(group: hosts) {
  step drain on group { run `touch ~/drained ~/was-drained` rollback at end `rm ~/drained` }
}"""
HEALTHY = "part healthy(group: hosts) { step answers on group { check `true` } }"


@pytest.mark.parametrize("has_settings", [False, True])
def test_the_playbook_loads_with_its_settings_before_a_host_is_drained(desk, has_settings):
    shutil.copytree(ROOT / "runbooks/examples", desk.runbooks, dirs_exist_ok=True)
    runbook = (desk.runbooks / "playbook.runbook").read_text()
    runbook = re.sub(r"check http .*within 30s", "check `true`", runbook)
    files = {
        "runbooks/playbook.runbook": runbook.replace("readlink /srv/app/current", "echo 1.0"),
        "runbooks/servers.tsv": "name\trole\treprise_connection\nh\tweb\tlocal\nlb\tlb\tlocal\n",
        "runbooks/parts/drained.runbook": DRAINED,
        "runbooks/parts/healthy.runbook": HEALTHY,
        "runbooks/ansible/hosts.ini": "[web]\nh ansible_connection=local\n",
        "project/plays/site.yml": "- {hosts: web, gather_facts: false, roles: [elsewhere]}",
        "project/shared/elsewhere/tasks/main.yml": "- raw: echo {{ app_version }} > ~/played",
    }
    if has_settings:
        files["project/ansible.cfg"] = "[defaults]\nroles_path = shared\n"
    for name, text in files.items():
        (desk.directory / name).parent.mkdir(parents=True, exist_ok=True)
        (desk.directory / name).write_text(text)
    inputs = ("--input=version=2.0", "--input=playbook=../project/plays/site.yml")
    said = desk.reprise("run", "playbook", *inputs, status=0 if has_settings else 1)
    assert not (desk.directory / "drained").exists()
    assert (desk.directory / "was-drained").exists() == has_settings
    if has_settings:
        assert (desk.directory / "played").read_text() == "2.0\n"
    else:
        assert "elsewhere" in said
