"""Runs vendors' procedures on their software, with a kill and a resume.

The hosts are sshd on loopback addresses. The software is unpacked from Debian by lab/debian, which
needs root. Each result is verified in the software itself.
"""

import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import time
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
PACKAGES = (
    "mariadb-server-core mariadb-client-core knot knot-dnsutils knot-dnssecutils nats-server jq"
)
PASSWORD = "port-of-call"


def debian(suite, packages):
    command = [HERE.parents[1] / "lab/debian", suite, *packages.split()]
    return pathlib.Path(subprocess.check_output(command, text=True).strip())


def wait_for(what, condition):
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, subprocess.CalledProcessError):
            if condition():
                return
        time.sleep(0.2)
    raise AssertionError(f"timed out: {what}")


def expect(what, actual, wanted):
    if actual != wanted:
        raise AssertionError(f"{what}: {actual!r} instead of {wanted!r}")


class Host:
    """An sshd with an address and a directory of its own."""

    def __init__(self, lab, name, address):
        self.lab, self.name, self.address = lab, name, address
        self.directory = lab.directory / name
        self.directory.mkdir()
        variables = {**lab.variables, "XDG_STATE_HOME": self.directory / "state"}
        (self.directory / "sshd_config").write_text(
            f"ListenAddress {address}:2222\nHostKey {lab.directory}/host\nPidFile none\n"
            f"AuthorizedKeysFile {lab.directory}/identity.pub\nStrictModes no\nUsePAM no\n"
            "PasswordAuthentication no\nKbdInteractiveAuthentication no\nLogLevel ERROR\n"
            f"SetEnv {' '.join(f'{key}={value}' for key, value in variables.items())}\n"
        )
        self.start("/usr/sbin/sshd", "-D", "-e", "-f", "sshd_config")
        wait_for("sshd", lambda: socket.create_connection((address, 2222)).close() is None)

    def start(self, *command):
        with open(self.directory / "log", "ab") as log:
            self.lab.servers.append(
                subprocess.Popen(
                    command, cwd=self.directory, env=self.lab.environment, stdout=log, stderr=log
                )
            )

    def run(self, *command):
        return subprocess.check_output(
            command,
            cwd=self.directory,
            env=self.lab.environment,
            text=True,
            stderr=subprocess.STDOUT,
        ).strip()


class Lab:
    def __init__(self, reprise, directory):
        self.reprise, self.directory, self.servers = reprise, directory, []
        self.software = debian("bookworm", PACKAGES)
        self.variables = {
            "PATH": f"{self.software}/usr/bin:{self.software}/usr/sbin:/usr/sbin:/usr/bin",
            "LD_LIBRARY_PATH": ":".join(map(str, self.software.glob("usr/lib/*-linux-gnu"))),
            "REPRISE_PORTS": str(directory),
        }
        self.environment = {**os.environ, **self.variables}
        for name in ("identity", "host"):
            subprocess.run(
                ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / name], check=True
            )

    def hosts(self, **services):
        network = f"127.{random.randrange(1, 255)}.{random.randrange(255)}"
        hosts = [Host(self, name, f"{network}.{n}") for n, name in enumerate(services, 1)]
        key = (self.directory / "host.pub").read_text()
        (self.directory / "known_hosts").write_text(
            "".join(f"[{host.address}]:2222 {key}" for host in hosts)
        )
        (self.directory / "servers.tsv").write_text(
            "name\taddress\tport\tuser\tdirectory\tservices\n"
            + "".join(
                f"{h.name}\t{h.address}\t2222\troot\t{h.directory}\t{services[h.name]}\n"
                for h in hosts
            )
        )
        return hosts

    def kill_and_resume(self, runbook, step, **inputs):
        """Kills the engine as it starts the action of `step`, and requires that no action runs twice."""
        environment = {
            **os.environ,
            "MARIADB_PASSWORD": PASSWORD,
            "REPRISE_STATE": str(self.directory / "journal"),
        }
        command = [self.reprise, "run", HERE / f"{runbook}.runbook", "--json", "--yes"]
        command += [f"--input={name}={value}" for name, value in inputs.items()]
        command += ["--inventory=servers.tsv", "--identity=identity", "--known-hosts=known_hosts"]
        options = {"cwd": self.directory, "env": environment, "text": True}
        with subprocess.Popen(command, stdout=subprocess.PIPE, **options) as engine:
            for event in map(json.loads, engine.stdout):
                if event["event"] == "attemptStarted" and event["task"]["step"].endswith(step):
                    engine.kill()
                    break
        if engine.returncode != -signal.SIGKILL:
            subprocess.run([self.reprise, "show"], check=False, **options)
            raise AssertionError(f"{runbook} ended with {engine.returncode} before {step}")
        subprocess.run([self.reprise, "resume", "--yes"], check=True, **options)
        shown = subprocess.check_output([self.reprise, "show", "--json"], **options)
        killed = [
            task for task in map(json.loads, shown.splitlines()) if task["step"].endswith(step)
        ]
        expect(f"attempts of {step}", {task["attempts"] for task in killed}, {1})

    def close(self):
        """Also ends the servers that a runbook has started, which have this lab's mark."""
        for server in self.servers:
            server.kill()
            server.wait()
        mark = f"REPRISE_PORTS={self.directory}".encode()
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if mark in (process / "environ").read_bytes().split(b"\0"):
                    os.kill(int(process.name), signal.SIGKILL)


