"""Line edits above another line, in a missing file, and in a file that hosts share."""

import pytest
from host_scripts import AWK_SHELLS, HostScripts, edit

RULE = "host app ada ::1/128 trust\n"
LOCAL = "local all all peer\n"
REJECT = "host all all all reject\n"


def prepare(desk, text, options):
    file = desk.runbooks / "pg_hba.conf"
    file.write_text(text)
    desk.write("work", f'step s {{ write "{file}" {{ line "{RULE.strip()}" {options} }} }}')
    return file


@pytest.mark.parametrize(
    ("old", "options", "new"),
    [
        (LOCAL + REJECT, 'before "reject"', LOCAL + RULE + REJECT),
        (REJECT + REJECT, 'before "^host"', RULE + REJECT + REJECT),
        (LOCAL + REJECT + RULE, 'before "reject"', LOCAL + RULE + REJECT),
        (RULE + LOCAL + REJECT, 'before "reject"', RULE + LOCAL + REJECT),
        (
            "host app md5\n" + LOCAL + REJECT,
            'matching " app " before "^host"',
            RULE + LOCAL + REJECT,
        ),
        (REJECT + RULE, f'before "reject" line "{REJECT.strip()}"', RULE + REJECT),
        (REJECT, 'before "^host" line "host b" before "^host"', RULE + "host b\n" + REJECT),
        (REJECT + "host app md5\n", 'matching " app " before "^host"', RULE + REJECT),
    ],
)
def test_the_line_is_placed_once_and_undone(desk, old, options, new):
    file = prepare(desk, old, options)
    desk.run()
    assert file.read_text() == new
    desk.reprise("rollback", "work", "--yes")
    assert file.read_text() == old
    file.write_text(new)
    desk.run()
    assert file.read_text() == new


def test_without_its_place_the_file_stays_as_it_is(desk):
    file = prepare(desk, LOCAL, 'before "reject"')
    assert "matches the pattern of `before`" in desk.reprise("run", "work", status=1)
    assert file.read_text() == LOCAL


@pytest.mark.parametrize("shell", AWK_SHELLS)
@pytest.mark.parametrize(
    ("earlier", "rule", "is_hidden"),
    [
        (REJECT, RULE, True),
        ("host all all 192.168.0.0/17 trust\n", "hostssl all ada 192.168.127.9/32 reject", True),
        (LOCAL, "local app ada md5", True),
        ("hostssl all all all md5\n", "hostssl app all ::1/128 md5 clientcert=verify-full", True),
        ("host all all all md5\n", "host app ada ::1/128 scram-sha-256", True),
        ('host "app", shop all 0.0.0.0/0 trust\n', "host app ada 192.168.0.0/16 reject", True),
        ("host all all 192.168.0.0 255.255.128.0 trust\n", "host a a 192.168.9.9/32 md5", True),
        ("host all all 192.168.0.0 255.255.128.0 trust\n", "host a a 192.168.129.9/32 md5", False),
        ("host all all 192.168.0.0/16 trust\n", "host all ada all reject", True),
        ("hostssl all all 192.168.0.0/16 trust\n", "host all ada 192.168.0.0/16 reject", True),
        ("host all all 127.0.0.1/32 md5\n", "host all postgres 0.0.0.0/0 reject", False),
        ("host all bob 0.0.0.0 0.0.0.0 reject\n", "host app ada 192.168.0.0/16 md5", False),
        ("host all ada 192.168.0.0/16 md5\n", "host all ada all reject", False),
        ("host all all 192.168.0.0/16 md5\n", "host all all all reject", False),
        ("host all all 192.168.0.0/17 trust\n", "host all ada 192.168.128.9/32 reject", False),
        ("host all all 0.0.0.0/0 reject\n" + LOCAL + "#" + REJECT, RULE, False),
        (REJECT, "host replication ada ::1/128 trust", False),
        ("host all all all scram-sha-256\n" + REJECT, "host app ada ::1/128 md5", False),
    ],
)
def test_no_access_rule_is_put_where_it_has_no_effect(tmp_path, shell, earlier, rule, is_hidden):
    file = tmp_path / "pg_hba.conf"
    file.write_text(earlier)
    said = HostScripts(tmp_path, shell).call(
        "reprise_set_line", path=file, edits=[edit(rule.strip())], status=65 if is_hidden else 0
    )
    assert ("add `before`" in said) == (file.read_text() == earlier) == is_hidden


@pytest.mark.parametrize("name", ["rules", "new/rules"])
def test_a_file_that_may_be_missing_is_created_and_removed(desk, name):
    file = desk.runbooks / name
    parents = "parents" if "/" in name else ""
    desk.write("work", f'step s {{ write "{file}" {{ line "a" create line "b" {parents} }} }}')
    assert "+a" in desk.reprise("plan", "work")
    desk.run()
    assert file.read_text() == "a\nb\n"
    desk.reprise("rollback", "work", "--yes")
    assert not (desk.runbooks / name.partition("/")[0]).exists()


def write_for_instances(desk, steps):
    rows = "".join(f"app-{n},local\n" for n in range(6))
    (desk.runbooks / "hosts.csv").write_text("name,reprise_connection\n" + rows)
    desk.write("work", f'inventory "hosts.csv" hosts apps where name != ""\n{steps}')


@pytest.mark.parametrize("old", ["original\n", None])
@pytest.mark.parametrize("line", ["member $host", "member"])
def test_hosts_that_share_a_file_take_out_all_their_lines(desk, line, old):
    file = desk.runbooks / "members"
    if old:
        file.write_text(old)
    write_for_instances(desk, f'step join on apps {{ write "{file}" {{ line "{line}" create }} }}')
    desk.run()
    assert file.read_text().count("member") == (6 if "$" in line else 1)
    desk.reprise("rollback", "work", "--yes")
    assert (file.read_text() if file.exists() else None) == old


def test_the_host_that_created_a_file_leaves_the_lines_of_the_others(desk):
    file = desk.runbooks / "members"
    write_for_instances(
        desk,
        f"""
rolling apps by 1 in parallel up to 6 {{
  on failure rollback
  step turn on apps {{ check `test $host = app-0 -o -e {file}` within 1m every 50ms }}
  step join on apps {{ write "{file}" {{ line "$host" create mode "0640" }} }}
  step all on apps {{ check `test $host != app-0 -o "$(wc -l < {file})" = 6` within 1m every 50ms }}
  step live on apps {{ check `test $host != app-0` }}
}}""",
    )
    desk.run(status=1)
    assert sorted(file.read_text().split()) == [f"app-{n}" for n in range(1, 6)]
    assert file.stat().st_mode & 0o777 == 0o640
