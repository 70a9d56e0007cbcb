"""One cell of the failure matrix of the maintenance runbooks. cells.py lists them.

The cluster is in synchronous mode, and has a writing client. The fault strikes as the step begins or,
for `STEP+`, when it first prints. From then on the test does only what the screen says.
"""

import json
import re
import shlex
import signal
import subprocess
import tempfile
import time
from datetime import datetime

from lab_cluster import LAB, eventually, run
from pools import POOLERS, psql
from primaries import PrimaryWatch
from procedure import load
from writer import Writer

# It changes nothing, so it does not state the cluster's condition. The operator asks for that.
OBSERVER = "verify-backup"
# Without a standby from this step on, the loss of the leader loses writes.
UNREPLICATED = {"upgrade": "start", "restore": "replace/halt"}
OPTIONS = ("--reconnect-for=15s",)
MOST_COMMANDS = 5
# None of this is true when a cell begins, so a run that succeeds must not end with it.
WORSE = "NOWHERE|SEVERAL|whether writes|PAUSED|CHANGED|DCS can't|disk is full|not streaming"
ARCHIVE_CHECK = ("pgbackrest", "--stanza=main", "check")


def procedure_of(name, cluster):
    module = "switchover_synchronous" if name == "switchover" else name.replace("-", "_")
    procedure = load(module, cluster)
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
        print(screen)
        words = " ".join(screen.split())
        assert "Writes are accepted" in words or "whether writes are" in words, screen
        if not self.is_removed and any(sign in words for sign in self.fault.signs):
            self.fault.remove()
            self.is_removed = True

    def next_command(self):
        screen = self.screens[-1]
        if doubt := re.search(r" \(fails\)\n +Decide +(reprise .*?)\s+start it again", screen):
            return doubt[1]
        offers = re.findall(r"(?m)(?:^|:) +((?:reprise|patronictl) .*)$", screen)
        offers = [one for one in offers if not re.search("--adopt|--rewind|lasting-check", one)]
        assert all("--state" in c for c in offers if c.startswith("reprise resume")), screen
        if "If pg1 is lost for good" in screen:
            assert len({c for c in offers if "--without" in c}) == 1, screen
        for_the_lost = [
            c for c in offers if re.search(f"--without {self.fault.lost}|^patronictl", c)
        ]
        words = " ".join(screen.lower().split())
        if "skip this rollback" in words:
            return self.shown(offers, "reprise resume .*--skip-rollback.*")
        if self.fault.lost and for_the_lost:
            return for_the_lost[0]
        assert "edit the runbook" not in words, screen
        if self.fault.lost and "if a host is lost, roll back" in words and not self.typed[1:]:
            if option := re.search(r"roll back with (--[a-z-]+)", words):
                return f"{offers[-1].replace('resume', 'rollback', 1)} {option[1]}"
            return self.rollback_among(offers)
        is_fixed = not self.fault.lost and "resume when that is fixed" in words
        if "start a new run" in words and (not is_fixed or "is the leader now" in words):
            return None
        return next((c for c in reversed(offers) if c.startswith("reprise resume")), None)

    def rollback_among(self, offers):
        """The runbook's own command, or else the one to which the screen points."""
        if own := [c for c in offers if c.startswith("reprise rollback")]:
            return own[0]
        return self.shown(offers, "reprise rollback .*")

    def shown(self, offers, pattern):
        run = next(c for c in offers if c.startswith("reprise show")).split()[2]
        return re.search(pattern, self.cluster.reprise("show", run).stdout)[0]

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
        self.fault = fault(cluster)
        self.operator = Operator(cluster, self.fault, name == OBSERVER)
        self.attempts, self.struck = set(), None

    def is_due(self, event):
        if event["event"] == "attemptStarted" and event["task"]["step"] == self.step.rstrip("+"):
            self.attempts.add(event["attempt"]["key"])
            return not self.step.endswith("+")
        return event["event"] == "outputReceived" and event["key"] in self.attempts

    def start(self, inputs):
        if self.name == OBSERVER:
            # It would choose pg2, which no fault strikes.
            inputs = {**inputs, "member": "pg3"}
        arguments = self.cluster.arguments(self.runbook, {**inputs, "patience": "40s"})
        with tempfile.TemporaryFile("w+") as screen:
            command = self.cluster.command(*arguments, *OPTIONS, "--json")
            pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": screen}
            with subprocess.Popen(command, text=True, **pipes) as engine:
                try:
                    for event in map(json.loads, engine.stdout):
                        if self.is_due(event) and not self.struck:
                            self.strike(engine)
                        last = datetime.fromisoformat(event["time"]).timestamp()
                    engine.wait()
                finally:
                    engine.kill()
            screen.seek(0)
            errors = screen.read()
        self.operator.read(errors + self.cluster.reprise("show", self.runbook, status=None).stdout)
        assert self.struck, f"the fault never fired: the run did not reach {self.step}"
        assert last >= self.struck, "the fault came after the run had ended"

    def strike(self, engine):
        """Holds the engine still meanwhile: a short run could end before a slow fault takes effect."""
        engine.send_signal(signal.SIGSTOP)
        self.fault.strike()
        self.struck = time.time()
        engine.send_signal(signal.SIGCONT)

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

    def check_service(self, leader, screen):
        """What the runbook's own probes promise, as seen from outside."""
        cluster, hosts = self.cluster, set(self.cluster.hosts) - {self.fault.lost}
        if self.fault.signs and not self.operator.is_removed:
            return
        cluster.assert_serves(leader)
        if "pools" in self.procedure.lab.get("LAB_VARIANTS", ""):
            for host in hosts.intersection(POOLERS):
                write = psql(host, "postgres", "CREATE TEMP TABLE probe () ON COMMIT DROP")
                eventually(lambda write=write: run(LAB, "run", *write, timeout=90), 60)
        for host in hosts - {leader}:
            if re.search(rf"{host} (replica|sync standby) \S+ \d+ \w+ streaming", screen):
                eventually(
                    lambda host=host: (
                        cluster.sql(host, "SELECT status FROM pg_stat_wal_receiver") == "streaming"
                    ),
                    60,
                )

    def check_success(self, screen):
        if self.name == "restore" and self.fault.lost:
            # This keeps the lost replica from being promoted with the former data.
            screen = screen.replace("check_timeline is still CHANGED", "")
        assert not re.search(WORSE, screen), screen
        if self.fault.lost:
            assert any("--without" in one for one in self.operator.typed), (
                "a host was dropped unasked"
            )
            return
        assert "A failover would work now" in screen, screen
        is_current = {}
        for event in self.cluster.events(self.runbook):
            if event["event"] == "ownerTook":
                is_current = dict.fromkeys(is_current, False)
            is_asking = event["event"] in ("attemptStarted", "rechecked")
            if is_asking and "serving/probe" in event["task"]["step"]:
                is_current[event["task"]["host"]] = True
        assert is_current and all(is_current.values()), f"probed before a resume: {is_current}"

    def run(self):
        """In a lab that is prepared. Returns the condition of the cluster and the state of the run."""
        cluster, operator = self.cluster, self.operator
        cluster.configure(synchronous_mode=True, synchronous_mode_strict=False)
        eventually(lambda: any(cluster.each("sync_standby")))
        with Writer(cluster) as writer, PrimaryWatch(cluster) as watch:
            self.start(self.procedure.inputs(writer))
            operator.carry_on()
            assert len(operator.typed) < MOST_COMMANDS, (
                "the screen's commands lead nowhere\n"
                + cluster.start("diagnose", *OPTIONS, status=None)
            )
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
                if not config.get("pause"):
                    self.check_service(leader, screen)
                ending = "serving, but paused" if config.get("pause") else "serving"
            else:
                assert re.search("NOWHERE|UNKNOWN|DCS can't", screen), screen
                ending = "not serving, as the screen says"
            assert not watch.overlaps(), watch.overlaps()
        self.procedure.check_ending(self.fault.lost)
        state = json.loads(cluster.reprise("report", self.runbook, "--format=json").stdout)["state"]
        if state == "succeeded":
            self.procedure.verify_despite(self.fault.lost)
            if self.name == OBSERVER:
                assert "restores, on pg3" in screen, screen
            else:
                self.check_success(screen)
            for leftover in self.procedure.leftovers(leader):
                assert re.search(leftover, screen), screen
        else:
            assert operator.is_removed or not self.fault.signs, "no screen has named the fault"
            assert state != "rollbackFailed", screen
            assert not re.search(r"✗ the rollback of \S*handover/back/", screen), screen
            if state == "rolledBack" or "its changes were rolled back" in screen:
                self.procedure.verify_undone(self.fault.lost)
        typed = "; ".join(operator.typed) or "nothing"
        print(
            f"{ending}; the run is {state}; longest outage {writer.outage():.0f} s; typed {typed}"
        )
        return ending, state
