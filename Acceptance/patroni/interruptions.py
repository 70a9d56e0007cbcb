"""Takes one run to its end, and kills and resumes it all along the way."""

import json
import os
import signal
import subprocess
import tempfile
import threading
from pathlib import Path

from lab_cluster import actions

# How long a task runs before its engine is killed.
HEAD_START = 0.3


class InterruptedRun:
    """Kills the engine after every `stride` events, as soon as an action prints something, and
    optionally early in every task."""

    def __init__(self, cluster, stride, every_task):
        self.cluster, self.stride, self.every_task = cluster, stride, every_task
        self.kills = 0
        self.events = []

    def complete(self, arguments):
        allowance = self.stride
        while True:
            before = len(self.events)
            status, errors = self.drive(arguments, crash_after=before + allowance)
            if not self.events and status == -signal.SIGKILL:
                # The kill came with the first commit, before anything was printed.
                self.events = self.cluster.events(Path(arguments[1]).stem)
            assert self.events, errors
            run = self.events[0]["run"]
            self.events = self.cluster.events(run)
            if self.events[-1]["event"] == "runEnded" or status != -signal.SIGKILL:
                break
            self.kills += 1
            # A resume has events of its own, which may use up the allowance.
            progressed = any(e["event"] == "taskEnded" for e in self.events[before:])
            allowance = self.stride if progressed else allowance * 2
            arguments = ("resume", run, "--yes")
        state = json.loads(self.cluster.reprise("report", run, "--format=json").stdout)["state"]
        assert state == "succeeded", errors + self.cluster.reprise("show", run, status=None).stdout
        started = [json.dumps(start["task"]) for start, _ in actions(self.events)]
        assert len(started) == len(set(started)), f"an action started twice: {started}"

    def drive(self, arguments, crash_after):
        timers = []
        with tempfile.TemporaryFile("w+") as errors:
            engine = subprocess.Popen(
                self.cluster.command(*arguments, "--json"),
                env={**os.environ, "REPRISE_CRASH_AFTER_EVENT": str(crash_after)},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
            )
            try:
                for line in engine.stdout:
                    if not line.endswith("\n"):
                        break
                    event = json.loads(line)
                    self.events.append(event)
                    if event["event"] == "outputReceived" and event["offset"] == 0:
                        engine.kill()
                    elif event["event"] == "attemptStarted" and self.is_first_attempt(event):
                        timers.append(threading.Timer(HEAD_START, engine.kill))
                        timers[-1].start()
                engine.wait()
            finally:
                for timer in timers:
                    timer.cancel()
                engine.kill()
            errors.seek(0)
            return engine.wait(), errors.read()

    def is_first_attempt(self, event):
        """A lasting output is read again after each kill, and would never get its time."""
        return self.every_task and event["attempt"]["number"] == 1

    def kills_in_flight(self):
        """Those between the start and the end of a task with an action."""
        spans = [range(start["sequence"], end["sequence"]) for start, end in actions(self.events)]
        resumes = [e["sequence"] for e in self.events if e["event"] == "ownerTook"]
        return sum(any(resume in span for span in spans) for resume in resumes)
