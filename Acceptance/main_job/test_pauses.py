"""`--pause` shows each change, and starts it only after a yes."""

from test_edits import answer, with_local_hosts

STEPS = """input version = "2.4"
step look on db { check `true` }
step first on db { run `note "first $version"` rollback `note undone` }
step second { run `note second` rollback `true` }
step third { run `note third` rollback `true` }"""


def notes(desk):
    file = desk.directory / "notes"
    return file.read_text().splitlines() if file.exists() else []


def reply(desk, shown, done, word):
    """Types the word once that text is on the screen, and checks what has run by then."""

    def typed():
        assert notes(desk) == done
        return word

    return shown, typed


def test_each_changing_step_waits_for_its_answer(desk):
    with_local_hosts(desk, "db-1", "db-2")
    desk.write_steps(STEPS)
    both = ["first 2.4"] * 2
    first = reply(desk, "with version=2.4 (on db-1)\r\nRun it?", [], "y")
    second = reply(desk, "note second\r\nRun it?", both, "n")
    assert answer(desk, ["run", "work", "--pause"], first, second) == 75
    assert notes(desk) == both
    assert desk.history("attempt", "step").count(("second",)) == 0
    second = reply(desk, "note second\r\nRun it?", both, "a")
    assert answer(desk, ["resume", "work", "--pause"], second) == 0
    assert notes(desk) == [*both, "second", "third"]


def test_a_rollback_does_not_wait(desk):
    with_local_hosts(desk, "db-1")
    steps = "step a on db { run `note done` rollback `note undone` } step b { check `false` }"
    desk.write_steps(f"on failure rollback {steps}")
    assert answer(desk, ["run", "work", "--pause"], reply(desk, "Run it?", [], "y")) == 1
    assert notes(desk) == ["done", "undone"]


def test_without_a_terminal_nothing_starts(desk):
    with_local_hosts(desk, "db-1")
    desk.write_steps(STEPS)
    assert "needs a terminal" in desk.reprise("run", "work", "--pause", "--yes", status=64)
    assert notes(desk) == []
