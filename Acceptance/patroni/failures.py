"""failures.py REPRISE [PROCEDURE[:STEP:FAULT]]...: the failure matrix of the maintenance runbooks.

Each cell gets a new lab in $PATRONI_LAB, in synchronous mode and with a writing client. The fault
strikes as the step begins or, for `STEP+`, when it first prints. From then on the test does only what the screen says. A PROCEDURE alone
stands for all its cells, and no argument for all procedures. SCREENS=1 prints what the operator saw.
"""

import importlib
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from datetime import datetime

from faults import FAULTS
from lab_cluster import Cluster, eventually
from primaries import PrimaryWatch
from writer import Writer

PROCEDURES = ("switchover", "restart", "update", "upgrade", "restore")
PROCEDURES += ("configure", "switchover-pooled")
PROCEDURES += ("add-member", "remove-member", "verify-backup")
# It changes nothing, so it does not state the cluster's condition. The operator asks for that.
OBSERVER = "verify-backup"
# Without a standby from this step on, the loss of the leader loses writes.
UNREPLICATED = {"upgrade": "start", "restore": "replace/halt"}
OPTIONS = ("--reconnect-for=15s",)
MOST_COMMANDS = 5
ARCHIVE_CHECK = ("pgbackrest", "--stanza=main", "check")


def procedure_of(name, cluster):
    module = "switchover_synchronous" if name == "switchover" else name.replace("-", "_")
    procedure = importlib.import_module("procedures." + module).Procedure(cluster)
    procedure.databases = []
    return procedure


class Operator:
    """Reads the screen, and types what it offers."""

    def __init__(self, cluster, fault, diagnoses=False):
        self.cluster, self.fault, self.diagnoses = cluster, fault, diagnoses
        self.screens, self.typed = [], []
        self.is_removed = False

    def read(self, screen):
        if self.diagnoses:
            found = self.cluster.start("diagnose", *OPTIONS, status=None)
            screen = re.sub(r"(?m)^.*(reprise |new run).*$", "", found) + screen
        self.screens.append(screen)
        if os.environ.get("SCREENS"):
            print(screen)
        words = " ".join(screen.split())
        assert "Writes are accepted" in words or "whether writes are" in words, screen
        if not self.is_removed and any(sign in words for sign in self.fault.signs):
            self.fault.remove()
            self.is_removed = True

    def next_command(self):
        screen = self.screens[-1]
        offers = re.findall(r"(?m)(?:^|:) +((?:reprise|patronictl) .*)$", screen)
        offers = [command for command in offers if "--adopt" not in command]
        for_the_lost = [c for c in offers if f"--without {self.fault.lost}" in c or "failover" in c]
        if self.fault.lost and for_the_lost:
            return for_the_lost[0]
        if "start a new run" in " ".join(screen.split()):
            return None
        return next((c for c in reversed(offers) if c.startswith("reprise resume")), None)

    def carry_on(self):
        while len(self.typed) < MOST_COMMANDS and (command := self.next_command()):
            self.typed.append(re.sub(r" --state \S+", "", command))
            program, *arguments = shlex.split(self.typed[-1])
            if program == "patronictl":
                self.cluster.on("pg2", program, *arguments, "--force")
                self.screens.append(self.screens[-1].replace(command, ""))
                continue
            done = self.cluster.reprise(*arguments, "--yes", *OPTIONS, status=None)
            self.read(f"$ {command}\n{done.stdout}{done.stderr}")


