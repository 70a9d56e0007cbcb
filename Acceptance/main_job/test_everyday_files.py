"""Everyday file work needs no hand-written rollback."""

import os
import shlex
import shutil
import subprocess

import pytest
from saved_state import FIXTURES
from served import REPRISE

HAS_NAMESPACES = subprocess.run(["unshare", "-Urm", "true"], capture_output=True).returncode == 0


def test_a_path_may_begin_in_the_home_on_the_host(desk):
    (host,) = desk.add_hosts("db-1")
    (desk.runbooks / "tree").mkdir()
    (desk.runbooks / "tree/f").write_text("sent")
    (host.home / "app").mkdir()
    before = {name: name + "\n" for name in ("conf", "old", "app/log", "app/pid")}
    for name, text in before.items():
        (host.home / name).write_text(text)
    entries = set(host.home.iterdir())
    desk.write_steps(
        """step a on db { write "~/new" { content "new" } apply `note applied` }
        step b on db { write "~/conf" { line "more" } }
        step c on db { upload "tree/f" to "~/sent" }
        step d on db { upload "tree/" to "~/tree/" }
        step e on db { download "~/app/l*" to "got/$host/" }
        step f on db { stash "~/old" "~/app/log" }
        step g on db { stash "~/app/*" to "~/aside" }"""
    )
    assert desk.json("plan", "work", *desk.login)[0]["verdict"] == "wouldRun"
    desk.run()
    after = {"new": "new", "conf": "conf\nmore\n", "sent": "sent", "tree/f": "sent"}
    assert {name: (host.home / name).read_text() for name in after} == after
    assert (desk.runbooks / "got/db-1/log").read_text() == "app/log\n"
    assert not (host.home / "old").exists() and not list((host.home / "app").iterdir())
    assert list(host.home.glob(".reprise-stash/*/*/old"))
    desk.reprise("rollback", "work", "--yes")
    assert {name: (host.home / name).read_text() for name in before} == before
    assert {file.name for file in set(host.home.iterdir()) - entries} == {
        "notes",
        "remote",
        "aside",
    }
    assert host.notes() == ["applied"] * 2


@pytest.mark.parametrize(
    ("pattern", "status"),
    [("~/*", 65), ("~/$all", 1), ("~/./$all", 1), ("~other/f", 65), ("/etc/app/*.conf", 65)],
)
def test_what_stash_still_refuses(desk, pattern, status):
    (desk.directory / "precious").touch()
    desk.write("work", f'input all = "*" step s {{ check `test -n "$all"` stash "{pattern}" }}')
    assert ("R312" if status == 65 else "refused") in desk.reprise("run", "work", status=status)
    assert (desk.directory / "precious").exists()


def test_a_local_path_is_refused(desk):
    desk.add_hosts("db-1")
    desk.write_steps('step s on db { download "~/log" to "~/logs/$host/" }')
    assert "error[R312]" in desk.reprise("check", "runbooks/work.runbook", status=65)


@pytest.mark.skipif(not HAS_NAMESPACES, reason="needs a mount namespace")
def test_one_file_of_a_service_in_etc_can_be_set_aside(desk):
    desk.write("work", 'input name: string step s { stash "/etc/nginx/$name" }')
    desk.write("motd", 'step s { stash "/etc/motd" }')
    script = f"""mkdir etc; cp -RP /etc/passwd /etc/group /etc/alternatives etc
    mount --bind etc /etc; cd /etc
    mkdir -p nginx/sites-enabled; ln -s ../sites-available/default nginx/sites-enabled/default
    r() {{ (cd ~ && {shlex.quote(REPRISE)} "$@" >&2); }}
    for name in sites-enabled 'sites-enabled/*' ../passwd; do
      r run work --input "name=$name" || echo refused
    done
    r run work --input name=sites-enabled/default; echo "left: $(ls -A nginx/sites-enabled)"
    r rollback work --yes; readlink nginx/sites-enabled/default; ls -A nginx
    echo hello > motd; r run motd; ls; r rollback motd --yes; cat motd; ls -A | grep -c ."""
    done = subprocess.run(
        ["unshare", "-Urm", "sh", "-ec", script],
        cwd=desk.directory,
        env=desk.environment,
        capture_output=True,
        text=True,
        timeout=120,
    )
    expected = "refused\n" * 3 + "left: \n../sites-available/default\nsites-enabled\n"
    expected += "alternatives\ngroup\nnginx\npasswd\nhello\n5\n"
    assert done.stdout == expected, done.stderr


