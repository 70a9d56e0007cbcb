"""Jinja2's sandbox, with the settings, filters and tests of Ansible."""

from __future__ import annotations

import functools
import importlib
import importlib.util
import re
from collections.abc import Callable, ItemsView, Iterator, KeysView, ValuesView
from typing import Any

import jinja2
from jinja2 import sandbox

from .values import Missing, Refused, require_defined

# By their modules in Ansible. None of them reads the files or the environment of this machine.
ANSIBLE_FILTERS = {
    "core": """b64decode b64encode basename bool checksum combine comment dict2items dirname extract flatten from_json
        from_yaml from_yaml_all hash items2dict mandatory md5 password_hash path_join quote random regex_escape
        regex_findall regex_replace regex_search sha1 shuffle split splitext strftime subelements ternary to_datetime
        to_json to_nice_json to_nice_yaml to_uuid to_yaml type_debug""",
    "mathstuff": """combinations difference human_readable human_to_bytes intersect log permutations pow product
        rekey_on_member root symmetric_difference union unique zip zip_longest""",
    "urls": "urldecode",
    "urlsplit": "urlsplit",
}
ANSIBLE_TESTS = {
    "core": "all any falsy match regex search truthy version version_compare",
    "mathstuff": "contains isnan issubset issuperset nan subset superset",
}
HAS_ANSIBLE = importlib.util.find_spec("ansible") is not None
# Before 2.19, Ansible turns a computed number into text and the text of a list into a list, prints tuples as they are, and
# takes a variable with an undefined part for undefined.
IS_OLD_ANSIBLE = HAS_ANSIBLE and bool(
    re.match(r"2\.(\d|1[0-8])\.", importlib.import_module("ansible.release").__version__)
)


def new_environment(**options: Any) -> jinja2.Environment:
    environment = sandbox.SandboxedEnvironment(
        undefined=Missing,
        extensions=["jinja2.ext.do", "jinja2.ext.loopcontrols"],
        **{"trim_blocks": True, "finalize": printed, **options},
    )
    for kind, modules in ("filter", ANSIBLE_FILTERS), ("test", ANSIBLE_TESTS):
        table = getattr(environment, kind + "s")
        for module, names in modules.items() if HAS_ANSIBLE else ():
            table.update({name: from_ansible(kind, module, name) for name in names.split()})
        for name, function in list(table.items()):
            table[name] = table["ansible.builtin." + name] = as_in_ansible(function)
    return environment


def printed(value: Any) -> Any:
    if value is None:
        return ""
    return unrolled(value) if IS_OLD_ANSIBLE else with_lists(unrolled(value))


def with_lists(value: Any) -> Any:
    if isinstance(value, (list, tuple)):
        return [with_lists(member) for member in value]
    return (
        {key: with_lists(own) for key, own in value.items()} if isinstance(value, dict) else value
    )


def from_ansible(kind: str, module: str, name: str) -> Callable[..., Any]:
    """One of Ansible's filters or tests. It is imported when it is first called, since that is slow."""

    def call(given: Any, subject: Any, *arguments: Any, **options: Any) -> Any:
        context, environment = (given, given.environment) if kind == "filter" else (None, given)
        table, loaded = getattr(environment, kind + "s"), "loaded " + name
        if loaded not in table:
            plugin = getattr(
                importlib.import_module(f"ansible.plugins.{kind}.{module}"), kind.title() + "Module"
            )()
            table[loaded] = getattr(plugin, kind + "s")()[name]
        if name.startswith("to_"):
            require_defined(subject, (Missing, Refused))
        return getattr(environment, "call_" + kind)(
            loaded, subject, arguments, options, context=context
        )

    # Without a context, Jinja2 would compute `60 | random` once for all hosts. `select` has none for a test.
    return jinja2.pass_context(call) if kind == "filter" else jinja2.pass_environment(call)


def as_in_ansible(function: Callable[..., Any]) -> Callable[..., Any]:
    """A filter or test that returns lists instead of iterators, and fails for a refused name."""

    @functools.wraps(function)
    def wrapper(*arguments: Any, **options: Any) -> Any:
        subject = arguments[1 if hasattr(function, "jinja_pass_arg") else 0]
        if type(subject) is Refused:
            subject._fail()
        return unrolled(function(*arguments, **options))

    return wrapper


def unrolled(value: Any) -> Any:
    return (
        list(value)
        if isinstance(value, (Iterator, KeysView, ValuesView, ItemsView, range))
        else value
    )
