"""Changes single values in configuration files, and keeps the rest of the text.

These files hold passwords, so no error quotes them.
"""

from __future__ import annotations

import contextlib
import copy
import json
import re
from typing import Any

import yaml

from reprise_patroni.documents import Json, section
from reprise_patroni.refusal import Refusal


def parsed(text: str) -> Json:
    try:
        return section(yaml.safe_load(text))
    except yaml.YAMLError:
        raise Refusal("a configuration file is not valid YAML") from None


def with_values(document: Json, values: Json) -> Json:
    """A copy. The keys of `values` are dotted."""
    changed = copy.deepcopy(document)
    for key, value in values.items():
        *parents, last = key.split(".")
        place = changed
        for name in parents:
            place[name] = dict(section(place.get(name)))
            place = place[name]
        place[last] = value
    return changed


def span(text: str, key: str) -> tuple[int, int] | None:
    """From the end of the key to the end of its value."""
    node: Any = yaml.compose(text, Loader=yaml.SafeLoader)
    start = 0
    for name in key.split("."):
        pairs = node.value if isinstance(node, yaml.MappingNode) else []
        found = [pair for pair in pairs if pair[0].value == name]
        if not found:
            return None
        start, node = found[-1][0].end_mark.index, found[-1][1]
    # A list of several lines ends only where the next key begins, after any comments.
    if isinstance(node, yaml.SequenceNode) and not node.flow_style:
        node = node.value[-1]
    return start, node.end_mark.index


def with_line(text: str, line: str) -> str:
    return text + "\n" * (text[-1:] not in ("", "\n")) + line + "\n"


def edited_yaml(text: str, values: Json) -> str:
    """A key that is missing is added, if it is at the top level."""
    for key, value in values.items():
        wanted, written = with_values(parsed(text), {key: value}), json.dumps(value)
        if where := span(text, key):
            text = f"{text[: where[0]]}: {written}{text[where[1] :]}"
        else:
            text = with_line(text, f"{key}: {written}")
        with contextlib.suppress(yaml.YAMLError):
            if yaml.safe_load(text) == wanted:
                continue
        raise Refusal(f"{key} can't be changed by itself: write it without YAML's anchors")
    return text


def edited_variables(text: str, values: dict[str, str]) -> str:
    """For an EnvironmentFile of systemd."""
    for name, value in values.items():
        line = '{}="{}"'.format(name, re.sub(r'["\\$`]', r"\\\g<0>", value))
        text, count = re.subn(rf"(?m)^[ \t]*{name}[ \t]*=.*", line.replace("\\", r"\\"), text)
        text = text if count else with_line(text, line)
    return text
