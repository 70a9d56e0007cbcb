"""Without a lab: the scenarios that only `make soak` runs still load, and fit the runbooks."""

import ast
import inspect
import re

import pytest
from cells import PAUSED, STEPS
from failures import procedure_of
from lab_cluster import LAB, ROOT, run
from procedure import NAMES, load

SETTING_UP = ("__init__", "prepare", "inputs")
# By whoever calls them, the methods that follow SETTING_UP.
CALLERS = {
    "the matrix": (
        "discarded_since",
        "check_ending",
        "verify_despite",
        "verify_undone",
        "leftovers",
    ),
    "kill_and_resume": ("verify", "kept", "afterwards"),
    "measure": ("by_hand", "verify", "kept"),
}


def runbook_file(procedure):
    return ROOT / f"runbooks/patroni/{procedure.runbook}.runbook"


def attributes(procedure, methods, context):
    """Those of `self` that the methods read or set, also through other methods."""
    classes = [ast.parse(inspect.getsource(one)).body[0] for one in type(procedure).__mro__[:-1]]
    functions = [node for one in classes for node in one.body if isinstance(node, ast.FunctionDef)]
    reached = set(methods)
    while True:
        uses = [
            node
            for function in functions
            if function.name in reached
            for node in ast.walk(function)
            if isinstance(node, ast.Attribute) and ast.unparse(node.value) in ("self", "super()")
        ]
        if {node.attr for node in uses} <= reached:
            return {node.attr for node in uses if isinstance(node.ctx, context)}
        reached |= {node.attr for node in uses}


@pytest.mark.parametrize("name", NAMES)
def test_procedure_loads(name):
    procedure = load(name, cluster=None)
    assert runbook_file(procedure).is_file()
    for variant in procedure.lab.get("LAB_VARIANTS", "").split():
        assert (LAB.parent / "variants" / variant).is_file()
    for caller, methods in CALLERS.items():
        read, stored = (
            attributes(procedure, SETTING_UP + methods, one) for one in (ast.Load, ast.Store)
        )
        assert not read - stored - set(dir(procedure)), f"never set for {caller}"


def steps_of(tree):
    """The paths of the leaves in what `reprise graph` prints."""
    lines, path = tree.splitlines()[1:], []
    depths = [(len(line) - len(line.lstrip())) // 2 for line in lines]
    for line, depth, next_depth in zip(lines, depths, [*depths[1:], 0]):
        is_unnamed = re.match(r" *(parallel|first of|rolling|for)( |$)", line)
        path[depth - 1 :] = ["" if is_unnamed else line.split()[0]]
        if next_depth <= depth:
            yield "/".join(filter(None, path))


@pytest.mark.parametrize("name", STEPS)
def test_the_matrix_has_only_steps_of_the_runbook(program, name):
    tree = run(program, "graph", runbook_file(procedure_of(name, None)), "--color=never").stdout
    assert {step.rstrip("+") for step in STEPS[name]} <= set(steps_of(tree))
    assert set(PAUSED.get(name, ())) <= set(STEPS[name])
