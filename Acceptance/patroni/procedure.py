import importlib
from pathlib import Path

from lab_cluster import BUSY

NAMES = sorted(file.stem for file in Path(__file__).parent.glob("procedures/*.py"))


def load(name, cluster):
    return importlib.import_module("procedures." + name).Procedure(cluster)


class Base:
    """What maintenance.py needs to know about a runbook. Each module of procedures/ has a
    subclass named Procedure. The methods are called in the order in which they are written."""

    runbook = ""
    # Variables for `lab up`.
    lab = BUSY
    # How many timelines the run must add; None if that is left to `verify`.
    switchovers = 1
    # The engine is killed after this many events.
    stride = 25
    # Whether it is also killed early in every task.
    kills_every_task = True

    def __init__(self, cluster):
        self.cluster = cluster

    def unavailable(self):
        """The reason, if this machine can't get what the procedure needs."""

    def prepare(self):
        """Sets the cluster up, before the client starts. The matrix saves the result: it must
        survive a restart, and the attributes that it sets must be JSON."""

    def inputs(self, writer):
        """The run's inputs. The client is writing."""
        return {}

    # by_hand(self, inputs) does the runbook's work with the usual commands, for `measure`.
    by_hand = None

    def verify(self):
        """Asserts the end state, as soon as the run has ended."""
        raise NotImplementedError

    def verify_despite(self, lost):
        """For failures.py: what a run that says it has succeeded must have done. `lost` is the host
        that is gone for good, if any."""

    def leftovers(self, leader):
        """For failures.py: patterns for what such a run has left, and must mention."""
        return []

    def verify_undone(self, lost):
        """For failures.py: what must hold if the run says that its changes were rolled back."""

    def check_ending(self, lost):
        """For failures.py: what must hold however the run has ended."""

    def discarded_since(self, leader):
        """The time from which the run discards writes on purpose, if it has."""

    def kept(self, writer):
        """The ids of the writes that every member must have. The client has stopped."""
        return set(writer.acknowledged)

    def afterwards(self):
        """Further tests in the same lab, such as a rollback. Not called by `measure`."""
