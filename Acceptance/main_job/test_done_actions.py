"""Only success counts as done, and nothing is repeated or undone by surprise."""

import re
import shlex

import pytest


def first_printed_command(text):
    return shlex.split(re.search(r"Decide +reprise (.+?)(  |$)", text, re.MULTILINE)[1])


def test_half_a_dump_does_not_pass_for_a_backup(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps("""
      step dump on db {
        run `echo first > ~/backup; note begun; gate dump; echo last >> ~/backup`
        check `test -s ~/backup`
        no rollback "a backup"
      }
      step drop on db { run `note dropped` no rollback "there is a backup" }
    """)
    desk.kill_when(host.notes, "run", "work", *desk.login)
    host.crash()
    host.open("dump")
    screen = desk.reprise("resume", status=75)
    assert "test -s ~/backup (passes" in screen
    assert host.notes() == ["begun"]
    desk.reprise(*first_printed_command(screen))
    assert (host.home / "backup").read_text() == "first\nlast\n"


@pytest.mark.parametrize("retry", ["", "retry 2"])
def test_a_failed_check_does_not_repeat_its_action(desk, retry):
    (host,) = desk.add_hosts("a")
    desk.write_steps(f"""
      step cents on db {{ run `note converted` check `test -e ~/healthy` rollback `true` {retry} }}
    """)
    desk.run(status=1)
    (host.home / "healthy").touch()
    desk.reprise("resume")
    assert host.notes() == ["converted"]


def test_an_empty_release_does_not_go_live(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps("""
      step unpack on db { unless `test -d v2` run `mkdir v2; tar -xf v2.tar` rollback `rm -r v2` }
      step switch on db { run `note live` rollback `true` }
    """)
    desk.run(status=1)
    desk.reprise("resume", status=1)
    assert host.notes() == []


def test_a_rollback_leaves_what_was_in_the_way_of_its_action(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps("""
      on failure rollback
      for name in ["app", "audit"] {
        step create on db { run `mkdir ~/"$name"` rollback `rm -r ~/"$name"` }
      }
    """)
    (host.home / "audit").mkdir()
    screen = desk.reprise("run", "work", *desk.login, status=75)
    assert 'rm -r ~/"$name"' in screen
    desk.reprise(*first_printed_command(screen), status=1)
    assert (host.home / "audit").exists()
