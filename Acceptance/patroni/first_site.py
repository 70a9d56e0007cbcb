"""Kills and resumes each procedure once in the first site's lab.

There Patroni runs in Docker, with Raft, and its data directory is a mount point. The cluster begins
with PostgreSQL 15, the last version that Debian's pgBackRest supports.
"""

import json
import re
import signal
import subprocess
import threading
import time
from datetime import datetime, timezone
from pathlib import Path

from interruptions import HEAD_START
from lab_cluster import ROOT, eventually, run

MEMBERS = ("db-master-01", "db-slave-01", "db-slave-02")
POOLS = {"pgbouncers": "10.0.0.11,10.0.0.12"}
PROGRAM = "/root/reprise-under-test"
SITE_IMAGE = "patroni-pg16-raft:latest"
DATA = "/opt/keybuzz/postgres/data"
ARCHIVE = "/opt/keybuzz/postgres/archive"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
BACKREST = f"""[global]\\nrepo1-path={ARCHIVE}\\nlog-level-file=off\\nstart-fast=y\\ncompress-type=lz4\\n\\
[site]\\npg1-path=/var/lib/postgresql/data\\npg1-user=kb_admin\\npg1-socket-path=/var/run/postgresql\\n"""


def on(host, *command, **options):
    return run(ROOT / "lab/exec", host, *command, **options).stdout.strip()


def inside(host, *command, **options):
    return on(host, "docker", "exec", "patroni", *command, **options)


def sql(host, statement):
    return inside(host, "psql", "-XAtq", "-U", "kb_admin", "-d", "postgres", "-c", statement)


def leader():
    def settled():
        members = json.loads(on(MEMBERS[0], "curl", "-fsS", "localhost:8008/cluster"))["members"]
        assert sorted(one["state"] for one in members) == ["running", "streaming", "streaming"]
        return next(one["name"] for one in members if one["role"] == "leader")

    return eventually(settled)


def build(tag, base, lines, files=()):
    """An image on each member, with these files of this machine below /opt/added."""
    for host in MEMBERS:
        on(host, "sh", "-c", "rm -rf /root/image; mkdir -p /root/image/added")
        if files:
            with subprocess.Popen(("tar", "-chC", "/", *files), stdout=subprocess.PIPE) as tar:
                unpack = (ROOT / "lab/exec", host, "tar", "-xC", "/root/image/added")
                subprocess.run(unpack, stdin=tar.stdout, check=True)
        text = "\n".join(
            [f"FROM {base}", "USER root", "COPY added /opt/added", *lines, "USER postgres"]
        )
        on(host, "tee", "/root/image/Dockerfile", input=text)
        on(host, "docker", "build", "-t", tag, "/root/image")


def begin_with_15():
    programs = ["/usr/bin/pgbackrest", *map(str, Path("/usr/lib/postgresql/15/bin").iterdir())]
    libraries = set(
        re.findall(r"=> /(?:usr/)?(lib/\S+)", run("ldd", *programs, status=None).stdout)
    )
    files = ["usr/bin/pgbackrest", "usr/lib/postgresql/15", "usr/share/postgresql/15"]
    files += ["usr/share/zoneinfo/UTC", *("usr/" + library for library in libraries)]
    lines = [
        "RUN cp -rn /opt/added/usr / && ldconfig",
        f"RUN printf '{BACKREST}' >/etc/pgbackrest.conf",
    ]
    build("site:15", SITE_IMAGE, [*lines, f"ENV PATH=/usr/lib/postgresql/15/bin:{PATH}"], files)
    for host in MEMBERS:
        on(host, "docker", "rm", "-f", "patroni")
        on(host, "sh", "-c", f"rm -rf {DATA}/* /opt/keybuzz/postgres/raft/* {ARCHIVE}/*")
        on(host, "docker", "tag", "site:15", SITE_IMAGE)
    for host in MEMBERS:
        on(host, "systemctl", "restart", "patroni-docker")
    sql(leader(), "CREATE TABLE kept AS SELECT generate_series(1, 1000)")


def configure(**parameters):
    body = json.dumps({"postgresql": {"parameters": parameters}})
    on(leader(), "curl", "-fsS", "-X", "PATCH", "-d", body, "localhost:8008/config")