def modes(directory):
    return [path.stat().st_mode & 0o777 for path in (directory / "a", directory / "a/b")]


@pytest.mark.parametrize(
    "action",
    [
        'write "~/a/b/f" { content "new" %s }',
        'upload "tree/f" to "~/a/b/f" { %s }',
        'upload "tree/" to "~/a/b/c/" { %s }',
    ],
)
def test_parents_are_created_only_on_request_and_go_with_the_rollback(desk, action):
    (desk.runbooks / "tree").mkdir()
    (desk.runbooks / "tree/f").write_text("new")
    desk.write("work", f"step s {{ {action % ''} }}")
    assert "{ parents }" in desk.reprise("run", "work", status=1)
    desk.reprise("close", "work")
    later = 'step t { write "~/a/g" { content "later" } }'
    desk.write("work", "step s { %s }" % (action % 'parents "0750"') + later)
    assert [row["verdict"] for row in desk.json("plan", "work")] == ["wouldRun", "unknown"]
    assert not (desk.directory / "a").exists()
    desk.run()
    assert [file.read_text() for file in desk.directory.glob("a/b/**/f")] == ["new"]
    assert modes(desk.directory) == [0o750] * 2
    assert {row["verdict"] for row in desk.json("plan", "work")} == {"satisfied"}
    desk.reprise("rollback", "work", "--yes")
    assert not (desk.directory / "a").exists()
    assert not list(desk.directory.glob("supervisor/reprise/kept-files/*/*-parents"))


def test_a_rollback_keeps_directories_that_were_there_or_are_in_use(desk):
    (desk.directory / "a").mkdir(0o700)
    desk.write("work", 'step s { write "~/a/b/c/f" { parents content "new" } }')
    desk.run()
    assert modes(desk.directory) == [0o700, 0o755]
    (desk.directory / "a/b/theirs").touch()
    desk.reprise("rollback", "work")
    assert [file.name for file in (desk.directory / "a/b").iterdir()] == ["theirs"]


def test_the_parents_of_a_rejected_file_are_rolled_back(desk):
    action = 'write "~/a/b/f" { content "new" parents validate `test ! -s "$1"` }'
    desk.write("work", f"on failure rollback step s {{ {action} }}")
    assert "rejected" in desk.reprise("run", "work", status=1)
    assert not (desk.directory / "a").exists()


@pytest.mark.skipif(os.getuid() != 0, reason="needs root: files of another user")
def test_new_directories_get_the_owner(desk):
    desk.write("work", 'step s { write "~/a/b/f" { content "new" owner "4321" parents } }')
    desk.run()
    assert [(desk.directory / name).stat().st_uid for name in ("a", "a/b", "a/b/f")] == [4321] * 3
    desk.reprise("rollback", "work")
    assert not (desk.directory / "a").exists()


@pytest.mark.parametrize(
    "forms", ['line "a" parents', 'content "" parents "0644"', 'content "" parents "2775"']
)
def test_parents_that_make_no_sense(desk, forms):
    desk.write("work", f'step s {{ write "~/a/f" {{ {forms} }} }}')
    desk.reprise("check", "runbooks/work.runbook", status=65)


def test_no_directory_stays_without_its_owner(desk):
    desk.write("work", 'step s { write "~/a/b/f" { content "new" owner "nosuchuser" parents } }')
    desk.reprise("run", "work", status=1)
    assert not (desk.directory / "a").exists()


