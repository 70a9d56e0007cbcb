"""The rollback of a line edit takes back its own lines, also where others edit the same file."""

import os
import subprocess

import pytest
from host_scripts import AWK_SHELLS, SHELLS, HostScripts, edit

SET, UNDO, COMPARE = "reprise_set_line", "reprise_undo_write", "reprise_recheck_write"


@pytest.fixture(params=AWK_SHELLS)
def scripts(request, tmp_path):
    return HostScripts(tmp_path, request.param)


def prepare(directory, text):
    file = directory / "shared/file"
    file.parent.mkdir()
    if text is not None:
        file.write_bytes(text.encode())
    return file


def contents(file):
    return {entry.name: entry.read_bytes().decode() for entry in file.parent.iterdir()}


@pytest.mark.parametrize(
    ("old", "edits", "after_first"),
    [
        ("x\n", lambda host: [edit(host)], "x\nb\n"),
        (None, lambda host: [edit(host)], "b\n"),
        ("", lambda host: [edit(host)], "b\n"),
        ("\ufeffx\r\ny\r\n", lambda host: [edit(host, verb="set .")], "\ufeffb\r\nx\r\ny\r\n"),
        ("a=0\nb=0\n", lambda host: [edit(f"{host}=1", f"^{host}=")], "a=0\nb=1\n"),
        ("a\nx\nb\n", lambda host: [edit(host, verb="remove")], "a\nx\n"),
        (
            "old\nx\n",
            lambda host: [edit("# all"), edit(host), edit("old", verb="remove")],
            "old\nx\nb\n",
        ),
        (
            "[a]\nk=0\n[b]\nk=0\n",
            lambda host: [edit("k=1", section=host)],
            "[a]\nk=0\n[b]\nk=1\n",
        ),
    ],
)
def test_each_host_takes_back_its_own_lines(scripts, old, edits, after_first):
    file = prepare(scripts.directory, old)
    before = contents(file)
    for host in "ab":
        scripts.call(SET, host, path=file, edits=edits(host), creates="yes")
    scripts.call(f"{COMPARE}; {UNDO}", "a", path=file, edits=edits("a"))
    assert contents(file)["file"] == after_first
    scripts.call(f"{COMPARE}; {UNDO}", "b", path=file, edits=edits("b"))
    assert contents(file) == before


def test_a_section_stays_only_for_the_lines_of_others(scripts):
    file = prepare(scripts.directory, "[main]\nk=0\n")
    for host in "ab":
        scripts.call(SET, host, path=file, edits=[edit(f"{host}=1", section="members")])
    scripts.call(f"{COMPARE}; {UNDO}", "a", path=file)
    assert file.read_text() == "[main]\nk=0\n\n[members]\nb=1\n"
    scripts.call(f"{COMPARE}; {UNDO}", "b", path=file)
    assert contents(file) == {"file": "[main]\nk=0\n"}


@pytest.mark.parametrize("old", [None, "x\n", "x\nMatch User ada\n"])
def test_a_match_block_goes_with_its_last_line_if_it_is_new(scripts, old):
    file = prepare(scripts.directory, old)
    before = contents(file)
    for host in "ab":
        edits = [edit("Match User ada"), edit(f"  AcceptEnv {host}")]
        scripts.call(SET, host, path=file, edits=edits, creates="yes")
    for host in "ab":
        scripts.call(f"{COMPARE}; {UNDO}", host, path=file)
    assert contents(file) == before


def test_a_replaced_line_comes_back_in_its_place(scripts):
    file = prepare(scripts.directory, "first=0\n#\nk=0\n")
    scripts.call(SET, path=file, edits=[edit("first=0", verb="remove")])
    scripts.call(SET, "b", path=file, edits=[edit("top", verb="set ="), edit("k=1", "^k=")])
    for host in "ab":
        scripts.call(f"{COMPARE}; {UNDO}", host, path=file)
    assert file.read_text() == "first=0\n#\nk=0\n"


@pytest.mark.parametrize("scripts", SHELLS, indirect=True)
def test_a_temporary_line_leaves_later_steps_and_other_hosts_their_lines(scripts):
    file = prepare(scripts.directory, "k=0\n")
    scripts.call(SET, path=file, edits=[edit("k=1", "^k="), edit("brief")])
    scripts.call(SET, "b", path=file, edits=[edit("b")])
    scripts.call(SET, step="t2", path=file, edits=[edit("k=2", "^k=")])
    scripts.call(SET, "c", path=file, edits=[edit("c")])
    scripts.call(f"{COMPARE}; {UNDO}", path=file)
    assert file.read_text() == "k=2\nb\nc\n"
    scripts.call(f"{COMPARE}; {UNDO}", step="t2", path=file)
    assert file.read_text() == "k=0\nb\nc\n"


