"""Between two of Debian's own builds, from a repository on each host."""

import functools
import hashlib
import subprocess
import tempfile
from pathlib import Path

from lab_cluster import LAB, run
from procedures import restart

SOURCE = "postgresql-15"
# What a power cut leaves of dpkg's journal.
INTERRUPTED = "/var/lib/dpkg/updates/0000"
APT = ("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "--yes", "--allow-downgrades")


def minor(build):
    return int(build.split("-")[0].split(".")[1])


@functools.cache
def offered_builds():
    offered = run("apt-cache", "madison", SOURCE).stdout.splitlines()
    return sorted((line.split()[2] for line in offered if "Packages" in line), key=minor)


class Procedure(restart.Procedure):
    runbook = "update"

    @property
    def old(self):
        return offered_builds()[0]

    @property
    def new(self):
        return offered_builds()[-1]

    def unavailable(self):
        if len(set(map(minor, offered_builds()))) < 2:
            return f"Debian offers no two minor versions of {SOURCE}"

    def packages(self, build):
        fields = "${source:Package} ${db:Status-Status} ${Package}\n"
        rows = map(str.split, run("dpkg-query", "-Wf", fields).stdout.splitlines())
        return [f"{row[2]}={build}" for row in rows if row[:2] == [SOURCE, "installed"]]

    def repository(self):
        """As a tar file."""
        with tempfile.TemporaryDirectory() as directory:
            for build in (self.old, self.new):
                run("apt-get", "download", *self.packages(build), cwd=directory)
            entries = [
                f"{run('dpkg-deb', '-f', file).stdout}Filename: ./{file.name}\n"
                f"Size: {file.stat().st_size}\n"
                f"SHA256: {hashlib.sha256(file.read_bytes()).hexdigest()}\n"
                for file in Path(directory).glob("*.deb")
            ]
            Path(directory, "Packages").write_text("\n".join(entries))
            return subprocess.check_output(("tar", "-cC", directory, "."))

    def prepare(self):
        cluster, repository = self.cluster, self.repository()
        # Without policy-rc.d, the packages start and stop services as on any server.
        script = """
            mkdir -p /srv/packages; tar -xC /srv/packages; chmod -R a+rX /srv/packages
            rm -f /usr/sbin/policy-rc.d /etc/apt/sources.list.d/*
            echo 'deb [trusted=yes] file:/srv/packages ./' >/etc/apt/sources.list
        """
        for host in cluster.hosts:
            subprocess.run((LAB, "exec", host, "sh", "-ec", script), input=repository, check=True)
            if cluster.status(host)["server_version"] != 150000 + minor(self.old):
                self.maintain(host, self.old)
                cluster.on(host, "systemctl", "stop", "postgresql")
        self.former = cluster.leader()
        self.replicas = [host for host in cluster.hosts if host != self.former]

    def inputs(self, writer):
        self.cluster.on(self.replicas[0], "touch", INTERRUPTED)
        return {}

    def maintain(self, host, build=None):
        self.cluster.on(host, "rm", "-f", INTERRUPTED)
        self.cluster.on(host, *APT, "update")
        self.cluster.on(host, *APT, "install", *self.packages(build or self.new))
        super().maintain(host)

    def assert_running(self, *builds):
        assert self.cluster.each("server_version") == [150000 + minor(build) for build in builds]

    def verify(self):
        self.assert_running(*[self.new] * 3)
        self.assert_order()

    def verify_despite(self, lost):
        for host in set(self.cluster.hosts) - {lost}:
            assert self.cluster.status(host)["server_version"] == 150000 + minor(self.new)

    def afterwards(self):
        cluster = self.cluster
        for host in cluster.hosts:
            assert cluster.on(host, "systemctl", "is-active", "postgresql", status=3) == "inactive"
        started = cluster.each("postmaster_start_time")
        assert "nothing newer was installed" in cluster.start("update", status=1)
        old, new = (f"15.{minor(build)}" for build in (self.old, self.new))
        assert f"not {old}" in cluster.start("update", status=1, version=old, install="true")
        cluster.refuses("needs patroni/upgrade", "update", version="16.1")
        cluster.start("update", version=new)
        assert cluster.each("postmaster_start_time") == started

        # One replica goes back. A new run updates it alone, with a command of its own.
        timeline = cluster.timeline()
        cluster.start("update", f"--limit={self.former}", version=old)
        self.assert_running(*(self.old if h == self.former else self.new for h in cluster.hosts))
        cluster.start("update", install=" ".join((*APT, "install", *self.packages(self.new))))
        self.assert_running(*[self.new] * 3)
        assert cluster.timeline() == timeline
