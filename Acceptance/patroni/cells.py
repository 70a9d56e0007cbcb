"""The cells of the failure matrix: each state that a scenario takes the cluster through, with each fault.

`test_without_a_fault` derives the steps from a real run, and with RECORD=1 saves them in steps/.
A cell fails if its fault never fires.
"""

import fnmatch
from pathlib import Path

from faults import FAULTS
from lab_cluster import actions

RECORDED = Path(__file__).parent / "steps"
# Like a read-only step, these leave the cluster as the next step finds it. Patterns of PROCEDURE:STEP.
INERT = """*/checkpoint upgrade:estimate upgrade:indexes upgrade:analyze *:rejoined/resume
    add-member:vote remove-member:announce remove-member:retention configure:*/limits
    configure:*/watch""".split()
# These also get a cell for the moment at which they first print: a replica has the new data and does
# not stream yet, or the pools are paused.
MIDWAY = (
    "upgrade:rejoined/clone",
    "configure:apply/change/restarts/leader",
    "switchover-pooled:change/handover/switch",
)
# `resumed` needs a pause to end. Only these steps begin during one: the first replica that has
# the new data ends it.
PAUSED = {
    "upgrade": """convert/configure convert/pg-upgrade start rejoined/clone rejoined/clone+
        archiving/configure archiving/stanza""".split(),
    "restore": "replace/halt replace/stop start rejoined/clone".split(),
}


def derived_steps(name, events):
    """The steps whose action ran, and the last probe of the service, which meets the final state."""
    steps = {start["task"]["step"] for start, _ in actions(events)}
    steps = {
        one for one in steps if not any(fnmatch.fnmatchcase(f"{name}:{one}", p) for p in INERT)
    }
    started = [e["task"]["step"] for e in events if e["event"] == "attemptStarted"]
    steps.update([one for one in started if one.endswith("/probe")][-1:])
    return sorted(steps | {one + "+" for one in steps if f"{name}:{one}" in MIDWAY})


STEPS = {file.stem: file.read_text().split() for file in sorted(RECORDED.glob("*.txt"))}
CELLS = [
    f"{name}:{step}:{fault}"
    for name, steps in STEPS.items()
    for step in steps
    for fault in FAULTS
    if fault != "resumed" or step in PAUSED.get(name, ())
]