@pytest.mark.parametrize("changed", ["k=2\nmine\n", "mine\n"])
def test_a_change_to_the_steps_own_line_needs_a_decision(scripts, changed):
    file = prepare(scripts.directory, "k=0\n")
    scripts.call(SET, path=file, edits=[edit("k=1", "^k=")])
    file.write_text(changed)
    assert "was changed" in scripts.call(COMPARE, path=file, status=1)
    scripts.call(UNDO, path=file)
    assert sorted(file.read_text().split()) == ["k=0", "mine"]


@pytest.mark.parametrize(("old", "mode", "now"), [(0o644, "0600", 0o600), (0o600, "", 0o644)])
def test_no_line_becomes_more_readable_without_a_decision(scripts, old, mode, now):
    file = prepare(scripts.directory, "secret\n")
    file.chmod(old)
    scripts.call(SET, path=file, mode=mode, edits=[edit("secret", verb="remove")])
    file.write_text("another secret\n")
    file.chmod(now)
    assert "was changed" in scripts.call(COMPARE, path=file, status=1)


@pytest.mark.parametrize("scripts", SHELLS, indirect=True)
def test_an_edit_waits_for_the_lock_of_another_machine(scripts):
    file = prepare(scripts.directory, "x\n")
    lock = file.with_name(".reprise-lock.file")
    lock.symlink_to("an action elsewhere")
    other = f"sleep() {{ echo b >> {file}; rm {lock}; }}"
    scripts.call(f"{other}; {SET}", path=file, edits=[edit("a")])
    assert contents(file) == {"file": "x\nb\na\n"}


@pytest.mark.parametrize("scripts", SHELLS, indirect=True)
def test_an_edit_that_ends_just_before_the_lock_is_made_keeps_its_line_and_mode(scripts):
    file = prepare(scripts.directory, "x\n")
    other = f"(umask 077; echo b > {file}.new); mv {file}.new {file}"
    scripts.call(f'ln() {{ {other}; command ln "$@"; }}; {SET}', path=file, edits=[edit("a")])
    assert (file.read_text(), file.stat().st_mode & 0o777) == ("b\na\n", 0o600)
    scripts.call(f"{COMPARE}; {UNDO}", path=file)
    assert (file.read_text(), file.stat().st_mode & 0o777) == ("b\n", 0o600)
    assert not list(scripts.directory.glob("a/**/replaced"))


@pytest.mark.parametrize("scripts", SHELLS, indirect=True)
def test_edits_take_turns_on_a_filesystem_without_links(scripts):
    file = prepare(scripts.directory, "x\n")
    share = 'ln() { echo "ln: Operation not supported" >&2; false; }; sleep() { [ "$1" = 1 ]; }'
    other = f"host=b HOME={scripts.directory}/b reprise_mark=other"
    held = "reprise_lock_store make; reprise_target; reprise_in_turn meanwhile"
    meanwhile = f"meanwhile() {{ {other}; {SET}; }}"
    said = scripts.call(f"{share}; {meanwhile}; {held}", path=file, edits=[edit("b")], status=1)
    assert "has been locked for a minute by t1@a" in said
    scripts.call(f"{share}; reprise_end_turn() {{ :; }}; {SET}", path=file, edits=[edit("a")])
    scripts.call(f"{share}; {SET}", "b", path=file, edits=[edit("b")])
    assert contents(file) == {"file": "x\na\nb\n"}


def test_a_lock_that_is_never_released_fails_the_edit(tmp_path):
    file = prepare(tmp_path, "x\n")
    file.with_name(".reprise-lock.file").symlink_to("an action elsewhere")
    without_waiting = f'sleep() {{ [ "$1" = 1 ]; }}; {SET}'
    said = HostScripts(tmp_path, "dash").call(
        without_waiting, path=file, edits=[edit("a")], status=1
    )
    assert "by an action elsewhere" in said
    assert file.read_text() == "x\n"