class Procedures:
    def __init__(self, reprise):
        host = (ROOT / "lab/exec", "install-01")
        # The host does not see all of this machine's filesystems.
        with open(reprise, "rb") as program:
            run(*host, "install", "/dev/stdin", PROGRAM, input=None, stdin=program)
        self.command = (*host, PROGRAM)
        on("install-01", "tee", "/root/members.txt", input="".join(f"root@{h}\n" for h in MEMBERS))

    def interrupted(self, runbook, step, **inputs):
        """Kills the engine while the step runs, resumes, and returns what that printed."""
        options = ("--yes", "--state=/root/procedures")
        given = [f"--input={name}={value}" for name, value in inputs.items()]
        file = ROOT / f"runbooks/patroni/{runbook}.runbook"
        command = (*self.command, "run", file, "--inventory=/root/members.txt", *given, *options)
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE}
        with subprocess.Popen((*command, "--json"), text=True, **pipes) as engine:
            for line in engine.stdout:
                if '"attemptStarted"' in line and f'"step":"{step}"' in line:
                    threading.Timer(HEAD_START, engine.kill).start()
        assert engine.returncode == -signal.SIGKILL, engine.returncode
        resume = (*self.command, "resume", runbook, *options)
        done = eventually(lambda: (done := run(*resume, status=None)).returncode != 76 and done)
        text = done.stdout + done.stderr
        assert done.returncode == 0 and "Patroni is not paused" in text, text
        history = run(*self.command, "history", runbook, "--events", "--json", options[1]).stdout
        events = [json.loads(line)["event"] for line in history.splitlines()]
        assert events[: events.index("runEnded")].count("ownerTook") > 1, "the kill came too late"
        for host in MEMBERS:
            assert sql(host, "SELECT count(*) FROM kept") == "1000"
            assert on(host, "stat", "-c", "%u:%g %a", DATA) == "999:999 700"
            on(host, "mountpoint", DATA)
        return text

    def each(self, statement):
        return {sql(host, statement) for host in MEMBERS}

    def switchover(self):
        former = leader()
        self.interrupted("switchover", "change/handover/switch")
        assert leader() != former

    def restart(self):
        configure(archive_mode="on", archive_command="pgbackrest --stanza=site archive-push %p")
        eventually(lambda: self.each("SELECT bool_or(pending_restart) FROM pg_settings") == {"t"})
        self.interrupted("restart", "replica/restart")
        assert self.each("SHOW archive_mode") == {"on"}

    def configure(self):
        """The site's rules are only in the members' files. Its PgBouncers are on other hosts."""
        former = leader()
        inputs = {"set": "max_connections=210 work_mem=8MB", "add_hba": "host all guest all reject"}
        self.interrupted("configure", "apply/change/restarts/leader", **inputs, **POOLS)
        assert self.each("SHOW max_connections") == {"210"}
        assert self.each("SHOW work_mem") == {"8MB"}
        assert self.each("SELECT auth_method FROM pg_hba_file_rules LIMIT 1") == {"reject"}
        assert leader() != former
        for host in MEMBERS:
            assert "reprise-pools" not in on(host, "cat", "/proc/net/unix")

    def restore(self):
        primary = leader()
        inside(primary, "pgbackrest", "--stanza=site", "stanza-create")
        inside(primary, "pgbackrest", "--stanza=site", "--type=full", "backup")
        ended = time.time()
        eventually(lambda: time.time() > ended + 1)
        target = datetime.now(timezone.utc).isoformat(" ")
        sql(primary, "DELETE FROM kept")
        text = self.interrupted("restore", "replace/stop", target=target)
        assert f"{primary}: {DATA}/pgsql_tmp.before-" in text, text
        # Neither a clone nor a backup contains the primary's former data.
        for host in MEMBERS:
            assert len(on(host, "find", DATA, "-name", "pg_control").split()) == 2
        assert "pgsql_tmp" not in on(primary, "find", f"{ARCHIVE}/backup")

    def upgrade(self):
        configure(archive_command="true")
        eventually(lambda: self.each("SHOW archive_command") == {"true"})
        build("site:16", "site:15", [f"ENV PATH=/usr/lib/postgresql/16/bin:{PATH}"])
        text = self.interrupted("upgrade", "convert/pg-upgrade", version=16, image="site:16")
        assert text.count("Upgraded in place") == 2 and "container patroni.before-" in text, text
        assert {version[:2] for version in self.each("SHOW server_version")} == {"16"}

    def update(self):
        prefix = run(ROOT / "lab/postgres", "16.9").stdout.strip()
        files = [f"{prefix[1:]}/{name}" for name in ("bin", "lib", "share")]
        lines = ["RUN cp -r /opt/added/var /", f"ENV PATH={prefix}/bin:{PATH}"]
        build("site:16.9", "site:16", lines, files)
        self.interrupted("update", "replica/restart", version="16.9", image="site:16.9")
        assert self.each("SHOW server_version") == {"16.9"}
        for host in MEMBERS:
            policy = on(
                host, "docker", "inspect", "-f", "{{.HostConfig.RestartPolicy.Name}}", "patroni"
            )
            assert policy == "unless-stopped"
