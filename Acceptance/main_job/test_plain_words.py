"""Screens that a newcomer could not follow."""

import re

import pytest

REFUSED = 'write "~/conf" { content "a" validate `test ! -s "$1"` }'


def screen(desk, steps, *words, status):
    desk.write("work", steps)
    return desk.reprise(*words or ("run", "work"), status=status)


def test_a_failed_check_has_the_labels_of_the_page_and_fits_the_screen(desk):
    text = screen(
        desk, 'step disk { check `echo ext4` says "xfs" else "mount the volume" }', status=1
    )
    details = re.findall(r"(?m)^    (\w+(?: do)?) {2,}(.+?)(?:   |$)", text)
    assert details == [
        ("Check", 'echo ext4 says "xfs"'),
        ("Found", "ext4"),
        ("To do", "mount the volume"),
    ]
    assert max(len(line) for line in text.splitlines() if line.startswith("    ")) < 80


def test_a_file_action_does_not_show_its_own_exit_status(desk):
    text = screen(desk, 'step s { write "~/a/b" { content "a" } }', status=1)
    assert "✗ s: the action failed\n" in text and "/a does not exist" in text
    assert "exit status" not in text and desk.history("attempt", "exitStatus") == [(66,)]


def test_a_file_action_shows_the_exit_status_of_the_runbooks_code(desk):
    steps = 'step s { write "~/a" { content `echo working >&2; exit 7` } }'
    assert "✗ s: the action failed with exit status 7" in screen(desk, steps, status=1)


def test_a_file_that_an_earlier_attempt_wrote_is_still_called_changed(desk):
    source = desk.runbooks / "source"
    source.write_text("good")
    write = 'write "~/conf" { content `cat source` validate `grep -q good "$1"` }'
    screen(desk, f"phase p {{ step s {{ {write} check `false` }} apply `true` }}", status=1)
    source.write_text("bad")
    assert "Files changed" in desk.reprise("resume", status=1)


@pytest.mark.parametrize(
    ("steps", "is_changed"),
    [
        (f"step s {{ {REFUSED} apply `true` }}", False),
        (f"phase p {{ step s {{ {REFUSED} }} apply `true` }}", False),
        (
            'step s { write "~/a/b" { content "a" parents validate `false "$1"` } apply `true` }',
            False,
        ),
        (
            f'phase p {{ step r {{ write "~/r" {{ content "a" }} }} step s {{ {REFUSED} }} '
            "apply `true` }",
            True,
        ),
    ],
)
def test_a_refused_file_is_not_called_changed(desk, steps, is_changed):
    assert ("Files changed" in screen(desk, steps, status=1)) == is_changed
    assert ("Files changed" in desk.reprise("show", status=None)) == is_changed


def test_a_rollback_that_undoes_nothing_says_so(desk):
    screen(desk, 'step drop { run `true` no rollback "the table is gone" }', status=0)
    assert "has undone nothing" in desk.reprise("rollback", "work")
    assert "To undo it" not in desk.reprise("rollback", status=64)


def test_plan_quotes_names(desk):
    steps = """
      step before { run `echo 1` output previous no rollback "harmless" }
      step s { unless `test "$previous" = 2` run `true` rollback `true` }
    """
    assert "before `before` has set `previous`" in screen(desk, steps, "plan", "work", status=0)


def test_from_suggests_start_at(desk):
    text = screen(desk, "step s { check `true` }", "run", "work", "--from", "s", status=64)
    assert "`reprise run work --start-at s`" in text


def test_a_refused_connection_is_named_without_the_shell(desk):
    text = screen(desk, 'step s { check tcp "127.0.0.1:1" }', status=1)
    assert re.search(r"Found +127.0.0.1:1: Connection refused", text), text


@pytest.mark.parametrize(("command", "first"), [("run", "--input"), ("resume", "--rerun")])
def test_help_begins_with_the_common_options(desk, command, first):
    text = desk.reprise(command, "--help").partition("ARGUMENTS:")[2]
    assert re.findall(r"(?m)^([A-Z ]+):\n +(\S+)", text)[0] == ("COMMON OPTIONS", first)


def test_a_resume_that_fails_with_the_old_code_ends_with_the_edit(desk):
    step = "step s { run `%s` rollback `true` }"
    screen(desk, step % "false", status=1)
    assert screen(desk, step % "true", "resume", "--original", status=1).count(" --adopt") == 1
    text = desk.reprise("resume", "--adopt", "--yes")
    assert "Ran again after the correction" in text and "From before" not in text


def test_a_cancelled_run_offers_its_rollback(desk):
    screen(desk, 'step a { run `true` rollback `true` } step b { confirm "Go?" }', status=75)
    assert "To roll back:" in desk.reprise("cancel", "work", status=None)


def test_check_warns_once_about_an_inventory_that_runbooks_share(desk):
    (desk.runbooks / "hosts.ini").write_text("[db]\ndb-1 ansible_connection=local\n")
    for name in ("one", "two"):
        desk.write(name, 'inventory "hosts.ini"\nhosts db is "db-1"\nstep s on db { check `true` }')
    text = desk.reprise("check")
    assert text.count("warning[") == 1 and "two.runbook: no errors" in text


def test_a_resume_that_has_rolled_back_offers_no_edit_at_its_end(desk):
    steps = (
        'on failure rollback step a { confirm "Go?" } step s { run `%s` rollback anytime `true` }'
    )
    screen(desk, steps % "false", status=75)
    assert (
        screen(desk, steps % "true", "resume", "--original", "--yes", status=1).count(" --adopt")
        == 0
    )
