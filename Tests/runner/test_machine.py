"""What set-up and make clean do to a machine: here, an overlay of this one without a network."""

import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
MACHINE = r"""
mount -t tmpfs tmpfs "$1/layer"
cd "$1/layer"
mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
mount -t proc proc root/proc
mount --rbind /dev root/dev
for empty in run tmp var/tmp var/cache; do mount -t tmpfs tmpfs "root/$empty"; done
cp -r "$1/checkout" root/tmp
exec chroot root env -i -C /tmp/checkout PATH=/usr/sbin:/usr/bin bash -ec "$2"
"""
# apt's only source. One wanted package is missing, and depends on a server that no list names.
# The server's postinst enables and starts it with the tools that Debian's packages use.
ARCHIVE = r"""
mkdir -p /tmp/archive && cd /tmp/archive
package() {
  mkdir -p $1/DEBIAN
  printf 'Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: test\n%s\n' \
    "$@" >$1/DEBIAN/control
  dpkg-deb --build $1
}
mkdir -p server/{DEBIAN,etc/init.d,usr/lib/systemd/system}
printf '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n' |
  tee server/usr/lib/systemd/system/server.service >/usr/lib/systemd/system/earlier.service
systemctl enable earlier
cat >server/etc/init.d/server <<'END'
#!/bin/sh
### BEGIN INIT INFO
# Provides: server
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
case $1 in start) touch /run/server ;; stop) rm -f /run/server ;; esac
END
cat >server/DEBIAN/postinst <<'END'
#!/bin/sh
deb-systemd-helper enable server.service
update-rc.d server defaults
invoke-rc.d server start
test ! -e /run/fail
END
chmod 755 server/etc/init.d/server server/DEBIAN/postinst
package server ''
package renamed $'Depends: server\nProvides: libcmark-dev'
dpkg-scanpackages . >Packages
# Hooks and triggers would rebuild the caches, which takes most of a minute.
rm -rf /etc/apt/apt.conf.d/* /var/lib/dpkg/triggers/File
rm -rf /etc/apt/sources.list.d/* /usr/sbin/{policy-rc.d,runlevel}
printf '#!/bin/sh\necho N 2\n' >/usr/sbin/runlevel && chmod 755 /usr/sbin/runlevel
[ -e /sbin/init ] || touch /sbin/init
echo 'deb [trusted=yes] file:/tmp/archive ./' >/etc/apt/sources.list
dpkg --purge --force-depends libcmark-dev
cd /tmp/checkout
"""
AS_NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups"
LEFT = """
test -e /etc/init.d/server
ls /run/server /etc/rc2.d/S*server /etc/systemd/system/*.wants/{server,earlier}.service \
  /usr/sbin/policy-rc.d || :
"""
EARLIER = "/etc/systemd/system/multi-user.target.wants/earlier.service"


@pytest.fixture
def machine(tmp_path):
    """Runs a script as root in a copy of the checkout, and returns the words of a second one."""
    unshare = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child"]
    if subprocess.run([*unshare, "true"], capture_output=True).returncode:
        pytest.skip("needs root and namespaces")
    (tmp_path / "layer").mkdir()
    for name in (".ci", "lab"):
        shutil.copytree(ROOT / name, tmp_path / "checkout" / name)
    shutil.copy(ROOT / "Makefile", tmp_path / "checkout")

    def run(script, look):
        command = [*unshare, "sh", "-ec", MACHINE, "sh", tmp_path, f"{{ {script}\n}} >&2\n{look}"]
        return subprocess.check_output(command, text=True, timeout=300, umask=0o022).split()

    return run


@pytest.mark.parametrize(
    "script",
    [
        ".ci/packages build",
        "rm /usr/bin/systemctl; .ci/packages build",
        "touch /run/fail; if .ci/packages build; then exit 1; fi",
        # Once that line has run, nothing is missing.
        f"""line=$({AS_NOBODY} .ci/packages build 2>&1 | sed -n 's/^  sudo //p')
            eval "$line"; {AS_NOBODY} .ci/packages build""",
    ],
    ids=["as root", "without systemd", "when apt fails", "by the printed line"],
)
def test_set_up_leaves_no_new_server_running_or_enabled(machine, script):
    assert machine(ARCHIVE + script, LEFT) == [EARLIER]


def test_a_policy_that_lets_servers_start_is_kept_and_the_server_stopped(machine):
    script = "ln -s /bin/true /usr/sbin/policy-rc.d; .ci/packages build"
    assert machine(ARCHIVE + script, LEFT) == [EARLIER, "/usr/sbin/policy-rc.d"]


# The first set-up is held inside apt-get update until the second has ended or is waiting.
OVERLAP = """
echo 'APT::Update::Pre-Invoke {"touch /run/held; until [ -e /run/go ]; do sleep 0.05; done";};' \\
  >/etc/apt/apt.conf.d/hold
.ci/packages build & first=$!
until [ -e /run/held ]; do sleep 0.05; done
second & second=$!
while kill -0 $second && ! pgrep -x flock; do sleep 0.05; done
touch /run/go
wait $first
wait $second
"""


@pytest.mark.parametrize(
    "second",
    [".ci/packages build", ". lab/lib/packages.sh; apt_install renamed"],
    ids=["a soak unit", "the lab"],
)
def test_a_set_up_waits_for_one_in_progress(machine, second):
    assert machine(f"{ARCHIVE}second() {{ {second}; }}{OVERLAP}", LEFT) == [EARLIER]


OURS = ".build /var/cache/reprise-lab /var/cache/reprise-debian /var/lib/reprise-lab-1"
OTHERS = "state /var/lib/reprise /var/lib/reprise-lab-notes /tmp/patroni-notes /var/cache/reprise"
USED = f"""
mount -t tmpfs tmpfs /var/lib
mkdir -p {OURS} {OTHERS} /var/lib/reprise-lab-1/run /tmp/patroni-1
touch /tmp/patroni-1/is-patroni-lab
REPRISE_LAB=/var/lib/reprise-lab-1 sleep 600 &
"""
REMAINS = f"ls -d {OURS} {OTHERS} /tmp/patroni-1 || :; ps -o comm= -C sleep || :"


def test_clean_removes_builds_caches_and_labs_but_no_runs(machine):
    assert set(machine(USED + "make clean; make clean", REMAINS)) == set(OTHERS.split())


def test_clean_without_root_removes_the_build_and_fails_for_the_rest(machine):
    script = f"chown -R nobody .; if {AS_NOBODY} make clean; then exit 1; fi"
    rest = {*OURS.split()[1:], *OTHERS.split(), "/tmp/patroni-1", "sleep"}
    assert set(machine(USED + script, REMAINS)) == rest


def test_clean_removes_nothing_while_a_lab_fills_its_cache(machine):
    script = "if flock /var/cache/reprise-lab/lock-cache make clean; then exit 1; fi"
    assert set(machine(USED + script, REMAINS)) >= {*OURS.split(), "sleep"}
