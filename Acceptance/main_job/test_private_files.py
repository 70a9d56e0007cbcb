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
