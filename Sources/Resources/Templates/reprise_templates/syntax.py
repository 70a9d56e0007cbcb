"""Finds names and unsupported calls in a parsed template."""

from __future__ import annotations

import re
import sys
from typing import Any

import jinja2
from jinja2 import nodes

from .environment import ANSIBLE_FILTERS, ANSIBLE_TESTS, HAS_ANSIBLE


def words_of(tree: nodes.Template) -> tuple[set[str], set[str]]:
    """The keys that name variables of the template's own host, and all other keys and quoted words."""
    own_variables = nodes.Getitem(
        nodes.Name("hostvars", "load"), nodes.Name("inventory_hostname", "load"), "load"
    )
    own, other, taken = set(), set(), set()
    node: Any
    for node in tree.find_all((nodes.Getattr, nodes.Getitem, nodes.Const)):
        key = key_of(node)
        if key is None:
            if (
                isinstance(node, nodes.Const)
                and id(node) not in taken
                and isinstance(node.value, str)
            ):
                other.update(
                    [node.value, *node.value.split(".")]
                    if re.fullmatch(r"[\w.-]+", node.value)
                    else []
                )
        elif node.node == nodes.Name("ansible_facts", "load"):
            own.add("ansible_" + key)
        elif node.node == own_variables:
            own.add(key)
            taken.add(id(getattr(node, "arg", None)))
        else:
            other.add("ansible_" + key if key_of(node.node) == "ansible_facts" else key)
    if any(name.name == "ansible_facts" for name in tree.find_all(nodes.Name)):
        # As in `ansible_facts.get('os_family')`.
        own |= {"ansible_" + word for word in other}
    return own, other


def key_of(node: Any) -> str | None:
    """The `b` of `a.b` or `a['b']`."""
    if isinstance(node, nodes.Getitem) and isinstance(node.arg, nodes.Const):
        return str(node.arg.value)
    return node.attr if isinstance(node, nodes.Getattr) else None


def first_unsupported(
    tree: nodes.Template, environment: jinja2.Environment
) -> tuple[str, int] | None:
    """What can't work here, with its line, even in a branch that no host may take."""
    macros = {macro.name for macro in tree.find_all(nodes.Macro)}
    for call in tree.find_all(nodes.Call):
        if (
            isinstance(call.node, nodes.Name)
            and call.node.name in {"lookup", "query", "q", "now"} - macros
        ):
            return f"`{call.node.name}()` is not supported", call.lineno
    node: Any
    for kind, modules, class_ in (
        ("filter", ANSIBLE_FILTERS, nodes.Filter),
        ("test", ANSIBLE_TESTS, nodes.Test),
    ):
        for node in tree.find_all(class_):
            if node.name in getattr(environment, kind + "s"):
                continue
            needs_ansible = (
                node.name.split(".")[-1] in " ".join(modules.values()).split() and not HAS_ANSIBLE
            )
            reason = (
                f"needs Ansible, which {sys.executable} does not have"
                if needs_ansible
                else "is not supported"
            )
            return f"the {kind} `{node.name}` {reason}", node.lineno
    return None
