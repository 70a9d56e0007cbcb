"""The cluster of lab/patroni, as a test sees it."""

import contextlib
import json
import os
import subprocess
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAB = ROOT / "lab/patroni/lab"
BUSY = {"LAB_VARIANTS": "busy"}


def run(*command, status=0, **options):
    options.setdefault("input", "")
    done = subprocess.run(command, capture_output=True, text=True, **options)
    assert status in (None, done.returncode), f"{command}\n{done.stdout}{done.stderr}"
    return done


def eventually(condition, seconds=240):
    """Waits until condition() is true and raises no AssertionError, and returns its value."""
    deadline, problem = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            if value := condition():
                return value
        except AssertionError as error:
            problem = error
        time.sleep(0.5)
    raise AssertionError(f"timeout: {condition}") from problem


def said(text):
    print(text)
    return " ".join(text.split())


def actions(events):
    """The first and last event of each attempt that ran an action."""
    starts = {e["attempt"]["key"]: e for e in events if e["event"] == "attemptStarted"}
    ends = [e for e in events if e["event"] == "exchangeEnded" and "status" in e["end"]]
    return [(starts[end["key"]], end) for end in ends]


class Cluster:
    def __init__(self, reprise):
        self.program = os.path.abspath(reprise)
        self.directory = Path(os.environ["PATRONI_LAB"])
        self.inventory = self.directory / "hosts.txt"
        self.hosts = []
        # The hosts that have the software, but were no members when the lab came up.
        self.spares = []
        # The primary's host, if this is a standby cluster.
        self.upstream = None

    @contextlib.contextmanager
    def running(self, variables, *saved):
        """A lab that is up already is used as it is, and stays up."""
        is_new = not self.directory.exists()
        try:
            if is_new:
                run(LAB, "up", *saved, env={**os.environ, **variables})
            self.inventory = self.directory / "hosts.txt"
            self.hosts, self.spares = (
                [line.split("@")[1] for line in file.read_text().split()]
                for file in (self.inventory, self.directory / "spares.txt")
            )
            yield
        finally:
            if is_new:
                run(LAB, "down")

    def list_in_inventory(self, *hosts):
        """For the runs that start from now on."""
        self.inventory = self.directory / "listed.txt"
        self.inventory.write_text("".join(f"admin@{host}\n" for host in hosts))

    @property
    def all_hosts(self):
        return list(dict.fromkeys(self.hosts + self.spares))

    def on(self, host, *command, **options):
        return run(LAB, "exec", host, *command, **options).stdout.strip()

    def sql(self, host, statement, database="postgres"):
        psql = ("psql", "-XAtq", "-h", "/run/postgresql", "-d", database, "-c", statement)
        return self.on(host, "env", "-C", "/", "runuser", "-u", "postgres", "--", *psql)

    def rest(self, host, path, method="GET", body=None):
        data = () if body is None else ("-d", json.dumps(body))
        login = ("-u", "patroni:lab-rest-password")
        url = f"https://{host}:8008{path}"
        return self.on(host, "curl", "-fsS", *login, "-X", method, *data, url)

    def status(self, host):
        return json.loads(self.rest(host, "/patroni"))

    def configure(self, **changes):
        self.rest(self.hosts[0], "/config", "PATCH", changes)

    def each(self, key):
        return [self.status(host).get(key) for host in self.hosts]

    def edit(self, host, expression):
        """Changes a member's configuration file with sed, and reloads it."""
        self.on(host, "sed", "-i", expression, "/etc/patroni/patroni.yml")
        self.on(host, "systemctl", "try-reload-or-restart", "patroni")

    def leader(self):
        """The host of the leader, once all the others stream from it."""

        def settled():
            statuses = {host: self.status(host) for host in self.hosts}
            leaders = [h for h in self.hosts if statuses[h]["role"] != "replica"]
            assert len(leaders) == 1, statuses
            self.rest(leaders[0], "/leader")
            senders = statuses[leaders[0]].get("replication", [])
            standbys = [one for one in senders if not one["application_name"].startswith("pg_")]
            streaming = [sender for sender in standbys if sender["state"] == "streaming"]
            assert len(streaming) == len(self.hosts) - 1, statuses
            return leaders[0]

        return eventually(settled)

    def assert_serves(self, leader):
        """A commit returns, and its WAL reaches the archive."""
        self.sql(leader, "CREATE TEMP TABLE probe ()")
        segment = self.sql(leader, "SELECT pg_walfile_name(pg_switch_wal())")
        waiting = f"SELECT name FROM pg_ls_archive_statusdir() WHERE name = '{segment}.ready'"
        eventually(lambda: not self.sql(leader, waiting), 90)

    def timeline(self):
        return self.status(self.leader())["timeline"]

    def command(self, *arguments):
        return (LAB, "run", self.program, *arguments, f"--state={self.directory}/runs")

    def reprise(self, *arguments, status=0):
        return run(*self.command(*arguments), status=status)

    def arguments(self, runbook, inputs):
        """The arguments of `reprise` that start a runbook."""
        given = [f"--input={name}={value}" for name, value in inputs.items()]
        file = ROOT / f"runbooks/patroni/{runbook}.runbook"
        return ("run", file, "--yes", f"--inventory={self.inventory}", *given)

    def start(self, runbook, *options, status=0, **inputs):
        """Runs a runbook to its end, and returns what it printed."""
        done = self.reprise(*self.arguments(runbook, inputs), *options, status=status)
        return done.stdout + done.stderr

    def refuses(self, reason, runbook, *options, **inputs):
        """The run must fail for that reason, before any action."""
        text = self.start(runbook, *options, status=1, **inputs)
        assert reason in " ".join(text.split()), text
        assert not actions(self.events(runbook)), text
        return text

    def refuses_input(self, reason, runbook, *options, **inputs):
        """A resume would be refused again, so the screen must offer a new run."""
        text = self.refuses(reason, runbook, *options, **inputs)
        assert "After fixing it, start again:" in text, text
        assert "reprise resume" not in " ".join(text.split()).partition(reason)[2], text
        return text

    def diagnosis(self):
        """The JSON document of a new one."""
        self.start("diagnose", status=None)
        report = json.loads(self.reprise("report", "diagnose", "--format=json").stdout)
        return next(json.loads(one["value"]) for one in report["outputs"] if one["name"] == "json")

    def events(self, name):
        history = self.reprise("history", name, "--events", "--json").stdout
        return [json.loads(line) for line in history.splitlines()]