def test_parents_is_still_a_name(desk):
    desk.write("work", 'input\nparents = "a"\nstep\nparents { check\nparents == "a" }')
    desk.run()


def test_a_stored_run_with_parents(desk):
    (desk.directory / "state").mkdir()
    shutil.copy(FIXTURES / "parents/waiting.sqlite", desk.directory / "state/reprise.sqlite")
    desk.reprise("resume", "work", "--approve=ask")
    assert modes(desk.directory) == [0o750] * 2
    desk.reprise("rollback", "work", "--yes")
    assert not (desk.directory / "a").exists()


@pytest.mark.skipif(not HAS_NAMESPACES, reason="needs user namespaces")
@pytest.mark.parametrize(
    ("path", "advice"),
    [
        ("closed/conf", 'as "root"'),
        ("open/closed/conf", 'as "root"'),
        ("home/conf", '"~/conf"'),
        ("home/*", 'to "DIR"'),
        ("open/conf", 'to "DIR"'),
    ],
)
def test_a_stash_that_lacks_permission_gets_the_advice_that_helps(desk, path, advice):
    top = desk.directory / "top"
    file = (top / path).with_name("conf")
    file.parent.mkdir(parents=True)
    file.write_text("kept")
    for directory in (top, *top.glob("**/closed")):
        directory.chmod(0o555)
        desk.test.addCleanup(directory.chmod, 0o755)
    desk.write("work", f'step s {{ stash "{top / path}" }}')
    home = top / "home" if "home" in path else desk.directory
    for command in ("plan", "run"):
        # Root, too, obeys permissions in there.
        done = subprocess.run(
            ["unshare", "--map-user=nobody", REPRISE, command, "work"],
            cwd=desk.directory,
            env=desk.environment | {"HOME": str(home)},
            capture_output=True,
            text=True,
            timeout=120,
        )
        assert advice in " ".join(done.stdout.split()), done
    assert file.read_text() == "kept"


@pytest.mark.parametrize(
    ("pattern", "to", "is_moved"),
    [
        ("~/old", "~/backup", True),
        ("~/old", "~/.old", True),
        ("~/o*", "~/backup/old", True),
        ("~/o*", "~/others/backup", False),
        ("~/?ld", "~/.old", False),
        ("~/o*", "~/our-link", False),
        ("~/o*", "~/link-to-link/below", False),
        ("~/old", "~/link-to-link/below", True),
    ],
)
def test_a_stash_may_go_wherever_its_pattern_does_not_match(desk, pattern, to, is_moved):
    file = desk.directory / "old"
    file.write_text("kept")
    (desk.directory / "real").mkdir()
    if "link" in to:
        (desk.directory / "our-link").symlink_to("real")
        (desk.directory / "link-to-link").symlink_to("our-link")
    desk.write("work", f'step s {{ stash "{pattern}" to "{to}" }}')
    said = desk.reprise("run", "work", status=0 if is_moved else 1)
    assert ("refused" in said) == file.exists() != is_moved
    assert bool(list((desk.directory / to[2:]).glob("*/*/old"))) == is_moved
    desk.reprise("rollback", "work", "--yes")
    assert file.read_text() == "kept"


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_an_acl_lets_a_user_of_busybox_stash(desk):
    desk.write("work", f'step s {{ stash "{desk.directory}/top/data/conf" }}')
    script = f"""cp {shlex.quote(REPRISE)} program; chown -R nobody .
    mkdir -p top/data; touch top/data/conf; setfacl -m u:nobody:rwx top top/data
    mount --bind "$(command -v busybox)" "$(readlink -f /bin/sh)"
    setpriv --reuid=nobody --regid=nogroup --clear-groups ./program run work"""
    done = subprocess.run(
        ["unshare", "-m", "bash", "-ec", script],
        cwd=desk.directory,
        env=desk.environment,
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert done.returncode == 0, done
    assert not list((desk.directory / "top/data").iterdir())
