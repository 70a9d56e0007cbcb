"""`says` reads standard output, and never passes over its text on standard error in silence."""

import pytest

TOOL = "echo other; echo version 1.22 >&2"


def run(desk, form, redirection, status):
    step = f'{form} `{{ {TOOL}; }} {redirection}` says "1.22" run `touch ran` rollback `true`'
    desk.write("work", f"step s {{ {step} }}")
    return desk.reprise("run", "work", status=status)


@pytest.mark.parametrize(
    ("form", "answer"),
    [
        ("require", "doesNotHold"),
        ("require not", "cannotTell"),
        ("unless", "cannotTell"),
        ("unless not", "cannotTell"),
    ],
)
def test_a_guard_with_its_text_on_standard_error_lets_nothing_run(desk, form, answer):
    assert "the text is on standard error: add 2>&1" in run(desk, form, "", status=1)
    assert not (desk.runbooks / "ran").exists()
    (row,) = desk.json("plan", "work", status=1)
    assert row["answer"] == answer and "standard error" in row["found"]


@pytest.mark.parametrize("form", ["check", "check not"])
def test_a_check_names_the_stream(desk, form):
    assert "standard error" in run(desk, form, "", status=1)


@pytest.mark.parametrize(("form", "redirection"), [("check", "2>&1"), ("check not", "2>/dev/null")])
def test_the_advice_works(desk, form, redirection):
    run(desk, form, redirection, status=0)


def test_other_text_on_standard_error_changes_nothing(desk):
    desk.write("work", f'step s {{ check not `{TOOL}` says "1.24" check `{TOOL}` says "other" }}')
    desk.run()


@pytest.mark.parametrize("redirection", ["", "2>&1"])
def test_not_never_holds_while_a_failing_command_prints_the_text(desk, redirection):
    tool = f"{{ echo test failed >&2; exit 1; }} {redirection}"
    step = 'step s { require not `%s` says "%s" run `touch ran` rollback `true` }'
    desk.write("work", step % (tool, "failed"))
    desk.reprise("run", "work", status=1)
    assert not (desk.runbooks / "ran").exists()
    desk.write("work", step % (tool, "warning"))
    desk.run()


def test_a_failing_command_says_nothing_whatever_it_prints(desk):
    probe = '`echo "id: app: no such user" >&2; exit 1` says "app"'
    desk.write("work", f"step s {{ unless {probe} run `touch ran` rollback `true` check {probe} }}")
    text = desk.reprise("run", "work", status=1)
    assert (desk.runbooks / "ran").exists()
    assert "on standard error: id: app" in text and "`says` needs 0" in text