@pytest.mark.parametrize("scripts", SHELLS, indirect=True)
def test_the_lock_of_a_killed_action_is_taken_over(scripts):
    file = prepare(scripts.directory, "x\n")
    scripts.call(f"reprise_end_turn() {{ :; }}; {SET}", path=file, edits=[edit("a")])
    assert os.path.islink(file.with_name(".reprise-lock.file"))
    scripts.call(SET, step="t2", path=file, edits=[edit("b")])
    assert contents(file) == {"file": "x\na\nb\n"}


def test_machines_lose_no_line_and_roll_back_without_a_decision(desk):
    desk.add_hosts("a", "b", "c", "d")
    file = prepare(desk.directory, "x\n")
    desk.write_steps(f'step join on db {{ write "{file}" {{ line "$host" }} }}')
    desk.run()
    assert sorted(file.read_text().split()) == ["a", "b", "c", "d", "x"]
    desk.reprise("rollback", "work", "--yes")
    assert contents(file) == {"file": "x\n"}


def test_machines_that_replace_each_others_line_restore_the_original(desk):
    desk.add_hosts("a", "b", "c")
    file = prepare(desk.directory, "leader=none\n")
    edits = 'line "leader=$host" matching "^leader=" line "$host"'
    desk.write_steps(f'step join on db {{ write "{file}" {{ {edits} }} }}')
    desk.run()
    desk.reprise("rollback", "work", "--yes", status=75)
    # The last host is asked about too, if another has been undone before it.
    for _ in range(2):
        if desk.state() != "rolledBack":
            desk.reprise("resume", "work", "--rerun", "join", status=None)
    assert desk.state() == "rolledBack"
    assert contents(file) == {"file": "leader=none\n"}


RUN_IS_AT_WORK = "3600000:0"


def test_a_later_line_that_matches_the_pattern_stays(scripts):
    file = prepare(scripts.directory, "server old\nx\n")
    scripts.call(SET, path=file, edits=[edit("server new", "^server")])
    file.write_text("server new\nx\nserver two\n")
    scripts.call(f"{COMPARE}; {UNDO}", path=file)
    assert file.read_text() == "server old\nx\nserver two\n"


def test_the_edits_of_a_later_step_are_not_repeated_on_the_lines_of_others(scripts):
    file = prepare(scripts.directory, "server old\nx\n")
    scripts.call(SET, path=file, edits=[edit("brief")])
    scripts.call(SET, step="t2", path=file, edits=[edit("server new", "^server")])
    file.write_text(file.read_text() + "server two\n")
    scripts.call(f"{COMPARE}; {UNDO}", path=file)
    assert file.read_text() == "server new\nx\nserver two\n"


@pytest.mark.parametrize("done", ["yes", ""])
def test_a_line_that_the_run_has_rewritten_goes_with_the_whole_file(scripts, done):
    file = prepare(scripts.directory, "port 1\n")
    scripts.call(SET, path=file, edits=[edit("limit 1k")])
    file.write_text("port 1\nlimit 1024\n")
    scripts.call(f"{COMPARE}; {UNDO}", path=file, idle=RUN_IS_AT_WORK, done=done)
    assert file.read_text() == "port 1\n"


@pytest.mark.parametrize(
    ("old", "changed", "decided"),
    [
        ("x\nno 1\n", "x\nno 2\n", "x\nno 1\nno 2\n"),
        ("no 1\nx\n", "x\nno 1\ny\n", "x\nno 1\ny\n"),
        ("x\nMatch User a\n no\n y\n", "x\n", "x\nMatch User a\n no\n"),
        ("[a]\nno\ny\n[b]\ny\n", "[b]\ny\n", "[b]\ny\n[a]\nno\n"),
        ("x\n[no]\nno\n", "x\ny\n", "x\ny\n[no]\nno\n"),
        ("top\nno\nend\n", "top\ntheirs\nend\n", "top\nno\ntheirs\nend\n"),
    ],
)
def test_a_removed_line_whose_place_is_in_doubt_needs_a_decision(scripts, old, changed, decided):
    file = prepare(scripts.directory, old)
    scripts.call(SET, path=file, edits=[edit("", "^[ []?no", verb="remove")])
    file.write_text(changed)
    assert "was changed" in scripts.call(COMPARE, path=file, status=1)
    scripts.call(UNDO, path=file)
    assert file.read_text() == decided