def mariadb_switchover(lab):
    def sql(host, statements):
        return host.run(
            "mariadb", "--no-defaults", "-S", "socket", "-u", "root", "-BN", "-e", statements
        )

    hosts = old, new, other = lab.hosts(db1="mariadb", db2="mariadb", db3="mariadb")
    base = ["--no-defaults", f"--basedir={lab.software}/usr", "--innodb-log-file-size=8M"]
    old.run("mariadb-install-db", *base, f"--datadir={old.directory}/data", "--skip-test-db")
    for host in (new, other):
        shutil.copytree(old.directory / "data", host.directory / "data")
    for number, host in enumerate(hosts, 1):
        host.start(
            "mariadbd", *base, "--user=root", f"--datadir={host.directory}/data",
            f"--socket={host.directory}/socket", f"--bind-address={host.address}", "--skip-name-resolve",
            f"--server-id={number}", "--log-bin=binlog", "--log-slave-updates", "--gtid-strict-mode",
        )  # fmt: skip
    for host in hosts:
        wait_for("MariaDB", lambda host=host: sql(host, "SELECT 1"))
    sql(
        old,
        f"CREATE USER admin IDENTIFIED BY '{PASSWORD}'; GRANT ALL ON *.* TO admin;"
        "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY);"
        "INSERT INTO shop.orders VALUES (1)",
    )
    for host in (new, other):
        sql(
            host,
            f"SET GLOBAL read_only = 1; CHANGE MASTER TO MASTER_HOST = '{old.address}', MASTER_USER = 'admin',"
            f"MASTER_PASSWORD = '{PASSWORD}', MASTER_USE_GTID = slave_pos; START SLAVE",
        )
        wait_for("replication", lambda host=host: sql(host, "SELECT id FROM shop.orders") == "1")

    lab.kill_and_resume("mariadb-switchover", "promote", candidate=new.name)

    expect("read_only", [sql(host, "SELECT @@read_only") for host in hosts], ["1", "0", "1"])
    expect("the new primary's source", sql(new, "SHOW SLAVE STATUS"), "")
    sql(new, "INSERT INTO shop.orders VALUES (2)")
    for host in (old, other):
        wait_for("the new row", lambda host=host: sql(host, "SELECT id FROM shop.orders") == "1\n2")


