"""A change with `rollback at end or failure` does not outlast a run that goes wrong."""

import re

from served import eventually

GRANT = """
step allow on db {
  run `note grant`
  rollback at end or failure `test ! -e ~/stuck && note revoke`
}
"""
MIGRATION = GRANT + "step migrate on db { run `test -e ~/fixed` rollback anytime `note back` }"


def closing(text):
    return text[re.search(r"(?m)^✗", text).start() :]


def test_a_failure_undoes_it_and_a_resume_makes_it_again(desk):
    (host,) = desk.add_hosts("db-1")
    desk.write_steps(MIGRATION)
    text = desk.reprise("run", "work", *desk.login, status=1)
    assert host.notes() == ["grant", "revoke"]
    assert "Undone for now; a resume makes it again:\n    db-1: allow" in text
    (host.home / "fixed").touch()
    desk.reprise("resume", "work")
    assert host.notes() == ["grant", "revoke"] * 2


def test_a_failed_undo_comes_first_with_a_command_that_undoes_it(desk):
    (host,) = desk.add_hosts("db-1")
    desk.write_steps(MIGRATION)
    (host.home / "stuck").touch()
    text = closing(desk.reprise("run", "work", *desk.login, status=1))
    assert text.startswith("✗ allow on db-1 is still in effect: undoing it failed\n")
    (host.home / "stuck").unlink()
    desk.reprise("close", re.search(r"reprise close (\w+)", text)[1], "--yes")
    assert host.notes() == ["grant", "revoke"]


def test_a_cancel_ends_the_action_first(desk):
    (host,) = desk.add_hosts("db-1")
    desk.write_steps(
        GRANT
        + "step migrate on db { run `trap 'note ended; exit 1' TERM; note begun; gate never` "
        + "rollback anytime `true` }"
    )
    engine = desk.start()
    eventually(lambda: "begun" in host.notes())
    desk.reprise("cancel", "work")
    engine.wait()
    assert host.notes() == ["grant", "begun", "ended", "revoke"]


def test_it_stays_for_an_approver_and_goes_with_a_denial(desk):
    (host,) = desk.add_hosts("db-1")
    desk.environment["TOKEN"] = "a long token"
    steps = GRANT.replace("test ! -e ~/stuck", 'test -n "$token"')
    desk.write_steps(f'secret token from env "TOKEN" {steps} step ask {{ confirm "Go on?" }}')
    desk.run(status=75)
    assert host.notes() == ["grant"]
    desk.reprise("approve", "work", "ask", "--deny")
    assert host.notes() == ["grant", "revoke"]