class Cell:
    def __init__(self, cluster, name, step, fault):
        self.cluster, self.name, self.step = cluster, name, step
        self.procedure = procedure_of(name, cluster)
        self.runbook = self.procedure.runbook
        self.fault = FAULTS[fault](cluster)
        self.operator = Operator(cluster, self.fault, name == OBSERVER)
        self.attempts, self.struck = set(), None

    def is_due(self, event):
        if event["event"] == "attemptStarted" and event["task"]["step"] == self.step.rstrip("+"):
            self.attempts.add(event["attempt"]["key"])
            return not self.step.endswith("+")
        return event["event"] == "outputReceived" and event["key"] in self.attempts

    def start(self, inputs):
        """Returns whether the run has reached the step."""
        arguments = self.cluster.arguments(self.runbook, {**inputs, "patience": "40s"})
        with tempfile.TemporaryFile("w+") as screen:
            command = self.cluster.command(*arguments, *OPTIONS, "--json")
            pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": screen}
            with subprocess.Popen(command, text=True, **pipes) as engine:
                for event in map(json.loads, engine.stdout):
                    if self.is_due(event) and not self.struck:
                        self.fault.strike()
                        self.struck = time.time()
            screen.seek(0)
            errors = screen.read()
        self.operator.read(errors + self.cluster.reprise("show", self.runbook, status=None).stdout)
        return self.struck is not None

    def began(self, step):
        """When the run first started that step."""
        events = self.cluster.events(self.runbook)
        starts = [e for e in events if e["event"] == "attemptStarted" and e["task"]["step"] == step]
        return datetime.fromisoformat(starts[0]["time"]).timestamp() if starts else float("inf")

    def serving_leader(self, writer):
        """Its host, or nothing."""
        wanted = len(writer.acknowledged) + 2
        try:
            eventually(lambda: len(writer.acknowledged) >= wanted, 60)
        except AssertionError:
            return None

        def leads(host):
            try:
                return self.cluster.sql(host, "SELECT pg_is_in_recovery()") == "f"
            except AssertionError:
                return False

        return eventually(lambda: next(filter(leads, self.cluster.all_hosts), None), 60)

    def check_writes(self, writer, leader):
        times = dict(writer.acknowledged)
        excused = []
        if since := self.procedure.discarded_since(leader):
            excused.append((since, self.began("start")))
        if self.fault.lost == "pg1" and self.name in UNREPLICATED:
            excused.append((self.began(UNREPLICATED[self.name]), self.struck + 1))
        lost = times.keys() - writer.stored(leader)
        lost = [n for n in lost if not any(start < times[n] < end for start, end in excused)]
        assert not lost, f"acknowledged writes were lost: {sorted(lost)}"

    def run(self):
        """Returns how the cell has ended."""
        cluster, operator = self.cluster, self.operator
        self.procedure.prepare()
        cluster.configure(synchronous_mode=True, synchronous_mode_strict=False)
        eventually(lambda: any(cluster.each("sync_standby")))
        with Writer(cluster) as writer, PrimaryWatch(cluster) as watch:
            if not self.start(self.procedure.inputs(writer)):
                return "the step is skipped"
            operator.carry_on()
            assert len(operator.typed) < MOST_COMMANDS, "the screen's commands lead nowhere"
            screen = " ".join(operator.screens[-1].split())
            if leader := self.serving_leader(writer):
                self.check_writes(writer, leader)
                config = json.loads(eventually(lambda: cluster.rest(leader, "/config"), 30))
                assert not config.get("pause") or "PAUSED" in screen, screen
                assert "synchronous_node_count" not in config or "CHANGED" in screen, screen
                assert "paused_pools" not in config or "may still be PAUSED" in screen, screen
                assert "member_slots_ttl" not in config or "CHANGED" in screen, screen
                if not config.get("pause") and self.name in UNREPLICATED:
                    eventually(lambda: self.procedure.postgres(leader, *ARCHIVE_CHECK) == "", 60)
                ending = "serving, but paused" if config.get("pause") else "serving"
            else:
                assert re.search("NOWHERE|UNKNOWN|DCS can't", screen), screen
                ending = "not serving, as the screen says"
            assert not watch.overlaps(), watch.overlaps()
        self.procedure.check_ending(self.fault.lost)
        state = json.loads(cluster.reprise("report", self.runbook, "--format=json").stdout)["state"]
        if state == "succeeded":
            self.procedure.verify_despite(self.fault.lost)
        typed = "; ".join(operator.typed) or "nothing"
        return (
            f"{ending}; the run is {state}; longest outage {writer.outage():.0f} s; typed {typed}"
        )


def cells_of(name, cluster):
    """The steps that do something on a host, from the runbook's own plan."""
    procedure = procedure_of(name, cluster)
    with cluster.running(procedure.lab):
        procedure.prepare()
        with Writer(cluster) as writer:
            _, file, _, *options = cluster.arguments(procedure.runbook, procedure.inputs(writer))
            rows = cluster.reprise("plan", file, *options, "--json").stdout.splitlines()
    steps = dict.fromkeys(json.loads(row)["step"] for row in rows)
    # Until it has looked at the cluster, a run has changed nothing and can state nothing.
    first = 0 if name == OBSERVER else list(steps).index("condition/state") + 1
    later = list(steps)[first:]
    # These only stand ready for a rollback.
    later = [step for step in later if "/undo/" not in step]
    # By then a replica has the new data, and does not stream yet.
    later += ["rejoined/clone+"] * (name == "upgrade")
    # The first thing that it prints is that the pools are paused.
    later += ["change/handover/switch+"] * (name == "switchover-pooled")
    later += ["apply/change/restarts/leader+"] * (name == "configure")
    return [f"{name}:{step}:{fault}" for step in later for fault in FAULTS]


def main(reprise, *names):
    # An exit takes the lab down.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    cluster, failures = Cluster(reprise), 0
    for given in names or PROCEDURES:
        if reason := procedure_of(given.partition(":")[0], cluster).unavailable():
            print(f"skipped: {given}: {reason}")
            continue
        for name in [given] if ":" in given else cells_of(given, cluster):
            cell = Cell(cluster, *name.split(":"))
            try:
                with cluster.running(cell.procedure.lab):
                    print(f"passed: {name}: {cell.run()}")
            except AssertionError as error:
                failures += 1
                print(*cell.operator.screens, f"FAILED: {name}: {error}", sep="\n")
    sys.exit(failures > 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