def knot_record(lab):
    def lookup(host, *question):
        return host.run("kdig", f"@{host.address}", "-p", "5353", "+short", *question)

    roles = {"ns0": "knot-primary", **{f"ns{n}": "knot-secondary" for n in range(1, 5)}}
    hosts = lab.hosts(**roles)
    primary = hosts[0]
    (primary.directory / "shop.test.zone").write_text(
        "@ 300 SOA ns admin 1 86400 900 691200 300\n@ 300 NS ns\nns 300 A 127.0.0.1\nwww 300 A 127.0.0.10\n"
    )
    for host in hosts:
        role = "acl: transfer\n    zonefile-load: difference-no-serial\n    journal-content: all"
        (host.directory / "knot.conf").write_text(
            f"server:\n  rundir: {host.directory}\n  listen: {host.address}@5353\n"
            f"database:\n  storage: {host.directory}\n"
            f"remote:\n  - id: primary\n    address: {primary.address}@5353\n"
            "acl:\n  - id: transfer\n    address: 127.0.0.0/8\n    action: transfer\n"
            f"zone:\n  - domain: shop.test.\n    storage: {host.directory}\n"
            f"    {role if host is primary else 'master: primary'}\n"
        )
        host.start("knotd", "-c", "knot.conf")
        wait_for("the zone", lambda host=host: lookup(host, "www.shop.test") == "127.0.0.10")

    lab.kill_and_resume(
        "knot-record", "record", zone="shop.test.", label="www", target="127.0.0.20"
    )

    expect("addresses", {lookup(host, "www.shop.test") for host in hosts}, {"127.0.0.20"})
    expect("different SOA records", len({lookup(host, "shop.test", "SOA") for host in hosts}), 1)
    status = primary.run("knotc", "-c", "knot.conf", "-e", "zone-status", "shop.test", "+freeze")
    expect("the zone's status", status, "[shop.test.] freeze: - | XFR-freeze: -")


def nats_upgrade(lab):
    def monitor(host, page):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{host.address}:8222/{page}", timeout=10) as response:
            return json.load(response)

    def request(host, subject, body=""):
        with socket.create_connection((host.address, 4222), 10) as connection:
            connection.sendall(
                f'CONNECT {{"verbose":false}}\r\nSUB reply 1\r\nPUB {subject} reply {len(body)}\r\n{body}\r\n'.encode()
            )
            lines = connection.makefile()
            next(line for line in lines if line.startswith("MSG"))
            return json.loads(next(lines))

    program = debian("trixie", "nats-server") / "usr/sbin/nats-server"
    hosts = lab.hosts(n1="nats", n2="nats", n3="nats")
    routes = ", ".join(f'"nats://{host.address}:6222"' for host in hosts)
    for host in hosts:
        shutil.copy(lab.software / "usr/sbin/nats-server", host.directory)
        (host.directory / "nats.conf").write_text(
            f'server_name: {host.name}\nlisten: "{host.address}:4222"\nhttp: "{host.address}:8222"\n'
            f'pid_file: "{host.directory}/nats.pid"\njetstream {{ store_dir: "{host.directory}" }}\n'
            f'cluster {{ name: east, listen: "{host.address}:6222", routes: [{routes}] }}\n'
        )
        host.run(
            "start-stop-daemon",
            "--start",
            "--background",
            "--exec",
            host.directory / "nats-server",
            "--",
            "-c",
            host.directory / "nats.conf",
        )
    for host in hosts:
        wait_for("NATS", lambda host=host: monitor(host, "healthz"))
    stream = json.dumps({"name": "ORDERS", "subjects": ["orders"], "num_replicas": 3})
    wait_for(
        "a stream", lambda: "error" not in request(hosts[0], "$JS.API.STREAM.CREATE.ORDERS", stream)
    )
    expect("the first message", request(hosts[0], "orders", "before").get("seq"), 1)
    leader = monitor(hosts[0], "jsz")["meta_cluster"]["leader"]
    version = hosts[0].run(program, "--version").rpartition("v")[2]
    expect("an upgrade is needed", monitor(hosts[0], "varz")["version"] != version, True)

    lab.kill_and_resume("nats-upgrade", "follower/start", program=program)

    expect("versions", {monitor(host, "varz")["version"] for host in hosts}, {version})
    expect(
        "the last to start",
        max(hosts, key=lambda host: monitor(host, "varz")["start"]).name,
        leader,
    )
    wait_for("the stream", lambda: "error" not in request(hosts[0], "$JS.API.STREAM.INFO.ORDERS"))
    expect("the next message", request(hosts[0], "orders", "after").get("seq"), 2)


PORTS = {
    "mariadb-switchover": mariadb_switchover,
    "knot-record": knot_record,
    "nats-upgrade": nats_upgrade,
}
