"""Everyday file work needs no hand-written rollback."""

import shlex
import subprocess

import pytest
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
    assert {file.name for file in set(host.home.iterdir()) - entries} == {"notes", "remote", "aside"}
    assert host.notes() == ["applied"] * 2


@pytest.mark.parametrize(
    ("pattern", "status"), [("~/*", 65), ("~/$all", 1), ("~other/f", 65), ("/etc/app/*.conf", 65)]
)
def test_what_stash_still_refuses(desk, pattern, status):
    (desk.directory / "precious").touch()
    desk.write("work", f'input all = "*" step s {{ check `test -n "$all"` stash "{pattern}" }}')
    assert ("R312" if status == 65 else "refused") in desk.reprise("run", "work", status=status)
    assert (desk.directory / "precious").exists()


def test_a_local_path_gets_a_warning(desk):
    desk.add_hosts("db-1")
    desk.write_steps('step s on db { download "~/log" to "~/logs/$host/" }')
    assert "warning[R312]" in desk.reprise("check", "runbooks/work.runbook", warnings=True)


@pytest.mark.skipif(not HAS_NAMESPACES, reason="needs a mount namespace")
def test_one_file_of_a_service_in_etc_can_be_set_aside(desk):
    desk.write("work", 'input name: string step s { stash "/etc/nginx/$name" }')
    script = f"""mkdir etc; cp -RP /etc/passwd /etc/group /etc/alternatives etc
    mount --bind etc /etc; cd /etc
    mkdir -p nginx/sites-enabled; ln -s ../sites-available/default nginx/sites-enabled/default
    r() {{ (cd ~ && {shlex.quote(REPRISE)} "$@" >&2); }}
    for name in sites-enabled 'sites-enabled/*' ../passwd; do
      r run work --input "name=$name" || echo refused
    done
    r run work --input name=sites-enabled/default; echo "left: $(ls -A nginx/sites-enabled)"
    r rollback work --yes; readlink nginx/sites-enabled/default; ls -A nginx"""
    done = subprocess.run(
        ["unshare", "-Urm", "sh", "-ec", script],
        cwd=desk.directory,
        env=desk.environment,
        capture_output=True,
        text=True,
        timeout=120,
    )
    expected = "refused\n" * 3 + "left: \n../sites-available/default\nsites-enabled\n"
    assert done.stdout == expected, done.stderr