@pytest.mark.parametrize(
    ("old", "removing", "undoing"),
    [
        ("top\nrule a\nrule b\nend\n", "ba", "ba"),
        ("top\nrule a\nrule b\nend\n", "ab", "ab"),
        ("rule a\r\nrule b\r\nrule c\r\n", "bac", "bca"),
        ("1 b\n2 a\n3 b\n4 c\n5 a\nend\n", "acb", "acb"),
    ],
)
def test_hosts_put_back_their_neighbouring_lines_in_order(scripts, old, removing, undoing):
    file = prepare(scripts.directory, old)
    for host in removing:
        scripts.call(SET, host, path=file, edits=[edit("", f" {host}", verb="remove")])
    for host in undoing:
        scripts.call(f"{COMPARE}; {UNDO}", host, path=file)
    assert contents(file) == {"file": old}


def test_the_note_about_the_order_is_as_private_as_the_file(scripts):
    file = prepare(scripts.directory, "first\nsecond\n")
    file.chmod(0o600)
    for host, line in [("a", "first"), ("b", "second")]:
        scripts.call(SET, host, path=file, edits=[edit(line, verb="remove")])
    scripts.call(f"{COMPARE}; {UNDO}", "a", path=file)
    assert [entry.stat().st_mode & 0o777 for entry in file.parent.iterdir()] == [0o600, 0o600]
    scripts.call(f"{COMPARE}; {UNDO}", "b", path=file)
    assert contents(file) == {"file": "first\nsecond\n"}


def test_a_new_line_in_the_place_of_a_hosts_own_needs_a_decision(scripts):
    file = prepare(scripts.directory, "top\nallow a\nend\n")
    scripts.call(SET, path=file, edits=[edit("allow a", verb="remove")])
    file.write_text("top\nreject all\nend\n")
    assert "was changed" in scripts.call(COMPARE, path=file, status=1)


def test_the_same_line_in_another_section_is_not_the_steps(scripts):
    file = prepare(scripts.directory, "[a]\nk=0\n[b]\n")
    scripts.call(SET, path=file, edits=[edit("k=1", section="a")])
    file.write_text("[a]\nk=2\n[b]\nk=1\n")
    assert "was changed" in scripts.call(COMPARE, path=file, status=1)
    scripts.call(UNDO, path=file)
    assert file.read_text() == "[a]\nk=0\n[b]\nk=1\n"


def test_a_record_without_the_edited_version_is_taken_back(scripts):
    file = prepare(scripts.directory, "k=0\n")
    file = file.rename(file.with_name("sshd_config"))
    scripts.call(SET, path=file, edits=[edit("k=1", "^k=")])
    (edited,) = scripts.directory.glob("a/**/edited")
    assert edited.stat().st_mode & 0o077 == 0
    edited.unlink()
    file.write_text("k=1\nmine\n")
    scripts.call(f"{COMPARE}; {UNDO}", path=file)
    assert file.read_text() == "k=0\nmine\n"


@pytest.mark.parametrize("scripts", SHELLS, indirect=True)
def test_the_lock_of_another_user_is_taken_over_only_after_its_process_has_ended(scripts):
    file = prepare(scripts.directory, "x\n")
    without_waiting = f'sleep() {{ [ "$1" = 1 ]; }}; {SET}'
    other = f"host=b HOME={scripts.directory}/b reprise_mark=other"
    meanwhile = f"meanwhile() {{ {other}; {without_waiting}; }}"
    held = f"{meanwhile}; reprise_lock_store make; reprise_target; reprise_in_turn meanwhile"
    assert "has been locked" in scripts.call(held, path=file, edits=[edit("b")], status=1)
    scripts.call(f"reprise_end_turn() {{ :; }}; {SET}", path=file, edits=[edit("a")])
    scripts.call(without_waiting, "b", path=file, edits=[edit("b")])
    assert contents(file) == {"file": "x\na\nb\n"}


def test_an_append_only_directory_gets_no_lock(tmp_path):
    file = prepare(tmp_path, "x\n")
    if subprocess.run(["chattr", "+a", file.parent], capture_output=True).returncode:
        pytest.skip("this user or filesystem can't make a directory append-only")
    try:
        said = HostScripts(tmp_path, "dash").call(f"({SET}) || :", path=file, edits=[edit("a")])
    finally:
        subprocess.run(["chattr", "-a", file.parent], check=True)
    assert "append-only" in said
    assert os.listdir(file.parent) == ["file"]
