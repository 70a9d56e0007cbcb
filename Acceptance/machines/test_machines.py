"""The main job on a host with SELinux enforcing, and on one with an Arm processor."""

import random

import pytest
from guest import PATIENCE
from served import REPRISE, eventually

pytestmark = pytest.mark.soak

FILES = """
phase files {
  as "root"
  step edit on db { write "/etc/app/main.conf" { line "port 2" matching "^port " } }
  step create on db { write "/etc/app/a/b/new.conf" { content "new" parents owner "app" } }
  step small on db { upload "tree/one" to "/etc/app/key" }
  step large on db { upload "large" to "/srv/www/large" }
  step tree on db { upload "tree/" to "/srv/www/" }
  step aside on db { stash "/srv/data/*" }
  step across on db { stash "/mnt/data/*" to "/srv/aside" }
}
step own on db { write "~/own" { content "own" } }
step fetch on db { download "/srv/www/large" to "from-$host" }
"""
BEFORE = """
mount -t tmpfs tmpfs /mnt
mkdir -p /etc/app /srv/www/sub /srv/data/base /mnt/data/base
for file in /etc/app/key /srv/www/one /srv/www/sub/two /srv/data/base/1 /mnt/data/base/1; do
  echo old >$file
done
echo 'port 1' >/etc/app/main.conf
chown app: /etc/app/key /srv/data/base/1
chmod 640 /etc/app/key
"""
# None is the default of its directory, or of Reprise's own.
LABELS = """
chcon -t postgresql_etc_t /etc/app
chcon -t httpd_sys_content_t /srv/www /srv/www/sub
chcon -t cert_t /etc/app/key /etc/app/main.conf /srv/www/one /srv/www/sub/two
chcon -R -t postgresql_db_t /srv/data /mnt/data
chcon -t postgresql_log_t /srv/data/base/1 /mnt/data/base/1
"""
NEW = {
    "postgresql_etc_t": "/etc/app/a /etc/app/a/b /etc/app/a/b/new.conf",
    "httpd_sys_content_t": "/srv/www/large /srv/www/new /srv/www/new/three /srv/www/link",
    "user_home_t": "/home/admin/own",
}


def entries(guest):
    """Of each path: its label, mode and owner; and the checksum of each file."""
    places = "/etc/app /srv/www /srv/data /mnt/data /home/admin/own"
    label = "%Z" if guest.kind == "selinux" else "-"
    listing = guest.root(f"find {places} -printf '%p {label} %m:%u:%g\\n' 2>/dev/null || :")
    sums = guest.root(f"find {places} -type f -exec cksum {{}} + 2>/dev/null || :")
    rows = {path: tuple(rest) for path, *rest in map(str.split, listing.splitlines())}
    return rows, set(sums.splitlines())


def kill_when(desk, engine, condition):
    eventually(lambda: engine.poll() is not None or condition(), PATIENCE)
    engine.kill()
    engine.wait()
    assert desk.state() == "interrupted", desk.reprise("show", status=None)


def test_a_kill_and_a_resume_under_sudo(desk, guest):
    desk.write_steps("""
      step first on db { run `note first` rollback `true` }
      step long on db {
        as "app"
        run `note begun; id -un; gate long; note ended; seq 5000`
        rollback `true`
      }
      step last on db { as "root" run `id -un` rollback `true` }
    """)
    for transport in ("libssh2", "openssh"):
        guest.root("rm -f /home/*/notes /home/app/long.open")
        engine = desk.start(f"--transport={transport}")
        kill_when(desk, engine, lambda: guest.root("cat /home/app/notes || :"))

        engine = desk.spawn(REPRISE, "resume")
        guest.root("touch /home/app/long.open")
        assert engine.wait(PATIENCE) == 0
        assert guest.root("cat /home/admin/notes /home/app/notes") == "first\nbegun\nended"
        assert desk.output("long")["output"].split() == ["app", *map(str, range(1, 5001))]
        assert desk.output("last") == {"output": "root\n"}


def test_file_actions_and_their_rollback(desk, guest):
    for name in ("one", "sub/two", "new/three"):
        file = desk.runbooks / "tree" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(name)
    (desk.runbooks / "tree/link").symlink_to("one")
    # Large enough to be moved into place instead of copied.
    large = random.Random(1).randbytes(9_000_000)
    (desk.runbooks / "large").write_bytes(large)
    desk.write_steps(FILES)
    guest.root(BEFORE + (LABELS if guest.kind == "selinux" else ""))
    before = entries(guest)

    assert desk.start().wait(PATIENCE) == 0, desk.reprise("show", "work", status=None)
    rows, _ = entries(guest)
    changed = "/etc/app/main.conf /etc/app/key /etc/app/a/b/new.conf /srv/www/sub/two"
    assert guest.root(f"cat {changed}") == "port 2\nonenewsub/two"
    assert (desk.runbooks / f"from-{guest.kind}").read_bytes() == large
    assert {path for path in rows if "/data" in path} == {"/srv/data", "/mnt/data"}
    kept = rows.keys() & before[0].keys()
    assert {path: rows[path] for path in kept} == {path: before[0][path] for path in kept}
    new = {path: label for label, paths in NEW.items() for path in paths.split()}
    assert rows.keys() - kept == new.keys()
    if guest.kind == "selinux":
        assert {path: rows[path][0].split(":")[2] for path in new} == new

    rollback = desk.spawn(REPRISE, "rollback", "work", "--yes")
    assert rollback.wait(PATIENCE) == 0, desk.reprise("show", "work", status=None)
    assert entries(guest) == before


def test_a_reboot_across_a_kill(desk, guest):
    desk.write_steps("""
      step first on db { run `note first; touch /dev/shm/mark` rollback `true` }
      step boot on db { as "root" reboot within 15m check `test ! -e /dev/shm/mark` }
      step last on db { run `note last` rollback `true` }
    """)
    boots = "journalctl -q --list-boots | wc -l"
    before = int(guest.root(boots))
    kill_when(desk, desk.start(), lambda: guest.attempt("true").returncode)

    assert desk.spawn(REPRISE, "resume").wait(PATIENCE) == 0
    assert guest.notes() == ["first", "last"]
    assert int(guest.root(boots)) == before + 1
