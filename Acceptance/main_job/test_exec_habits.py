"""`exec` as people who know ssh and pssh call it."""

import shlex
import subprocess

import pytest
from served import REPRISE, eventually

LIMIT = 64 << 10


@pytest.fixture
def hosts(desk):
    hosts = desk.add_hosts("a", "b")
    (desk.runbooks / "site.runbook").write_text('inventory "hosts.txt"\n')
    desk.environment["R"] = REPRISE
    for host in hosts:
        (host.home / "conf").write_text("old")
    return hosts


def shell(desk, script, status=0, program="bash"):
    """EXEC stands for the command with its login."""
    script = script.replace("EXEC", shlex.join([REPRISE, "exec", *desk.login]))
    done = subprocess.run(
        [program, "-c", script + "\nexit"],
        cwd=desk.directory,
        env=desk.environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
        timeout=120,
    )
    assert done.returncode == status, done
    return done


def confs(hosts):
    return [(host.home / "conf").read_text() for host in hosts]


@pytest.mark.parametrize(
    ("program", "script"),
    [
        ("bash", "echo new | EXEC all tee conf"),
        ("sh", "echo new | timeout 100 EXEC all tee conf"),
        ("bash", "EXEC all tee conf <<< new"),
        ("sh", "echo new > file; EXEC all 'cat > conf' < file"),
        ("bash", "echo new | { EXEC all --stdin tee conf; exit; }"),
        # The text comes only after reprise has said that it waits.
        ("bash", "{ until [ -s said ]; do sleep 0.1; done; echo new; } | EXEC all tee conf 2>said"),
    ],
)
def test_piped_input_reaches_every_host(desk, hosts, program, script):
    shell(desk, script, program=program)
    assert confs(hosts) == ["new\n"] * 2


