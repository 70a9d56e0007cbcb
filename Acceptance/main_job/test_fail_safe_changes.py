"""A change with `rollback at end or failure` does not outlast a run that goes wrong."""

import re
import shlex

import pytest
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


def test_a_close_that_leaves_it_in_effect_fails(desk):
    (host,) = desk.add_hosts("db-1")
    desk.write_steps(MIGRATION)
    (host.home / "stuck").touch()
    desk.run(status=1)
    assert "is still in effect" in desk.reprise("close", "work", "--yes", status=1)


def test_it_is_undone_for_a_host_that_is_left_behind_after_its_check_failed(desk):
    (desk.runbooks / "hosts.txt").write_text("name,reprise_connection\ndb-1,local\ndb-2,local\n")
    desk.write_steps(
        """step allow for db {
          run `touch "$host.granted"`
          check `test "$host" = db-1`
          rollback at end or failure anytime `test -e mended && rm -f "$host.granted"`
        }
        step migrate on db { check `true` }"""
    )
    desk.run(status=1)
    (desk.runbooks / "mended").touch()
    desk.reprise("resume", "work", "--without=db-2", "--yes")
    assert not list(desk.runbooks.glob("*.granted"))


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


@pytest.mark.parametrize("kind", ["at end or failure", "at end"])
@pytest.mark.parametrize("options", [[], ["--accept", "allow"]])
def test_a_correction_that_removes_its_step_undoes_it_first(desk, kind, options):
    (host,) = desk.add_hosts("db-1")
    ready = "step ready on db { check `test -e ~/fixed` }"
    desk.write_steps(GRANT.replace("at end or failure", kind) + ready)
    (host.home / "stuck").touch()
    desk.run(status=1)
    (host.home / "stuck").rename(host.home / "fixed")
    desk.write_steps(ready)
    text = desk.reprise("resume", "work", "--adopt", "--yes", *options, status=None)
    assert "the temporary change of allow is in effect" in " ".join(text.split())
    desk.reprise(*shlex.split(re.search(r"reprise (resume .*)", text)[1]))
    assert host.notes() == ["grant", "revoke"]
