"""Runs `ansible-inventory` with this program's arguments, and adds to its JSON what templates need.

Mappings keep their order, which a loop in a template shows, and the types of their keys: 80 becomes "__key:80".
`_meta.vaulted` names the variables that come from encrypted files, since those must not be stored with a run.
The JSON bypasses Ansible's display, which would mask every text that contains a value of a vault.
"""

import datetime
import json
import math
import re
import runpy
import sys
from typing import Any, Dict, Iterator, Set

from ansible import constants
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.utils.yaml import from_yaml

# A run needs them to log in, so it stores them in any case.
LOGIN = {"ansible_host", "ansible_user", "ansible_port"}

vaulted: Set[str] = set()
read_file, dumps = DataLoader._get_file_contents, json.dumps


def read_and_note(loader: Any, *arguments: Any, **options: Any) -> Any:
    content, is_plain = read_file(loader, *arguments, **options)
    if not is_plain:
        try:
            document = from_yaml(content.decode())
        except Exception:
            document = None
        assigned = (name.decode() for name in re.findall(rb"(\w+) *=", content))
        vaulted.update(names_in(document) if isinstance(document, dict) else assigned)
    return content, is_plain


def names_in(document: Dict[str, Any]) -> Iterator[str]:
    """The variables of a file of variables, or of an inventory in YAML."""
    yield from map(str, document)
    for group in map(mapping, document.values()):
        yield from map(str, mapping(group.get("vars")))
        for variables in mapping(group.get("hosts")).values():
            yield from map(str, mapping(variables))
        yield from names_in(mapping(group.get("children")))


def mapping(value: Any) -> Dict[str, Any]:
    return value if isinstance(value, dict) else {}


def exact(value: Any) -> Any:
    if isinstance(value, list):
        return [exact(member) for member in value]
    if isinstance(value, datetime.date) or (isinstance(value, float) and not math.isfinite(value)):
        return str(value)
    if not isinstance(value, dict):
        return value
    keys = (key if isinstance(key, str) else "__key:" + dumps(key, default=str) for key in value)
    return {key: exact(member) for key, member in zip(keys, value.values())}


def managed_text() -> Any:
    text = getattr(constants, "DEFAULT_MANAGED_STR", None) or "Ansible managed"
    reason = (
        "`ansible_managed` in ansible.cfg has fields, which are not supported: set it as a variable"
    )
    return {"__refused": reason} if re.search("[{%]", text) else text


def print_inventory(value: Any, **options: Any) -> str:
    if not (isinstance(value, dict) and "_meta" in value):
        return dumps(value, **options)
    value = exact(value)
    value["_meta"].update(vaulted=sorted(vaulted - LOGIN), managed=managed_text())
    print(dumps(value, **{**options, "sort_keys": False, "ensure_ascii": True}), flush=True)
    sys.exit(0)


DataLoader._get_file_contents = read_and_note
json.dumps = print_inventory  # type: ignore[assignment]
sys.argv[0] = "ansible-inventory"
runpy.run_module("ansible.cli.inventory", run_name="__main__")
