"""Runs `ansible-inventory` with this program's arguments, and adds to its JSON what templates need.

Mappings keep their order, which a loop in a template shows. `_meta.vaulted` names the variables that come from encrypted
files, since those must not be stored with a run.
"""

import json
import runpy
import sys
from typing import Any, Set

from ansible.parsing.dataloader import DataLoader

vaulted: Set[str] = set()
load_from_file, dumps = DataLoader.load_from_file, json.dumps


def load_and_note(loader: Any, file_name: str, *arguments: Any, **options: Any) -> Any:
    content = load_from_file(loader, file_name, *arguments, **options)
    with open(loader.path_dwim(file_name), "rb") as file:
        if file.read(14) == b"$ANSIBLE_VAULT" and isinstance(content, dict):
            vaulted.update(str(name) for name in content)
    return content


def dump_in_order(value: Any, **options: Any) -> str:
    if isinstance(value, dict) and "_meta" in value:
        value["_meta"]["vaulted"] = sorted(vaulted)
        options["sort_keys"] = False
    return dumps(value, **options)


DataLoader.load_from_file = load_and_note
json.dumps = dump_in_order  # type: ignore[assignment]
sys.argv[0] = "ansible-inventory"
runpy.run_module("ansible.cli.inventory", run_name="__main__")
