"""`content from template`, and secrets in `content from file`. They need Jinja2, but not Ansible."""

import json
import re
import shlex
import stat

import pytest

SECRET = "correct-horse"
LOCAL = "name,reprise_connection,role,weight\n"
HOSTS = LOCAL + "web-1,local,web,1\nweb-2,local,web,2\nlb-1,local,lb,\n"
PUT = 'step put on web { write "HERE/$host.conf" { content from template "app.j2"WITH } }'
TOKEN = 'secret token from env "TOKEN"\n'


@pytest.fixture(autouse=True)
def token(desk):
    desk.environment["TOKEN"] = SECRET


def site(desk, template, before="", after="", hosts=HOSTS, listed=""):
    (desk.runbooks / "hosts.txt").write_text(hosts)
    (desk.runbooks / "app.j2").write_text(template)
    steps = f"{before}\n{PUT}\n{after}".replace("WITH", listed)
    group = 'role == "web"' if hosts.startswith("name") else '"web" in groups'
    head = f'inventory "hosts.txt"\nhosts web where {group}\n'
    desk.write("work", head + steps.replace("HERE", str(desk.directory)))


def ansible(**variables):
    """An exported inventory in which both web servers have these variables."""
    own = {"ansible_connection": "local", **variables}
    hostvars = {"web-1": {**own, "ip": "10.0.0.1"}, "web-2": {**own, "ip": "10.0.0.2"}}
    groups = {"web": {"hosts": ["web-2", "web-1"]}, "db": {"hosts": ["db-1"]}}
    return json.dumps({**groups, "_meta": {"hostvars": {**hostvars, "db-1": {"ip": "10.0.0.9"}}}})


def written(desk, host="web-1"):
    file = desk.directory / f"{host}.conf"
    return file.read_text() if file.exists() else None


def stored(desk):
    files = (file for file in (desk.directory / "state").iterdir() if file.is_file())
    return b"".join(file.read_bytes() for file in files).decode(errors="replace")


def first_resume(screen):
    return shlex.split(re.search(r"reprise (resume .*)", screen)[1])


def test_a_template_has_the_values_of_the_runbook_and_of_all_hosts(desk):
    template = """\
{{ inventory_hostname }} {{ group_names }} {{ workers + 1 }} {{ names | join('+') }} {{ wait }}
{% for name in groups['web'] %}
server {{ name }} weight {{ hostvars[name].weight }} at {{ hostvars[name].own }}
{% endfor %}
{% if not quiet %}{{ own }} of {{ groups.all | length }}{% endif %}
"""
    inputs = 'input workers = 4\ninput quiet = false\ninput names = ["a", "b"]\ninput wait = 2m\n'
    site(desk, template, inputs + 'step find on web { output own from `echo "/$host"` }')
    desk.run()
    servers = "server web-1 weight 1 at /web-1\nserver web-2 weight 2 at /web-2\n"
    assert written(desk, "web-2") == f"web-2 ['web'] 5 a+b 120\n{servers}/web-2 of 3\n"


def test_an_output_stands_for_a_fact(desk):
    template = "{{ ansible_facts.os }} {{ hostvars['web-2'].ansible_facts['os'] }}"
    site(desk, template, 'step find on web { output ansible_os from `echo "of $host"` }')
    desk.run()
    assert written(desk) == "of web-1 of web-2"


def test_an_output_that_stands_for_a_fact_may_print_json(desk):
    template = "{{ ansible_eth1.ipv4.address }} {{ hostvars['web-2'].ansible_eth1.ipv4.address }}"
    code = """printf '{"ipv4": {"address": "{{ %s }}"}}' "$host" """
    site(desk, template, f"step find on web {{ output ansible_eth1 from `{code}` }}")
    desk.run()
    assert written(desk) == "{{ web-1 }} {{ web-2 }}"


def test_an_output_hides_a_variable_only_on_its_hosts(desk):
    template = "{% for name in groups.all %}{{ hostvars[name].role }} {% endfor %}"
    site(desk, template, "step find on web { output role from `echo new` }")
    desk.run()
    assert written(desk) == "new new lb "


