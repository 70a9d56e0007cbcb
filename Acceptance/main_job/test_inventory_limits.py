"""An inventory past a limit is refused, with that limit, before Ansible gets it."""

import json

import pytest

RANGE = "w[1:999999999].invalid"
NESTED_YAML = "".join(f"{'  ' * n}g{n}:\n{'  ' * n} children:\n" for n in range(150))


def hosts(desk, name, text):
    """What `reprise hosts` says, and whether it has called Ansible."""
    ansible = desk.directory / "bin/ansible-inventory"
    ansible.write_text("#!/bin/sh\ntouch ~/called\nexit 1\n")
    ansible.chmod(0o755)
    file = desk.runbooks / name
    file.parent.mkdir(exist_ok=True)
    file.write_text(text)
    inventory = f'inventory "{name.split("/")[0]}" hosts g where name != ""'
    desk.write("work", inventory + " step s on g { check `true` }")
    return desk.reprise("hosts", "work", status=65), (desk.directory / "called").exists()


@pytest.mark.parametrize(
    ("name", "text", "limit"),
    [
        ("h.ini", f"[web]\n{RANGE} a=b\n", "10000"),
        ("h.ini", "w[1:200]-[a:z]-[1:2].invalid\n", "10000"),
        ("h.ini", "a[1:6000].invalid\nb[1:6000].invalid\n", "10000"),
        ("h.ini", f"w[:{'9' * 400}].invalid\n", "10000"),
        ("h.yml", f"all:\n  children:\n    web:\n      hosts:\n        '{RANGE}':\n", "10000"),
        ("h.yml", f"web:\n  hosts: {RANGE}\n", "10000"),
        ("h.toml", f'[web.hosts."{RANGE}"]\n', "10000"),
        ("h.json", json.dumps({"web": {"hosts": {RANGE: None}}}), "10000"),
        ("h/hosts", f"[web]\n{RANGE}\n", "10000"),
        ("h.ini", "".join(f"[g{n}:children]\ng{n + 1}\n" for n in range(150)), "100 deep"),
        ("h.yml", NESTED_YAML, "100 deep"),
        ("h.json", '{"a":' * 70 + "1" + "}" * 70, "64 levels"),
    ],
    ids=lambda value: value[:20],
)
def test_the_limit_is_named(desk, name, text, limit):
    said, is_called = hosts(desk, name, text)
    assert limit in said and not is_called


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("h.ini", "[a]\nw[1:10000].invalid\n[b]\nw[1:10000].invalid\n"),
        ("h.ini", "[a]\nw[0:99999:10].invalid\n"),
        ("h.ini", f"[a]\n# {RANGE}\nw.invalid ports=[1:65535]\n[a:vars]\nports=[1:65535]\n"),
        ("h.yml", "a:\n  vars:\n    hosts:\n      p[1:65535]:\n    children:\n      vars:\n"),
    ],
    ids=lambda value: value[:20],
)
def test_any_other_goes_to_ansible(desk, name, text):
    assert hosts(desk, name, text)[1]
