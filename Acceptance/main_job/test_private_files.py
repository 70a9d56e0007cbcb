"""Nothing becomes more readable than its source, on a host or in a preview."""

import os
import stat

import pytest

SETTINGS = "user = app\npassword = Hunter2\nport = 5432"


def save(desk, name, text, mode):
    file = desk.runbooks / name
    file.parent.mkdir(exist_ok=True)
    file.write_text(text)
    file.chmod(mode)
    return file


@pytest.mark.parametrize(("mode", "is_shown"), [(0o644, True), (0o640, False), (0o600, False)])
@pytest.mark.parametrize(
    ("action", "spelled"),
    [
        ('write "HERE/conf" { line "port = 6432" matching "^port" }', "+port = 6432"),
        ('write "HERE/conf" { line "pool = 5" }', "+pool = 5"),
        ('write "HERE/conf" { content "pool = 5" }', "+pool = 5"),
        ('write "HERE/conf" { content `sed s/5432/1/ HERE/conf` }', "@@"),
        ('write "HERE/new" { content from file "conf" mode "0644" }', "@@"),
        ('upload "conf" to "HERE/new" { mode "0644" }', "@@"),
    ],
)
def test_a_preview_hides_the_lines_of_a_private_file(desk, mode, is_shown, action, spelled):
    save(desk, "conf", SETTINGS, mode)
    desk.write("work", "step s { %s }" % action.replace("HERE", str(desk.runbooks)))
    said = desk.reprise("plan", "work", "--json")
    assert spelled in said
    assert ("Hunter2" in said) == is_shown


@pytest.mark.parametrize("is_new", [True, False])
@pytest.mark.parametrize("mode", [0o600, 0o640, 0o644])
def test_content_from_a_file_is_as_private_as_that_file(desk, mode, is_new):
    save(desk, "conf", SETTINGS, mode)
    copy = desk.runbooks / "copy" if is_new else save(desk, "copy", "old", 0o644)
    desk.write("work", f'step s {{ write "{copy}" {{ content from file "conf" }} }}')
    desk.run()
    assert (copy.read_text(), stat.S_IMODE(copy.stat().st_mode)) == (SETTINGS, mode)


@pytest.mark.parametrize("text", ["\ufeffHunter2\n", "Hunter2\r\n"])
def test_a_private_file_from_windows_is_as_private(desk, text):
    save(desk, "conf", text, 0o600)
    copy = desk.runbooks / "copy"
    desk.write("work", f'step s {{ write "{copy}" {{ content from file "conf" }} }}')
    assert "Hunter2" not in desk.reprise("plan", "work", "--json")
    desk.run()
    assert stat.S_IMODE(copy.stat().st_mode) == 0o600


@pytest.mark.parametrize(("umask", "mode"), [(0o077, 0o600), (0o022, 0o644), (0o002, 0o644)])
def test_a_new_file_that_code_prints_obeys_the_umask(desk, umask, mode):
    copy = desk.runbooks / "copy"
    desk.write("work", f'step s {{ write "{copy}" {{ content `echo text` }} }}')
    earlier = os.umask(umask)
    try:
        desk.run()
    finally:
        os.umask(earlier)
    assert stat.S_IMODE(copy.stat().st_mode) == mode


def test_a_private_file_is_not_copied_with_a_directory_of_code(desk):
    file = save(desk, "tools/my.cnf", SETTINGS, 0o600)
    desk.write("work", 'shell tools from directory "tools" step s { check `ls "$tools"` }')
    assert "`tools/my.cnf` is private" in desk.reprise("run", "work", status=65)
    file.chmod(0o644)
    desk.run()


def test_a_private_subdirectory_keeps_its_files_private(desk):
    (desk.runbooks / "tree").mkdir()
    (desk.runbooks / "live").mkdir()
    save(desk, "tree/keys/conf", SETTINGS, 0o644).parent.chmod(0o700)
    copy = save(desk, "live/keys/conf", "old", 0o644)
    desk.write("work", f'step s {{ upload "tree/" to "{desk.runbooks}/live/" }}')
    said = desk.reprise("plan", "work")
    assert "@@" in said and "Hunter2" not in said
    desk.run()
    assert (copy.read_text(), stat.S_IMODE(copy.stat().st_mode)) == (SETTINGS, 0o600)


@pytest.mark.parametrize(("mode", "is_shown"), [(0o644, True), (0o600, False)])
def test_an_edit_to_a_private_file_is_adopted_without_being_shown(desk, mode, is_shown):
    save(desk, "conf", SETTINGS, mode)
    copy = desk.runbooks / "copy"
    write = f'write "{copy}" {{ content from file "conf" }}'
    desk.write("work", f'step go {{ confirm "Go?" }} step s {{ {write} }}')
    desk.run(status=75)
    save(desk, "conf", SETTINGS.replace("Hunter2", "Hunter3"), mode)
    said = desk.reprise("resume", "work", status=75)
    assert "changed" in said and ("Hunter" in said) == is_shown
    desk.reprise("resume", "work", "--adopt", "--yes", status=75)
    desk.reprise("resume", "work", "--approve=go")
    assert "Hunter3" in copy.read_text()
    assert ("Hunter" in desk.reprise("history", "work", "--events", "--json")) == is_shown