def test_the_output_of_a_later_batch_is_not_passed_over(desk):
    template = "{% for name in groups.web %}{{ hostvars[name].ip | default('') }}{% endfor %}"
    site(desk, template, "rolling web by 1 { step find on web { output ip from `echo 1` }", "}")
    assert "web-2 has no value" in " ".join(desk.reprise("run", "work", status=1).split())


def test_a_host_reads_its_own_output_under_a_limit(desk):
    template = "{{ hostvars[inventory_hostname]['ip'] }}"
    site(desk, template, "step find on web { output ip from `echo 1` }")
    desk.run("--limit=web-1")
    assert written(desk) == "1"


def test_a_limit_takes_no_host_from_a_list(desk):
    site(desk, "{% for name in groups.web %}{{ hostvars[name].weight }}{% endfor %}")
    desk.run("--limit=web-1")
    assert (written(desk), written(desk, "web-2")) == ("12", None)


def test_lists_mappings_and_templates_of_an_ansible_inventory(desk):
    variables = {
        "pools": [{"name": "{{ base }}-a", "size": 2}],
        "base": "{{ inventory_hostname_short }}-{{ version }}",
        "all_pools": "{{ pools + [{'name': 'b', 'size': none}] }}",
        "peer": "{{ hostvars[groups.db[0]].ip }}",
        "literal": {"__ansible_unsafe": "{{ base }}"},
        "version": "the inventory's",
    }
    template = (
        "{% for p in all_pools %}{{ p.name }}={{ p.size }};{% endfor %}{{ peer }}{{ literal }}"
    )
    before = 'input version = "v2"\nstep use { check `test -n "$version"` }'
    site(desk, template + "{{ groups.web }}", before, hosts=ansible(**variables))
    desk.run()
    assert written(desk) == "web-1-v2-a=2;b=;10.0.0.9{{ base }}['web-2', 'web-1']"


def test_a_key_may_hold_any_character(desk):
    keys = [r"~ \.php$", 'say "hi"', r"C:\temp"]
    site(desk, "{{ places | join('|') }}", hosts=ansible(places=dict.fromkeys(keys, 1)))
    desk.run()
    assert written(desk) == "|".join(keys)


def test_a_value_that_ansible_has_masked_is_refused(desk):
    hosts = ansible(dir="/srv/$REDACTED$/data")
    site(desk, "{{ dir }}", hosts=hosts)
    assert "masked by Ansible" in " ".join(desk.reprise("run", "work", status=1).split())
    site(desk, "text", 'step look on web { check `test -d "$host_dir"` }', hosts=hosts)
    assert "masked by Ansible" in desk.reprise("run", "work", status=65)


def test_one_host_s_changes_to_a_list_do_not_reach_the_next(desk):
    template = (
        "{% set _ = seen.append(1) %}{% set _ = groups.web.append(1) %}{{ seen + groups.web }}"
    )
    site(desk, template, hosts=ansible(seen=[]))
    desk.run()
    assert written(desk) == written(desk, "web-2") == "[1, 'web-2', 'web-1', 1]"


def test_inputs_outputs_and_cells_are_never_evaluated(desk):
    before = "input given: string\nstep find on web { output found from `echo '{{ 7 * 7 }}'` }"
    hosts = LOCAL + "web-1,local,web,{{ 3 * 3 }}\n"
    site(
        desk,
        "{{ given }} {{ found }} {{ hostvars['web-1'].found }} {{ weight }}",
        before,
        "",
        hosts,
    )
    desk.run("--input=given={{ 5 * 5 }}")
    assert written(desk) == "{{ 5 * 5 }} {{ 7 * 7 }} {{ 7 * 7 }} {{ 3 * 3 }}"


