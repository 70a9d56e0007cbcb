"""A template gives the bytes that Ansible's own `template` module writes, from the same inventory."""

import subprocess

import pytest

VARIABLES = r"""
zones: {west: 2, east: 1, north: {deep: [1, 2.5, null, true]}}
base: /srv/{{ inventory_hostname }}
paths: ["{{ base }}/a", "{{ base }}/b"]
merged: "{{ zones | combine({'south': 4}) }}"
swapped: "{{ 'a-b' | regex_replace('(a)-(b)', '\\2-\\1') }}"
built: "[{% for name in groups['web'] %}'{{ name }}',{% endfor %}]"
folded: >
  {{ base }}
enabled: "yes"
nothing:
when: 2024-01-02 03:04:05
ports: {443: https, 80: http}
next: "{{ zones.west + 1 }}"
half: [1, "{{ nope }}"]
ssl_private_key: /etc/ssl/private/site.key
"""

TEMPLATE = r"""#jinja2: lstrip_blocks: True
{{ ansible_managed | comment }}
{% import 'macros.j2' as m with context %}
{% for name, value in zones.items() %}
  {% if loop.first %}
first:
  {% endif %}
{{ m.pair(name, value) }}
{% endfor %}
{{ merged | to_nice_json }}
{{ zones | to_nice_yaml(indent=2) }}
{{ paths | map('basename') | select('match', 'a') | length }} {{ paths | map('quote') + ['x'] }}
{{ swapped }} {{ built[1] }} {{ folded }}[{{ nothing }}] {{ enabled | bool | ternary('on', 'off') }}
{{ 'a.b' | regex_replace('(\\w)\\.', '\\1!') }} {{ base | b64encode }} {{ base | hash('sha1') }}
{{ groups['web'] | map('extract', hostvars, 'ip') | join(',') }} {{ group_names }} {{ groups.all }}
{{ hostvars['web-b'].base }} {{ missing.deep.er | default('none') }} {{ vars['enabled'] }}
{{ '1.10' is version('1.9', '>') }} {{ 60 | random(seed=inventory_hostname) }} {{ range(3) }}
{{ [{'a': 1}, {'a': 1}] | unique }} {{ zones | dict2items | first }} {{ 'ip' in hostvars['web-a'] }}
{{ ports[80] }} {{ 443 in ports }} {{ ports | to_yaml }} {{ next | to_json }} {{ half | default('none') }}
{{ when }} {{ ssl_private_key }} {{ ansible_host }} {{ hostvars[inventory_hostname]['ip'] }}
{{ groups.web | map('extract', hostvars) | map(attribute='zones.east', default='none') | list }}
{% include 'part.j2' %}

{% if true %}last{% endif %}

"""

INVENTORY = """
[web]
web-b ip=10.0.0.2
web-a ip=10.0.0.1
[site:children]
web
[all:vars]
ansible_connection=local
ansible_python_interpreter=/usr/bin/python3
"""


@pytest.fixture
def project(desk):
    files = {
        "hosts.ini": INVENTORY,
        "group_vars/all.yml": VARIABLES,
        "templates/app.j2": TEMPLATE,
        "templates/macros.j2": "{% macro pair(a, b) %}{{ a }}={{ b }} on {{ ip }}{% endmacro %}\n",
        "templates/part.j2": "part of {{ inventory_hostname }}\n",
        "ansible.cfg": "[defaults]\nvault_password_file = password\nansible_managed = Hands off\n",
        "password": "sesame\n",
    }
    for name, text in files.items():
        (desk.runbooks / name).parent.mkdir(exist_ok=True)
        (desk.runbooks / name).write_text(text)
    write = f'write "{desk.directory}/$host.ours" {{ content from template "templates/app.j2" }}'
    hosts = 'inventory "hosts.ini" hosts web where "web" in groups'
    desk.write("work", f"{hosts} step put on web {{ {write} }}")
    return desk.runbooks


def ansible(desk, *command):
    options = {"stdin": subprocess.DEVNULL, "capture_output": True, "env": desk.environment}
    done = subprocess.run(command, cwd=desk.runbooks, text=True, **options)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_bytes_are_the_same(desk, project):
    arguments = f"src=templates/app.j2 dest={desk.directory}/theirs"
    ansible(desk, "ansible", "-i", "hosts.ini", "web-a", "-m", "template", "-a", arguments)
    desk.run()
    assert (desk.directory / "web-a.ours").read_text() == (desk.directory / "theirs").read_text()


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("group_vars/web.yml", "<<: {dsn: {hunter22: admin}}\n"),
        ("group_vars/web.json", '{\n\t"dsn": "hunter22"\n}'),
        ("hosts.ini", INVENTORY + "dsn=hunter22\n"),
        (
            "hosts.yml",
            "all: {children: {web: {hosts: {a: {dsn: hunter22, ansible_connection: local}}}}}",
        ),
    ],
)
def test_a_variable_of_an_encrypted_file_is_not_stored(desk, project, file, text):
    (project / file).write_text(text)
    ansible(desk, "ansible-vault", "encrypt", file)
    inventory = "--inventory=runbooks/" + (file if file.startswith("hosts") else "hosts.ini")
    (project / "templates/app.j2").write_text("{{ dsn }}")
    assert "declare `secret dsn`" in " ".join(
        desk.reprise("run", "work", inventory, status=1).split()
    )
    files = [file for file in (desk.directory / "state").iterdir() if file.is_file()]
    assert files and not any(b"hunter22" in file.read_bytes() for file in files)