PRIVATE_CODE = {
    "library": ('shell from file "lib.sh"', "lib.sh", "show() {\n  : Hunter2\n}\n", "run `show`"),
    "text": ('shell conf from file "conf"', "conf", "it's\r\nHunter2", 'run `: "$conf"`'),
    "action": ("", "act.sh", ": Hunter2\n", 'run file "act.sh"'),
    "check": ("", "act.sh", ": Hunter2\n", 'run `:` check not file "./act.sh" says "x"'),
    "output": ("", "act.sh", "echo a # Hunter2\n", 'run `:` output a from file "act.sh"'),
    "secret": (
        'secret key from command file "key.sh"',
        "key.sh",
        "echo a-long-key # Hunter2\n",
        'run `: "$key"`',
    ),
}


@pytest.mark.parametrize(
    ("kind", "mode"), [("library", 0o644), *((kind, 0o640) for kind in PRIVATE_CODE)]
)
def test_private_code_is_run_and_adopted_without_being_shown(desk, kind, mode):
    declaration, name, text, forms = PRIVATE_CODE[kind]
    is_shown = mode == 0o644
    save(desk, name, text, mode)
    step = f'step s {{ {forms} no rollback "a test" }}'
    desk.write("work", f'{declaration} step go {{ confirm "Go?" }} {step}')
    for options in (["--json", "--full"], ["--full"]):
        assert is_shown or "Hunter" not in desk.reprise("plan", "work", *options)
    desk.run(status=75)
    save(desk, name, text.replace("Hunter2", "Hunter3"), mode)
    said = desk.reprise("resume", "work", status=75)
    assert "changed" in said and ("Hunter" in said) == is_shown
    desk.reprise("resume", "work", "--adopt", "--yes", status=75)
    desk.reprise("resume", "work", "--approve=go")
    assert ("Hunter" in desk.reprise("history", "work", "--events", "--json")) == is_shown


def test_the_private_script_of_a_secret_is_on_no_command_line(desk):
    seen = desk.runbooks / "seen"
    save(desk, "key.sh", f"#!/bin/sh\ncat /proc/$$/cmdline > {seen}\necho Hunter2\n", 0o600)
    desk.write("work", 'secret key from command file "key.sh" step s { check `echo "$key" > got` }')
    desk.run()
    assert (desk.runbooks / "got").read_text() == "Hunter2\n"
    assert "/bin/sh" in seen.read_text() and "Hunter2" not in seen.read_text()


def test_a_file_that_has_become_private_hides_its_old_text_too(desk):
    save(desk, "lib.sh", "word=Hunter2\n", 0o644)
    steps = 'step go { confirm "Go?" } step s { check `open; test "$word"` }'
    desk.write("work", 'shell from file "lib.sh" shell `open() { : public; }` ' + steps)
    desk.run(status=75)
    save(desk, "lib.sh", "word=Hunter3\n", 0o600)
    said = desk.reprise("resume", "work", status=75)
    assert "changed" in said and "Hunter" not in said


def test_a_mistake_in_a_private_script_is_not_quoted(desk):
    save(desk, "act.sh", "login Hunter2 $unknown\n", 0o600)
    desk.write("work", 'step s { check file "act.sh" }')
    said = desk.reprise("check", "work", status=65)
    assert "act.sh:1" in said and "Hunter2" not in said


def test_a_file_that_is_made_from_private_code_is_as_private(desk):
    save(desk, "conf", SETTINGS, 0o600)
    save(desk, "lib.sh", "export WORD=Hunter2\nshow() {\n  echo Hunter2\n}\n", 0o640)
    save(desk, "print.sh", "echo Hunter2\n", 0o600)
    cases = [
        ('`echo "$conf"`', 0o600),
        ('`echo "$WORD"`', 0o640),
        ("`outer`", 0o640),
        ('`echo "$login"`', 0o600),
        ('file "print.sh"', 0o600),
        ("`other`", 0o644),
        ('`echo "$conf"` mode "0644"', 0o644),
    ]
    copies = [save(desk, f"copy{n}", "old", 0o644) for n in range(len(cases))]
    desk.write(
        "work",
        'shell conf from file "conf" shell from file "lib.sh"\n'
        'shell ```\nouter() { show; }\nother() { echo open; }\nlogin="app:$conf"\n```\n'
        + "\n".join(
            f'step s{n} {{ write "{copies[n]}" {{ content {code} }} }}'
            for n, (code, _) in enumerate(cases)
        ),
    )
    said = desk.reprise("plan", "work")
    assert "+***" in said and "Hunter2" not in said
    desk.run()
    assert [stat.S_IMODE(copy.stat().st_mode) for copy in copies] == [mode for _, mode in cases]