@pytest.mark.parametrize(
    ("template", "problem"),
    [
        ("{{ nowhere }}", "'nowhere' is undefined"),
        ("{{ [nowhere] }}", "'nowhere' is undefined"),
        ("{{ hostvars['web-2'].nowhere }}", "`nowhere` is undefined for web-2"),
        ("{{ hostvars['web-9'].ip }}", "no host `web-9`"),
        (
            "{{ ansible_memtotal_mb | default(1) }}",
            "`ansible_memtotal_mb` is one of Ansible's facts",
        ),
        ("{{ ansible_facts.os_family | d('x') }}", "`output ansible_os_family`"),
        ("{{ [vars] | map(attribute='ansible_eth0', default=1) }}", "`ansible_eth0` is one of"),
        ("{{ role_path is defined }}", "`role_path` is not supported"),
        ("{{ hostvars['web-1'][word] | default(1) }}", "add `with ip`"),
        ("{{ circle }}", "`circle` refers to itself"),
        ("{{ looked_up | default(1) }}", "`lookup()` is not supported"),
        ("{{ url }}", "add `with token`"),
        ("{{ ''.__class__ }}", "unsafe"),
    ],
)
def test_what_has_no_value_fails_with_its_line(desk, template, problem):
    variables = {"circle": "{{ circle }}", "looked_up": "{{ lookup('env', 'X') }}"}
    hosts = ansible(url="a:{{ token }}", word="ip", **variables)
    site(desk, f"first\n{template}\n", TOKEN + 'step use { check `test -n "$token"` }', hosts=hosts)
    screen = " ".join(desk.reprise("run", "work", status=1).split())
    assert "app.j2:2: " in screen and problem in screen
    assert written(desk) is None


@pytest.mark.parametrize(
    ("template", "problem"),
    [
        ("{% if %}", "Expected an expression"),
        ("{% if false %}{{ 1 | ipaddr }}{% endif %}", "the filter `ipaddr` is not supported"),
        ("{{ '/etc/shadow' is exists }}", "the test `exists` is not supported"),
        ("{{ lookup('file', '/etc/shadow') }}", "`lookup()` is not supported"),
        ("{% include 'nowhere.j2' %}", "`nowhere.j2` can't be read"),
        ("{% include role ~ '.j2' %}", "a computed file name is not supported"),
    ],
)
def test_check_finds_a_mistake_with_its_line(desk, template, problem):
    site(desk, f"#jinja2: lstrip_blocks: True\nsecond\n{template}\n")
    screen = desk.reprise("check", "work", status=65)
    assert "app.j2:3:" in screen and problem in screen


def test_a_file_that_windows_saved_gives_the_same_result(desk):
    site(desk, "")
    (desk.runbooks / "app.j2").write_text(
        "é\n{% if 1 %}\nb\n{% endif %}\n", "utf-16", newline="\r\n"
    )
    desk.run()
    assert written(desk) == "é\nb\n"


@pytest.mark.parametrize("secret", ["", "{{ token }}"])
def test_a_large_result_arrives_whole(desk, secret):
    [host] = desk.add_hosts("db-1")
    (desk.runbooks / "app.j2").write_text(
        "{% for n in range(50000) %}é'{{ n }}\n{% endfor %}" + secret
    )
    write = 'step put on db { write "~/app.conf" { content from template "app.j2" } }'
    desk.write_steps((TOKEN if secret else "") + write)
    desk.run()
    lines = "".join(f"é'{n}\n" for n in range(50000))
    assert (host.home / "app.conf").read_text() == lines + (SECRET if secret else "")


def test_a_result_that_is_too_large_is_refused(desk):
    site(desk, "{% for n in range(100000) %}{{ n }} more\n{% endfor %}")
    assert "larger than 512 KiB" in " ".join(desk.reprise("run", "work", status=1).split())


@pytest.mark.parametrize("content", ['template "app.j2"', 'file "app.conf" with token, port'])
def test_a_secret_reaches_only_the_file(desk, content):
    [host] = desk.add_hosts("db-1")
    (desk.runbooks / "app.j2").write_text("port {{ port }}\npassword {{ token }}\n")
    (desk.runbooks / "app.conf").write_text("port $port\npassword $token\n")
    desk.write_steps(
        f"""{TOKEN}input port = 80
        step put on db {{
          write "~/app.conf" {{ content from {content} validate `test -s "$1"; env >> ~/seen` }}
          apply `env >> ~/seen`
          check `env >> ~/seen; cat /proc/[0-9]*/cmdline >> ~/seen || true`
        }}"""
    )
    preview = desk.reprise("plan", "work", *desk.login)
    assert "+port 80" in preview and "+password *****" in preview and SECRET not in preview
    desk.run()
    file = host.home / "app.conf"
    assert file.read_text() == f"port 80\npassword {SECRET}\n"
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert SECRET not in stored(desk) + (host.home / "seen").read_text(errors="replace")
    desk.reprise("rollback", "work", "--yes")
    assert not file.exists()


