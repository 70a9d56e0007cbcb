"""Runs `ansible-inventory` with this program's arguments, and adds to its JSON what templates need.

Mappings keep their order, which a loop in a template shows, and the types of their keys: 80 becomes "__key:80".
`_meta.vaulted` names the variables that come from encrypted files, since those must not be stored with a run.
"""

import json
import re
import runpy
import sys
from typing import Any, Dict, Iterator, Set

import yaml
from ansible import constants
from ansible.parsing.dataloader import DataLoader

# A run needs them to log in, so it stores them in any case.
LOGIN = {"ansible_host", "ansible_user", "ansible_port"}

vaulted: Set[str] = set()
read_file, dumps = DataLoader._get_file_contents, json.dumps


def read_and_note(loader: Any, *arguments: Any, **options: Any) -> Any:
    content, is_plain = read_file(loader, *arguments, **options)
    if not is_plain:
        try:
            document = yaml.load(content, yaml.BaseLoader)
        except yaml.YAMLError:
            document = None
        assigned = (name.decode() for name in re.findall(rb"(\w+) *=", content))
        vaulted.update(names_in(document) if isinstance(document, dict) else assigned)
    return content, is_plain


def names_in(document: Dict[str, Any]) -> Iterator[str]:
    """The variables of a file of variables, or of an inventory in YAML."""
    yield from document
    for group in map(mapping, document.values()):
        yield from mapping(group.get("vars"))
        for variables in mapping(group.get("hosts")).values():
            yield from mapping(variables)
        yield from names_in(mapping(group.get("children")))


def mapping(value: Any) -> Dict[str, Any]:
    return value if isinstance(value, dict) else {}


def with_typed_keys(value: Any) -> Any:
    if isinstance(value, list):
        return [with_typed_keys(member) for member in value]
    if not isinstance(value, dict):
        return value
    keys = (key if isinstance(key, str) else "__key:" + dumps(key, default=str) for key in value)
    return {key: with_typed_keys(member) for key, member in zip(keys, value.values())}


def managed_text() -> Any:
    text = getattr(constants, "DEFAULT_MANAGED_STR", None) or "Ansible managed"
    reason = (
        "`ansible_managed` in ansible.cfg has fields, which are not supported: set it as a variable"
    )
    return {"__refused": reason} if re.search("[{%]", text) else text


def dump_in_order(value: Any, **options: Any) -> str:
    if isinstance(value, dict) and "_meta" in value:
        value, options["sort_keys"] = with_typed_keys(value), False
        value["_meta"].update(vaulted=sorted(vaulted - LOGIN), managed=managed_text())
    return dumps(value, **options)


DataLoader._get_file_contents = read_and_note
json.dumps = dump_in_order  # type: ignore[assignment]
sys.argv[0] = "ansible-inventory"
runpy.run_module("ansible.cli.inventory", run_name="__main__")