def test_any_bytes_arrive_up_to_the_limit(desk, hosts):
    data = bytes(range(256)) * (LIMIT // 256)
    (desk.directory / "file").write_bytes(data)
    shell(desk, "{ cat file; echo; } | EXEC a 'dd of=conf'", status=64)
    assert desk.runs() == []
    shell(desk, "cat file | EXEC a 'dd of=conf'")
    assert (hosts[0].home / "conf").read_bytes() == data


@pytest.mark.parametrize("program", ["bash", "sh"])
@pytest.mark.parametrize(
    ("loop", "warns"),
    [
        ("cat list | while read h; do EXEC $h 'truncate -s0 conf'; done", True),
        ("cat list | while read h; do timeout 100 EXEC $h 'truncate -s0 conf'; done", True),
        ("cat list | while read h; do EXEC $h --no-stdin 'dd of=conf'; done", False),
        ("while read h; do EXEC $h 'truncate -s0 conf'; done < list", False),
    ],
)
def test_a_loop_keeps_its_lines(desk, hosts, program, loop, warns):
    (desk.directory / "list").write_text("a\nb\n")
    assert ("--no-stdin" in shell(desk, loop, program=program).stderr) == warns
    assert confs(hosts) == ["", ""]


def test_pgrep_does_not_find_the_shell_of_its_command(desk, hosts):
    # Session 0 is that of the command. The engine shares this machine, and has the pattern too.
    shell(desk, "EXEC a 'pgrep -s 0 -af absent-daemon >found; true'")
    assert (hosts[0].home / "found").read_text() == ""


@pytest.mark.parametrize(
    "script",
    [
        "echo new | { EXEC all tee conf; exit; }",
        "echo new | { EXEC all 'sort > conf'; exit; }",
        "echo new | { EXEC all -- sort -o conf; exit; }",
        "printf 'a\\nb\\n' >list; { read h; EXEC $h 'gzip >conf'; } <list",
        "false | EXEC all 'cat > conf'",
        "EXEC a tee conf",
        "false | EXEC a 'cd . && cat - >conf'",
        "false | EXEC a 'sudo -n -u root /usr/bin/tee conf'",
        "false | EXEC a 'sudo -n -usyslog tee conf'",
        "false | EXEC a '# sudo -u app \\\ntee conf'",
        "false | EXEC a 'echo a\\\\\ntee conf'",
        "false | EXEC a 'tee \\\n  conf'",
        "false | EXEC a 'cat > \\\n  conf'",
        "false | EXEC a 'sh -c \"cat \\\n > conf\"'",
        'false | EXEC a \'echo "a \\\n b"; tee conf; echo "done"\'',
        "false | EXEC a dd of=conf",
        "echo 'rm conf' | { EXEC a sh; exit; }",
        "EXEC a -- psql -d shop",
        "echo new | { EXEC a -- sh -c 'cat > conf'; exit; }",
        "echo new | { EXEC a 'cat | tee conf'; exit; }",
        "echo new | { EXEC a 'base64 -d > conf'; exit; }",
        "echo new | { EXEC a 'sh -c cat > conf'; exit; }",
        "echo new | { EXEC a timeout 5 tee conf; exit; }",
        "echo new | { EXEC a install /dev/stdin conf; exit; }",
    ],
)
def test_no_file_is_emptied_for_lack_of_input(desk, hosts, script):
    shell(desk, script, status=64)
    assert confs(hosts) == ["old", "old"]


@pytest.mark.parametrize(
    "code",
    [
        "echo new | tee conf",
        "echo new | (cd .; cat >conf)",
        "echo 'a; tee b'; echo new >conf",
        "echo new >x; dd if=x of=conf",
        "sh -c 'echo new >conf'",
        "psql --version; psql -V; echo new >conf",
        "false && psql '--command=select 1'; echo new >conf",
        "false && mysql '-eshow status'; echo new >conf",
        "case x in sh) ;; bash) ;; esac; echo new >conf",
        "d=/var/lib/mysql; echo new >conf",
        "echo new >x; dd \\\n  if=x of=conf",
        "echo restart nginx \\\n  mysql; echo new >conf",
        'echo "a \\\n (mysql)"; echo new >conf',
        "false && sudo -iu mysql whoami; echo new >conf",
        "R=; ls -d ${R}/bin/sh; echo new >conf",
        "echo $(date) tee x; cat /dev/null 2>&1; echo new >conf",
    ],
)
def test_a_command_that_has_its_own_input_runs(desk, hosts, code):
    desk.reprise("exec", *desk.login, "a", code)
    assert confs(hosts) == ["new\n", "old"]


def test_a_pipe_that_the_caller_leaves_open_holds_nothing_up(desk, hosts):
    process = desk.spawn(REPRISE, "exec", *desk.login, "a", "rm conf", stdin=subprocess.PIPE)
    eventually(lambda: process.poll() is not None)
    assert process.returncode == 0 and not (hosts[0].home / "conf").exists()


def test_the_input_is_not_stored_and_a_resume_needs_the_same(desk, hosts):
    (hosts[0].home / "go").touch()
    failed = shell(desk, "printf made-up-word | EXEC all 'test -e go && cat > conf'", status=1)
    assert "pipe it to the next command again" in failed.stdout
    for file in (desk.directory / "state").glob("reprise.sqlite*"):
        stored = file.read_bytes()
        assert b"made-up-word" not in stored and b"bWFkZS11cC13b3Jk" not in stored
    (hosts[1].home / "go").touch()
    desk.reprise("new", "again", "--from-run=exec", status=64)
    shell(desk, '! "$R" resume exec')
    shell(desk, '! printf another | "$R" resume exec')
    assert confs(hosts) == ["made-up-word", "old"]
    shell(desk, 'printf made-up-word | { "$R" resume exec; exit; }')
    assert confs(hosts) == ["made-up-word"] * 2


def test_help_does_not_take_the_place_of_a_command(desk, hosts):
    for command in ("df -h /", "df -h", "ls -lh", "ls --help", "du -sh /tmp", "passwd --stdin"):
        desk.reprise("exec", *desk.login, "all", *command.split(), status=64)
    desk.reprise("--state", "state", "exec", "all", "df", "-h", status=64)
    for words in ("-h", "--help", "all --help", "--by 1 -h"):
        assert desk.reprise("exec", *words.split()) == desk.reprise("help", "exec")
    assert desk.runs() == []


@pytest.mark.parametrize("options", [[], ["--json"]])
def test_it_names_the_hosts_that_did_not_get_the_command(desk, hosts, options):
    words = ("exec", *desk.login, *options, "--by=1", "--reconnect-for=1s", "all")
    assert "── b: not run\n" in desk.reprise(*words, "false", status=1)
    hosts[0].disconnect()
    assert "── a, b (2 hosts): not run\n" in desk.reprise(*words, "true", status=69)


def test_named_hosts_need_no_inventory(desk):
    hosts = desk.add_hosts("a", "b")
    addresses = ",".join(f"127.0.0.1:{host.port}" for host in hosts)
    desk.reprise("exec", *desk.login, addresses, "echo here >> notes")
    assert [host.notes() for host in hosts] == [["here"]] * 2
    for pattern in ("all", "web-*", "web:!a", "-oProxyCommand=id", "#"):
        desk.reprise("exec", *desk.login, "--", pattern, "true", status=64)
    desk.reprise("exec", *desk.login, "--runbooks=mistyped", addresses, "true", status=64)
    assert len(desk.runs()) == 1