def test_a_preview_hides_what_a_filter_makes_of_a_secret(desk):
    site(desk, "plain\n{{ token | upper }}\n{{ token | reverse }}\n", TOKEN)
    preview = desk.reprise("plan", "work")
    assert "+plain" in preview and SECRET.upper() not in preview and SECRET[::-1] not in preview


COMPUTED = [SECRET.upper(), SECRET[::-1], SECRET[:9]]


def test_what_a_filter_makes_of_a_secret_is_masked_also_after_a_resume(desk):
    template = 'plain {{ inventory_hostname }}\na={{ token | upper }}\nb "{{ token | reverse }}"\n'
    quote = """cat "$file"; sed 's/^a=//; s/^b //' "$file"; echo "$host"; test -e fixed"""
    site(
        desk,
        template + "c: {{ token[:9] }};\n",
        TOKEN,
        f"step look for web {{ check `file=HERE/$host.conf; {quote}-too` }}",
        listed=f" validate `file=$1; {quote.replace('-e ', '-e HERE/')}`",
    )
    screens = desk.reprise("run", "work", status=1)
    (desk.directory / "fixed").touch()
    screens += desk.reprise("resume", "work", status=1) + desk.reprise("resume", "work", status=1)
    assert SECRET.upper() in written(desk) and "plain web-1" in stored(desk)
    assert [text for text in COMPUTED if text in screens + stored(desk)] == []


@pytest.mark.parametrize("password", ["aB3:x9=Q;k7", "swordfish", "staple a battery", "4821-9934"])
def test_a_field_of_a_secret_is_masked_in_logs_and_fails_no_output(desk, password):
    desk.environment["TOKEN"] = f"db-1.invalid/5432/{password}"
    site(
        desk,
        "{% for field in token.split('/') %}\nfield {{ field }}\n{% endfor %}",
        TOKEN,
        """step look for web {
          run `cut -d ' ' -f 2- HERE/$host.conf | sed 's/^/bad value /' >&2; echo db-1.invalid`
          output printed
          output place from `echo "db-1.invalid/$host"`
          no rollback "it only prints"
        }""",
    )
    desk.run()
    assert "db-1.invalid/web-1" in stored(desk) and "bad value 5432" in stored(desk)
    assert password not in stored(desk)


def test_a_computed_secret_reaches_neither_an_output_nor_a_shell(desk):
    look = "step look for web { output pw from `sed s/^pw=// HERE/$host.conf` }"
    site(desk, "pw={{ token | upper }}\n", TOKEN, look)
    screens = desk.reprise("run", "work", status=1)
    assert "contains a secret" in " ".join(screens.split())
    file = desk.directory / "web-1.conf"
    screens += desk.reprise("shell", "work", "look@web-1", "--", "cat", str(file))
    assert SECRET.upper() not in screens + stored(desk)


def test_a_url_with_several_hosts_holds_no_credential(desk):
    url = "amqp://app@mq1:5672,app@mq2:5672"
    site(desk, "{{ queue }}", hosts=ansible(queue=url))
    desk.run()
    assert written(desk) == url


@pytest.mark.parametrize("choice", [["--rewind"], ["--adopt", "--accept=put"]])
def test_what_a_replaced_template_has_computed_stays_masked(desk, choice):
    look = "step look for web { check `cat HERE/$host.conf >> seen; cat seen; false` }"
    site(desk, "pw={{ token | upper }}\n", TOKEN, look)
    desk.run(status=1)
    edit(desk.runbooks / "app.j2", "upper", "reverse")
    screens = desk.reprise("resume", "work", *choice, "--yes", status=1)
    screens += desk.reprise("resume", "work", status=1)
    assert SECRET.upper() in (desk.runbooks / "seen").read_text()
    assert SECRET.upper() not in screens + stored(desk)


def test_a_preview_masks_what_a_host_has_of_a_computed_secret(desk):
    look = "step look for web { check `cat HERE/$host.conf; false` }"
    site(desk, "x=1\npw={{ token | upper }}\n", TOKEN, look, listed=' mode "0644"')
    desk.run(status=1)
    screens = desk.reprise("plan", "work", status=None)
    edit(desk.runbooks / "app.j2", "x=1", "x=2")
    screens += desk.reprise("plan", "work", status=None)
    assert "+x=2" in screens and SECRET.upper() not in screens


