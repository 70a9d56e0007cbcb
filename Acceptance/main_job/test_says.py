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


GUARDED = 'step s { require not %s says "%s" run `touch ran` rollback `true` }'
FAILS = "`{ echo test failed >&2; exit 1; } %s`"
SEARCH = "2>&1 || test $? = 1"


def test_not_fails_if_a_failing_command_prints_the_text(desk):
    desk.write("work", GUARDED % (FAILS % "2>&1", "failed"))
    assert "searched all the same" in desk.reprise("run", "work", status=1)
    assert not (desk.runbooks / "ran").exists()


@pytest.mark.parametrize(
    ("redirection", "text", "warns"),
    [("", "failed", True), ("2>/dev/null", "failed", False), ("", "other", False)],
)
def test_the_complaint_of_a_failing_command_stops_nothing(desk, redirection, text, warns):
    desk.write("work", GUARDED % (FAILS % redirection, text))
    assert desk.json("plan", "work")[0].get("mayOverlookText", False) == warns
    assert (SEARCH in desk.reprise("plan", "work")) == warns
    assert (SEARCH in desk.reprise("run", "work")) == warns
    assert (SEARCH in desk.reprise("show", "work")) == warns


@pytest.mark.parametrize("step", ["check not %s", "unless not %s run `true` rollback `true`"])
def test_plan_warns_about_a_step_that_would_not_act(desk, step):
    desk.write("work", "step s { %s }" % (step % f'{FAILS % ""} says "failed"'))
    assert SEARCH in desk.reprise("plan", "work")


def test_plan_warns_about_a_check_that_reads_an_output(desk):
    check = 'check not `echo "$v failed" >&2; exit 1` says "failed"'
    desk.write("work", "step s { output v from `echo 1` %s }" % check)
    assert SEARCH in desk.reprise("plan", "work")


def test_the_warning_comes_before_a_person_decides(desk):
    desk.write("work", GUARDED % (FAILS % "", "failed") + ' step go { confirm "Reload?" }')
    assert SEARCH in desk.reprise("run", "work", status=75)


def test_the_warning_covers_a_complaint_that_is_too_long_to_keep(desk):
    desk.write("work", GUARDED % ("`{ seq 3000; echo failed; exit 1; } >&2`", "failed"))
    assert SEARCH in desk.reprise("run", "work")


def test_the_warning_covers_the_check_of_a_rollback(desk):
    undo = f'rollback {{ run `true` check not {FAILS % ""} says "failed" }}'
    desk.write("work", f"step s {{ run `true` {undo} }}")
    assert SEARCH not in desk.reprise("run", "work")
    assert SEARCH in desk.reprise("rollback", "work", "--yes")


@pytest.mark.parametrize(("ending", "acts"), [("", False), (SEARCH, True)])
def test_unless_not_skips_after_a_failing_command_until_told_to_search(desk, ending, acts):
    probe = f'`(echo package telnet is not installed; exit 1) {ending}` says "telnet"'
    desk.write("work", f"step s {{ unless not {probe} run `touch ran` rollback `true` }}")
    assert (SEARCH in desk.reprise("run", "work")) != acts
    assert (desk.runbooks / "ran").exists() == acts


@pytest.mark.parametrize(("path", "text", "status"), [("a", "down", 1), ("typo", "status", 0)])
def test_not_http_searches_only_the_body_of_a_good_answer(desk, path, text, status):
    (desk.directory / "a").write_text("down")
    port = reserved_port(desk.test)
    desk.spawn(sys.executable, "-m", "http.server", "-b", "127.0.0.1", str(port))
    eventually(lambda: is_listening(port))
    desk.write("work", GUARDED % (f'http "http://127.0.0.1:{port}/{path}"', text))
    desk.reprise("run", "work", status=status)


def test_a_failing_command_says_nothing_whatever_it_prints(desk):
    probe = '`echo "id: app: no such user" >&2; exit 1` says "app"'
    desk.write("work", f"step s {{ unless {probe} run `touch ran` rollback `true` check {probe} }}")
    text = desk.reprise("run", "work", status=1)
    assert (desk.runbooks / "ran").exists()
    assert "on standard error: id: app" in text and "`says` needs 0" in text
