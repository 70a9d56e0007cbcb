"""`reprise shell` works where a task did, and leaves a record but nothing else."""

import os
import shutil
import signal
import subprocess

import pytest
from fleet import REPRISE
from served import eventually
from test_edits import answer

SECRET = "it's-a-s3cret"
STEPS = """
secret token from env "APP_TOKEN"
input version = "2.4"
shell ```
  healthy() { echo "$host has $version"; test "$host" != db-2; }
```
step derive { output session from `echo "session-of-$token"` }
step probe on db {
  check `test -n "$token$session"`
  check `healthy` says "has $version"
}"""


def fail_on_db_2(desk, steps=STEPS):
    hosts = desk.add_hosts("db-1", "db-2")
    desk.environment["APP_TOKEN"] = SECRET
    desk.write_steps(steps)
    desk.run(status=1)
    return hosts


def records(desk):
    return desk.history("decision", "step", "host", "note", "comment")


def test_a_command_has_the_values_functions_and_secrets_of_the_failed_task(desk):
    _, host = fail_on_db_2(desk)
    before = desk.json("runs")
    code = 'healthy || note "$token $session"; echo "$token"; exit 7'
    screen = desk.reprise("shell", "work", "--", code, status=7)
    assert screen.startswith("db-2 has 2.4\n" + "*" * len(SECRET) + "\n")
    assert host.notes() == [f"{SECRET} session-of-{SECRET}"]
    assert (
        desk.reprise("shell", "work", "probe@db-1", "--", "echo", "a  b", "$host") == "a  b $host\n"
    )
    assert records(desk)[:2] == [
        ("probe", "db-2", "command run", code),
        ("probe", "db-2", "shell ended with status 7", code),
    ]
    assert desk.json("runs") == before
    assert not list(host.home.glob("remote/reprise/shell-*"))


def test_a_secret_in_the_command_is_not_stored(desk):
    fail_on_db_2(desk)
    desk.reprise("shell", "work", "--", f'test "$token" = "{SECRET}"')
    assert records(desk)[0][3] == f'test "$token" = "{"*" * len(SECRET)}"'
    assert not any(
        b"s3cret" in file.read_bytes() for file in desk.directory.glob("state/*.sqlite*")
    )


def test_a_check_is_repeated_with_a_trace(desk):
    fail_on_db_2(desk)
    screen = desk.reprise("shell", "work", "--check=2", status=1)
    assert "+ test db-2 != db-2" in screen
    assert "check 2 does not hold (exit status 1)" in screen
    assert "check 2 holds" in desk.reprise(
        "shell", "work", "probe@db-1", "--check=2", warnings=True
    )
    assert "s3cret" not in desk.reprise("shell", "work", "--check=1", warnings=True)
    assert "2: healthy says" in desk.reprise("shell", "work", "--check=3", status=64)
    assert records(desk)[0][2] == "check 2 repeated"


@pytest.mark.parametrize("setting", ["", 'shell is "bash" login'])
def test_an_interactive_shell_gets_its_secrets_apart_from_every_command_line(desk, setting):
    _, host = fail_on_db_2(desk, setting + STEPS)

    def look_around():
        assert "s3cret" not in subprocess.check_output(["ps", "-eww", "-o", "args"], text=True)
        return 'false; note "$(healthy) $token"; exit 5'

    assert answer(desk, ["shell", "work"], ("probe@db-2> ", look_around)) == 5
    assert host.notes() == [f"db-2 has 2.4 {SECRET}"]
    assert [row[2] for row in records(desk)] == ["shell opened", "shell ended with status 5"]
    assert "needs a terminal" in desk.reprise("shell", "work", status=64)


@pytest.mark.skipif(os.getuid() != 0 or not shutil.which("sudo"), reason="needs root and sudo")
def test_it_runs_as_the_user_of_the_task(desk):
    desk.directory.chmod(0o755)
    desk.write("work", 'input mood = "bad" step look { as "nobody" check `test "$mood" = good` }')
    desk.reprise("run", "work", status=1)
    assert desk.reprise("shell", "work", "--", 'echo "$(id -un) $mood"') == "nobody bad\n"
    typed = 'test "$(id -un) $mood" = "nobody bad" && exit 5'
    assert answer(desk, ["shell", "work"], ("look> ", lambda: typed + "; exit 6")) == 5


def test_a_failed_rollback_gives_its_own_checks(desk):
    undo = "rollback { run `true` check `echo undoing; false` }"
    desk.write("work", f"step a {{ run `true` check `true` {undo} }}")
    desk.reprise("run", "work")
    assert "no task" in desk.reprise("shell", "work", "--check=1", status=64)
    desk.reprise("rollback", "work", status=1)
    assert "undoing" in desk.reprise("shell", "work", "--check=1", status=1)


def test_an_interrupt_ends_the_command_on_the_host(desk):
    _, host = fail_on_db_2(desk)
    process = desk.spawn(REPRISE, "shell", "work", "--", "note started; gate never")
    eventually(host.notes)
    process.send_signal(signal.SIGINT)
    assert process.wait(90) == 143
    assert records(desk)[-1][2] == "shell ended with status 143"


def test_a_closed_pipe_ends_the_command(desk):
    desk.write("work", "step a { check `false` }")
    desk.reprise("run", "work", status=1)
    reader, writer = os.pipe()
    os.close(reader)
    process = desk.spawn(REPRISE, "shell", "work", "--", "yes", stdout=writer)
    os.close(writer)
    assert process.wait(20) == 143


def test_an_unreachable_host_leaves_no_record(desk):
    _, host = fail_on_db_2(desk)
    host.disconnect()
    desk.reprise("shell", "work", "--", "true", status=69)
    assert records(desk) == []


def test_a_secret_output_that_the_task_does_not_read_is_masked_too(desk):
    steps = """secret token from env "APP_TOKEN"
    step derive { output session from `echo "$token" | cksum | sed 's/^/sum=/'` }
    step save on db { write "~/conf" { content `echo "$session"` } }
    step probe on db { check `cat ~/conf; false` }"""
    fail_on_db_2(desk, steps)
    assert "sum=" not in desk.reprise("shell", "work", "--check=1", status=1)


def test_private_code_gets_no_trace(desk):
    (desk.runbooks / "lib.sh").write_text("probe() { word=Hunter2; false; }")
    (desk.runbooks / "lib.sh").chmod(0o600)
    fail_on_db_2(desk, 'shell from file "lib.sh" step probe on db { check `probe` }')
    assert "Hunter2" not in desk.reprise("shell", "work", "--check=1", status=1)


def test_no_password_of_a_url_is_stored(desk):
    fail_on_db_2(desk)
    desk.reprise("shell", "work", "--", ": pg://a:one@h/x,pg://b:two@h/y")
    assert records(desk)[0][3] == ": pg://a:***@h/x,pg://b:***@h/y"


def test_gc_removes_what_a_killed_shell_left_a_day_ago(desk):
    host, _ = fail_on_db_2(desk)
    (run,) = host.home.glob("remote/reprise/*-*")
    left = [run.with_name(f"shell-{time}-7") for time in (10**12, 10**14)]
    for directory in left:
        (directory / "db-1").mkdir(parents=True)
    desk.reprise("gc", *desk.login)
    assert [directory.exists() for directory in left] == [False, True]