@pytest.mark.parametrize("key", ["token", "token | upper"])
def test_a_message_does_not_quote_a_secret(desk, key):
    site(desk, "{{ groups[%s] }}" % key, TOKEN)
    screens = desk.reprise("plan", "work", status=None) + desk.reprise("run", "work", status=1)
    assert "app.j2:1" in screens and SECRET not in (screens + stored(desk)).lower()


def test_a_secret_output_can_be_written_after_a_resume(desk):
    derive = 'step derive { output key from `echo "$token" | rev` }\n'
    site(desk, "{{ key }}", TOKEN + derive + "step ready { check `test -e ready` }")
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    desk.reprise("resume", "work")
    assert written(desk) == SECRET[::-1] and SECRET[::-1] not in stored(desk)


@pytest.mark.parametrize(
    "variables",
    [
        {"db": {"user": "app", "password": "hunter22"}},
        {"db": {"user": "app", "password": "{{ kept }}"}, "kept": "hunter22"},
        {"db": {"user": "app", "password": "{{ kept.db | trim }}"}, "kept": {"db": "hunter22"}},
        {"db": {"user": "app", "password": "{{ unset | default('hunter22') }}"}},
        {"db": {"user": "app", "url": "postgres://app:hunter22@db/", "password": "none given"}},
        {"db": {"user": "app", "url": "postgres://me@corp:hunter22@db/", "password": "none"}},
        {"db": {"user": "app", "url": "mysql://app:{hunter22}@db/", "password": "none"}},
        {"db": {"user": "app", "password": "{{ live | ternary('hunter22', 'none') }}"}},
        {"db": {"user": "app", "password": "{{ own or kept }}"}, "own": "", "kept": "hunter22"},
        {
            "db": {"user": "app", "url": "a://{{ u }}:{{ kept }}@db", "password": "none"},
            "u": "app",
            "kept": "hunter22",
        },
        {"db": {"user": "app", "password": {"__ansible_vault": "hunter22"}}},
    ],
)
def test_a_credential_of_the_inventory_is_never_stored(desk, variables):
    hosts = ansible(unread="not-for-this-run", **variables)
    site(desk, "{{ db.user }}", hosts=hosts)
    desk.run()
    site(desk, "{{ db.password | default('') }}", hosts=hosts)
    assert "declare `secret" in " ".join(desk.reprise("run", "work", status=1).split())
    assert written(desk) == "app"
    assert "hunter22" not in stored(desk) and "not-for-this-run" not in stored(desk)


def test_a_secret_takes_the_place_of_a_variable(desk):
    hosts = ansible(db={"password": "{{ token }}"}, token="hunter22")
    site(desk, "{{ db.password }}", TOKEN, hosts=hosts, listed=" with token")
    desk.run()
    assert written(desk) == SECRET and "hunter22" not in stored(desk)


def test_a_file_that_names_an_unlisted_value_is_refused(desk):
    (desk.runbooks / "app.conf").write_text("Host $host\npassword = ${token}\n")
    desk.write("work", TOKEN + 'step put { write "~/app.conf" { content from file "app.conf" } }')
    screen = desk.reprise("run", "work", status=65)
    assert "`with token`" in screen and "app.conf:2:" in screen and "`$host`" not in screen


GATE = "step ready { check `test -e ready` }"


def edit(file, old, new):
    file.write_text(file.read_text().replace(old, new))


@pytest.mark.parametrize(
    ("file", "old", "new", "result"),
    [
        ("app.j2", "main", "edited", "edited part 1"),
        ("templates/part.j2", "part", "edited", "main edited 1"),
        ("hosts.txt", "web,1", "web,7", "main part 7"),
    ],
)
def test_an_edit_is_not_passed_over(desk, file, old, new, result):
    site(desk, "main {% include 'part.j2' %}", after=GATE)
    (desk.runbooks / "templates").mkdir()
    (desk.runbooks / "templates/part.j2").write_text("part {{ weight }}\n")
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    edit(desk.runbooks / file, old, new)
    desk.reprise(*first_resume(desk.reprise("resume", "work", status=75)), "--yes")
    assert written(desk) == result


