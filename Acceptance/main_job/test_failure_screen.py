"""A failure screen has the cause, what is still changed and one command. `show` has the rest."""

import re
import subprocess

import pytest
from served import REPRISE

ROLLOUT = """
inventory "hosts.csv"
hosts web where name != ""
input version = "2.4.1"
rolling web by 1 {
  step drain "Take out of the balancer" on web { run `true` rollback at end `echo enable` }
  step healthy on web {
    check `test "$host-$version" != web-2-2.4.1 || { echo "503 from the shop's front page"; exit 1; }`
      else "read /var/log/shop/$host.log for the errors of version $version, then ask the team"
  }
}
"""


def write_rollout(desk):
    rows = "".join(f"web-{number},local\n" for number in range(1, 13))
    (desk.runbooks / "hosts.csv").write_text("name,reprise_connection\n" + rows)
    desk.write("work", ROLLOUT)


def closing(text):
    return text[re.search(r"(?m)^✗", text).start() :]


def commands(text):
    return re.findall(r"reprise (\w+)", closing(text))


def test_a_rollout_ends_with_the_cause_the_drained_host_and_one_command(desk):
    write_rollout(desk)
    text = closing(desk.reprise("run", "work", status=1))
    lines = text.splitlines()
    assert lines[0] == "✗ healthy on web-2: the check failed"
    assert 'test "web-2-2.4.1" != web-2-2.4.1' in lines[1] and "$" not in text
    assert lines[-5:-2] == [
        "· rolling web: 1 of 12 hosts done; 10 not reached: web-3, web-4 and 8 others",
        "Not undone yet:",
        "    web-2: Take out of the balancer",
    ]
    assert commands(text) == ["show", "resume"] and "reprise resume" in lines[-1]


def test_show_has_the_other_ways_and_a_shell_except_for_guests(desk):
    desk.write("work", "step a { run `exit 3` check `false` rollback `true` }")
    assert commands(desk.reprise("run", "work", status=1)) == ["show", "resume"]
    shown = desk.reprise("show")
    assert commands(shown) == ["logs", "shell", "rollback", "resume", "resume"]
    assert re.search(r"reprise shell \w+ a\b", shown) and "--accept a" in shown
    desk.environment["REPRISE_TOKEN"] = desk.reprise("invite", "ada", "--token").strip()
    assert commands(desk.reprise("show")) == ["logs", "rollback", "resume", "resume"]


def test_a_failed_rollback_begins_with_its_own_cause_and_names_what_remains(desk):
    desk.write(
        "work",
        """
        input queue = "orders"
        step pause "Pause the consumers" { run `true` rollback `true` }
        step move "Move the queue" { run `true` rollback `test "$queue" = back` }
        step note "Leave a note" { run `true` rollback `true` }
        step verify { check `false` }
        """,
    )
    desk.reprise("run", "work", status=1)
    text = closing(desk.reprise("rollback", "work", status=1))
    assert text.startswith("✗ the rollback of move: ") and 'test "orders" = back' in text
    assert "Not undone yet:\n    Pause the consumers\n    Move the queue\nOther ways on" in text
    assert commands(text) == ["show", "resume"]
    shown = desk.reprise("show")
    assert "✗ verify: the check failed" in shown and "--skip-rollback move" in shown


def test_no_command_under_a_failed_check_repeats_its_action(desk):
    desk.write("work", 'step send { run `true` check `false` no rollback "a mail" }')
    text = desk.reprise("run", "work", status=1)
    assert commands(text) == ["show", "resume"] and "does not run the code of send again" in text
    assert "--rerun send" in desk.reprise("show")


def test_no_credential_is_filled_in(desk):
    desk.environment["WORD"] = "hidden-word"
    (desk.runbooks / "hosts.csv").write_text(
        "name,reprise_connection,zone,password_old\na,local,east,hidden-a\nb,local,east,hidden-a\n"
    )
    code = 'false "$word" "$made" "$url" "$host_password_old" "$host" "$host_zone"'
    desk.write(
        "work",
        f"""
        inventory "hosts.csv"
        hosts web where name != ""
        secret word from env "WORD"
        input url = "postgres://ada:hidden-url@db/shop"
        step make {{ output made from `echo "$word" | tr w v` }}
        step use on web {{ check `{code}` }}
        """,
    )
    text = closing(desk.reprise("run", "work", status=1))
    assert code.replace("$host_zone", "east") in text and "hidden" not in text


@pytest.mark.parametrize("columns", [50, 80])
def test_a_terminal_breaks_no_word(desk, columns):
    write_rollout(desk)
    command = f"stty cols {columns} rows 40; exec '{REPRISE}' run work --color never"
    desk.environment["TERM"] = "xterm"
    terminal = desk.spawn(
        "script", "-qec", command, "/dev/null", stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    printed = terminal.stdout.read().decode()
    lines = printed[printed.index("✗ healthy on web-2") :].splitlines()
    assert terminal.wait() == 1 and any(len(line) > columns for line in lines)
    for line in lines:
        for edge in range(columns, len(line), columns):
            assert " " in line[edge - 1 : edge + 1], line


def test_a_value_that_the_shell_declaration_changes_keeps_its_name(desk):
    desk.write("work", 'input dir = "a" shell `dir=$dir/b` step s { check `test -d "$dir"` }')
    assert 'test -d "$dir"' in closing(desk.reprise("run", "work", status=1))


def test_each_host_is_listed_with_its_own_items(desk):
    (desk.runbooks / "hosts.csv").write_text("name,reprise_connection\na,local\nb,local\n")
    desk.write(
        "work",
        """inventory "hosts.csv" hosts web where name != "" input names = ["x", "y"]
        rolling web by 1 { for name in names { step make "Make" on web {
          run `test $host$name != by` rollback anytime `test $host$name != bx`
        } } }""",
    )
    desk.reprise("run", "work", status=1)
    text = desk.reprise("rollback", "work", "--yes", status=1)
    assert re.search(r"(?m)^    b: Make \[x\]$", text), text
