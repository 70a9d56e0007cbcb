"""The cells of the failure matrix: each step that a scenario reaches, with each fault that can strike.

A cell fails if its fault never fires. test_patroni_listing.py requires every step of the runbooks
to be in STEPS or in LEFT_OUT, and `test_without_a_fault` that a real run starts exactly the STEPS.
"""

from faults import FAULTS


def within(block, steps):
    return [f"{block}/{step}" for step in steps.split()]


STRATEGY = within("strategy", "choose describe")
RESTARTED = "ready restart back"
HANDOVER = "ready switch restore follow"
SUSPENDED = "suspended/pause suspended/unchanged suspended/checkpoint"
REJOINED = within("rejoined", "origin clone follow resume healthy archives")

STEPS = {
    "switchover": ["choose", "change/describe", *within("change/handover", HANDOVER)],
    "restart": [
        *STRATEGY,
        *within("replica", RESTARTED),
        *within("handover", HANDOVER),
        *within("leader", RESTARTED),
        "applied",
    ],
    "update": [
        *STRATEGY,
        *"packaged replica-packages/install".split(),
        *within("replica", RESTARTED),
        "compare",
        *within("last/handover", HANDOVER),
        "last/leader-packages/install",
        *within("last/leader", RESTARTED),
        "verify",
    ],
    "upgrade": [
        "describe",
        *within("convert", f"prepare expect copy logical find {SUSPENDED} configure pg-upgrade"),
        "start",
        *REJOINED,
        # By then a replica has the new data, and does not stream yet.
        "rejoined/clone+",
        "estimate",
        *within("archiving", "find configure stanza"),
        *"now/ask now/locate list extensions analyze back-up leftovers summary".split(),
    ],
    "restore": [
        "describe",
        *within("replace", f"recover {SUSPENDED} halt exclude stop"),
        "start",
        *REJOINED,
        *"now/ask now/locate back-up leftovers summary".split(),
    ],
    "configure": [
        *"plan validate weigh pools/reach apply/describe apply/same".split(),
        *within("apply/change", "write logins reloaded"),
        *within("apply/change/restarts", "replica leader leader+ tidy limits"),
        "apply/change/verify",
    ],
    "switchover-pooled": [
        *"choose change/pools/reach change/describe".split(),
        *within("change/handover", f"{HANDOVER} watching/watch released/release"),
        # The first thing that it prints is that the pools are paused.
        "change/handover/switch+",
    ],
    "add-member": [
        *"rank choose locate introduce derive pack fits configure".split(),
        *within("etcd", "enlist learn promote"),
        *"start vote relist follow".split(),
    ],
    "remove-member": [
        *"introduce choose describe assign stop gone expel relist".split(),
        *"slot retention dismiss settled summary".split(),
    ],
    "verify-backup": ["rank", "choose", "verify"],
}

# By reason, patterns of PROCEDURE:STEP.
LEFT_OUT = {
    "until it has looked at the cluster, a run has changed nothing and can state nothing": """
        *:found/* *:condition/* *:survey *:agree upgrade:choose restore:choose""",
    "a question starts no attempt: --yes answers it, and the next step begins": "*approve",
    "it only stands ready for a rollback": "*/undo/* *handover/guard",
    "the scenario has no PgBouncer": """
        switchover:*pools/* switchover:*watching/* switchover:*released/*
        restart:*pools/* restart:*watching/* restart:*released/*
        update:*pools/* update:*watching/* update:*released/*""",
    "the scenario reboots no host": "*:strategy/quorum */host/*",
    "the scenario lowers no limit": "restart:first",
    "the members are not in Docker": "update:stage update:leftovers update:summary",
}

# `resumed` needs a pause to end. Only these steps begin during one: the first replica that has
# the new data ends it.
PAUSED = {
    "upgrade": [
        *within("convert", "suspended/unchanged suspended/checkpoint configure pg-upgrade"),
        *"start rejoined/origin rejoined/clone rejoined/clone+ estimate".split(),
        *within("archiving", "find configure stanza"),
    ],
    "restore": [
        *within("replace", "suspended/unchanged suspended/checkpoint halt exclude stop"),
        *"start rejoined/origin rejoined/clone".split(),
    ],
}

CELLS = [
    f"{name}:{step}:{fault}"
    for name, steps in STEPS.items()
    for step in steps
    for fault in FAULTS
    if fault != "resumed" or step in PAUSED.get(name, ())
]