@pytest.mark.parametrize(
    "source", ["input db_passwords: list", 'step q { ask db_passwords: string "Which?" }']
)
def test_no_stored_text_is_named_like_a_credential(desk, source):
    desk.write("work", source + ' step s { check `test "$db_passwords"` }')
    assert "R506" in desk.reprise("check", "work", status=65)


def test_a_secret_stays_masked_between_quotes(desk):
    desk.environment["WORD"] = "left'si''de\"right"
    code = """#!/bin/bash -ex
sql="password '${word//\\'/\\'\\'}'"
echo "$sql" "${word//\\"/\\"\\"}"
python3 -c 'import os, shlex; print(shlex.quote(os.environ["word"]))'
dash -c 'export -p' | grep word
"""
    step = f'step s {{ run ```\n{code}```\nno rollback "only prints" }}'
    desk.write("work", f'secret word from env "WORD" {step}')
    desk.run()
    printed = "".join(desk.output().values())
    assert "password" in printed and "left" not in printed and "right" not in printed


@pytest.mark.parametrize(
    "action",
    [
        'write "HERE/out/conf" { content from file "keys/tls/conf" }',
        'write "HERE/out/conf" { content from file "link" }',
        'upload "keys/tls/conf" to "HERE/out/conf"',
        'upload "keys/tls/" to "HERE/out/"',
    ],
)
def test_a_file_in_a_private_directory_is_private(desk, action):
    (desk.runbooks / "keys").mkdir(0o700)
    (desk.runbooks / "link").symlink_to(save(desk, "keys/tls/conf", SETTINGS, 0o644))
    (desk.runbooks / "out").mkdir()
    copy = desk.runbooks / "out/conf"
    desk.write("work", "step s { %s }" % action.replace("HERE", str(desk.runbooks)))
    assert "Hunter2" not in desk.reprise("plan", "work", "--json")
    desk.run()
    assert (copy.read_text(), stat.S_IMODE(copy.stat().st_mode)) == (SETTINGS, 0o600)


@pytest.mark.parametrize("name", ["keys/conf", "keys/tls/conf"])
def test_a_preview_hides_the_lines_of_a_file_in_a_private_directory(desk, name):
    (desk.runbooks / "keys").mkdir(0o700)
    file = save(desk, name, SETTINGS, 0o644)
    desk.write("work", f'step s {{ write "{file}" {{ line "pool = 5" }} }}')
    said = desk.reprise("plan", "work", "--json")
    assert "+pool = 5" in said
    assert "Hunter2" not in said


def test_printing_the_name_of_a_private_function_closes_no_file(desk):
    save(desk, "lib.sh", "log() { echo Hunter2; }", 0o600)
    conf = save(desk, "conf", "old", 0o644)
    step = f'step s {{ write "{conf}" {{ content `echo "error_log /var/log/app;"` }} }}'
    desk.write("work", f'shell from file "lib.sh" {step}')
    desk.run()
    assert stat.S_IMODE(conf.stat().st_mode) == 0o644


def test_a_private_variable_counts_inside_a_printed_script(desk):
    save(desk, "lib.sh", "word=Hunter2", 0o600)
    code = "```\ncat <<END\necho '$word'\nEND\n```\n"
    step = f'step s {{ write "{desk.runbooks}/script" {{ content {code} }} }}'
    desk.write("work", f'shell from file "lib.sh" {step}')
    assert "Hunter2" not in desk.reprise("plan", "work", "--json")


def test_the_events_of_a_correction_hide_a_private_script(desk):
    save(desk, "check.sh", "password=Hunter2", 0o600)
    desk.write("work", 'input n = 1 step a { check file "check.sh" } step b { check `[ $n = 2 ]` }')
    desk.run(status=1)
    desk.reprise("resume", "work", "--rewind", "--input=n=2", "--yes")
    events = desk.reprise("history", "work", "--events")
    assert "check.sh" in events
    assert "Hunter2" not in events


@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("PGPASSWORD=Hunter2 true", 64),
        ("true --password='Hunter2'", 64),
        ("true postgres://app:Hunter2@db/app", 64),
        ('true -e "PGPASSWORD=!Hunter2" | grep x', 64),
        ("true || mysql -uroot -pHunter2", 64),
        ("true || curl -su ada -u ada:Hunter2", 64),
        ("true docker://nginx:1@sha256:0 ALLOW_EMPTY_PASSWORD=yes --secret=tls", 0),
        ('true || mysql -p"$HOME" -p shop -e x', 0),
        ("true || sudo find /var/lib/mysql -perm 600 || journalctl -u mariadb -perr", 0),
        ("PGPASSWORD=$HOME PGUSER=app true", 0),
        ("echo x | sed 's/ DB_PASSWORD=old//'", 0),
    ],
)
def test_exec_stores_no_password(desk, command, status):
    desk.add_hosts("db")
    desk.reprise(
        "exec", "--inventory=runbooks/hosts.txt", *desk.login, "db", "--", command, status=status
    )
    assert "Hunter2" not in desk.reprise("runs", "--json")
