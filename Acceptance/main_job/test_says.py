"""`says` reads standard output, and never passes over its text on standard error in silence."""

import sys

import pytest
from peers import reserved_port
from served import eventually, is_listening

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


GUARDED = 'step s { %s not %s says "%s" run `touch ran` rollback `true` }'
NO_DAEMON = "`(echo cannot connect to the daemon >&2; exit 1) %s`"


@pytest.mark.parametrize("form", ["require", "unless"])
@pytest.mark.parametrize("redirection", ["", "2>&1"])
@pytest.mark.parametrize("text", ["postgres", "daemon"])
def test_not_takes_no_complaint_for_an_answer(desk, form, redirection, text):
    desk.write("work", GUARDED % (form, NO_DAEMON % redirection, text))
    said = desk.reprise("run", "work", status=1)
    assert "cannot connect to the daemon" in said and "`says` needs 0" in said
    assert not (desk.runbooks / "ran").exists()
    (row,) = desk.json("plan", "work", status=1)
    assert row["answer"] == "cannotTell"


def test_nor_does_the_check_of_a_rollback(desk):
    undo = f'rollback {{ run `true` check not {NO_DAEMON % ""} says "postgres" }}'
    desk.write("work", f"step s {{ run `true` {undo} }}")
    desk.run()
    desk.reprise("rollback", "work", "--yes", status=1)
    assert desk.state() == "rollbackFailed"


@pytest.mark.parametrize(
    ("form", "acts"), [("require not", True), ("unless not", False), ("unless", True)]
)
def test_only_status_0_is_an_answer_and_the_advice_gives_one(desk, form, acts):
    step = 'step s { %s `grep postgres /dev/null%s` says "postgres" run `touch ran` rollback `:` }'
    desk.write("work", step % (form, ""))
    assert "|| test $? = 1" in desk.reprise("run", "work", status=1)
    assert not (desk.runbooks / "ran").exists()
    desk.write("work", step % (form, " || test $? = 1"))
    desk.run()
    assert (desk.runbooks / "ran").exists() == acts


def test_a_failure_that_the_author_expects_is_searched(desk):
    expected = NO_DAEMON % "2>&1 || test $? = 1"
    desk.write("work", GUARDED % ("require", expected, "postgres"))
    desk.run()
    assert (desk.runbooks / "ran").exists()


@pytest.mark.parametrize(
    ("path", "text", "status"), [("a", "down", 1), ("a", "up", 0), ("typo", "up", 1)]
)
def test_not_http_needs_a_good_answer_without_the_text(desk, path, text, status):
    (desk.directory / "a").write_text("down")
    port = reserved_port(desk.test)
    desk.spawn(sys.executable, "-m", "http.server", "-b", "127.0.0.1", str(port))
    eventually(lambda: is_listening(port))
    desk.write("work", GUARDED % ("require", f'http "http://127.0.0.1:{port}/{path}"', text))
    desk.reprise("run", "work", status=status)
    assert (desk.runbooks / "ran").exists() == (status == 0)


def test_a_failing_command_says_nothing_whatever_it_prints(desk):
    probe = '`echo "id: app: no such user" >&2; exit 1` says "app"'
    desk.write("work", f"step s {{ check {probe} }}")
    text = desk.reprise("run", "work", status=1)
    assert "on standard error: id: app" in text and "`says` needs 0" in text


@pytest.mark.parametrize(("said", "status"), [("healthy", 0), ("unhealthy", 1)])
def test_a_longer_word_is_another_answer(desk, said, status):
    desk.write("work", f'step s {{ check `echo {said}` says "healthy" }}')
    desk.run(status=status)