@pytest.mark.parametrize(
    ("template", "old", "new", "result"),
    [
        ("{{ groups.all | join }}", "lb-1", "lb-2", "web-1web-2lb-2"),
        ("{{ hostvars['lb-1'].weight }}", "lb,", "lb,5", "5"),
    ],
)
def test_an_edit_of_another_host_counts_too(desk, template, old, new, result):
    site(desk, template, after=GATE)
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    edit(desk.runbooks / "hosts.txt", old, new)
    desk.reprise(*first_resume(desk.reprise("resume", "work", status=75)), "--yes")
    assert written(desk) == written(desk, "web-2") == result


def test_a_variable_that_no_template_reads_is_no_edit(desk):
    site(desk, "{{ role }}", after=GATE)
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    edit(desk.runbooks / "hosts.txt", "web,1", "web,7")
    desk.reprise("resume", "work")


def test_the_run_keeps_its_template_and_its_inventory(desk):
    site(desk, "{{ weight }} {% include 'part.j2' %}", before=GATE)
    (desk.runbooks / "part.j2").write_text("old")
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    (desk.runbooks / "part.j2").write_text("new")
    edit(desk.runbooks / "hosts.txt", "web,1", "web,7")
    desk.reprise("resume", "work", "--original")
    assert written(desk) == "1 old"


def test_an_undefined_name_is_mended_by_the_first_command(desk):
    site(desk, "{{ wieght }}")
    desk.run(status=1)
    edit(desk.runbooks / "app.j2", "wieght", "weight")
    desk.reprise(*first_resume(desk.reprise("resume", "work", status=75)), "--yes")
    assert written(desk, "web-2") == "2"


def test_a_kill_before_the_rendering_is_sent_loses_nothing(desk):
    site(desk, "{{ token }}", TOKEN)
    numbers = [n for n, event in enumerate(desk.run(), 1) if "attemptStarted" in json.dumps(event)]
    desk.reprise("rollback", "work", "--yes")
    desk.crash_after(numbers[0], "run", "work")
    assert written(desk) is None
    desk.reprise("resume", "work")
    assert written(desk) == written(desk, "web-2") == SECRET


def test_a_private_template_is_not_shown(desk):
    site(desk, "old-key {{ weight }}\n", after=GATE)
    (desk.runbooks / "app.j2").chmod(0o600)
    screens = desk.reprise("plan", "work", status=None)
    desk.run(status=1)
    assert stat.S_IMODE((desk.directory / "web-1.conf").stat().st_mode) == 0o600
    edit(desk.runbooks / "app.j2", "old-key", "new-key")
    screens += desk.reprise("resume", "work", "--rewind", "--yes", status=1)
    screens += desk.reprise("history", "work", "--events", "--json")
    assert written(desk) == "new-key 1\n" and "-key" not in screens


@pytest.fixture
def python(desk):
    """The only Python that the program finds. It counts its starts."""
    directory = desk.directory / "bin"
    (directory / "ansible-inventory").write_text("#!/bin/sh\n")
    (directory / "python3").write_text('#!/bin/sh\necho >> ~/starts\nexec /usr/bin/python3 "$@"\n')
    for name in "ansible-inventory", "python3":
        (directory / name).chmod(0o755)
    return directory / "python3"


def test_one_process_renders_for_all_hosts_and_batches(desk, python):
    site(desk, "{{ weight }}", before="rolling web by 1 {", after="}")
    desk.run()
    assert written(desk, "web-2") == "2" and (desk.directory / "starts").read_text() == "\n"


def test_only_a_runbook_with_a_template_needs_jinja(desk, python):
    edit(python, '"$@"', '-S "$@"')
    site(desk, "text")
    assert "python3-jinja2" in desk.reprise("check", "work", status=65)
    assert "python3-jinja2" in desk.reprise("doctor", status=None)
    desk.write("work", "step look { check `true` }")
    desk.run()


def test_no_module_is_imported_from_the_current_directory(desk):
    site(desk, "text")
    (desk.directory / "json.py").write_text("raise SystemExit(1)")
    desk.reprise("check", "work")
