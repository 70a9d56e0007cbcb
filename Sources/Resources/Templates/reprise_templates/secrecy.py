"""Finds what a template has computed from secrets, such as a hash. The engine would not recognize it in a host's output."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, Any

from .values import leaves

if TYPE_CHECKING:
    from .values import Json

WORD = re.compile(r"\w+")
VALUE = re.compile(r"""[^\s"'=:,;]+""")
# A secret in JSON also has fields such as `postgres` and `5432`, which must not be masked wherever they occur.
ORDINARY = re.compile(r"[a-z]{1,11}|[0-9]{1,5}")


def with_masks(task: Json) -> Json:
    """The task with asterisks for its secrets, as the engine shows them."""

    def masked(value: Any) -> Any:
        if isinstance(value, dict):
            return {host: masked(own) for host, own in value.items()}
        return re.sub(b"[^\n]", b"*", value.encode()).decode()

    values = task["values"]
    return {
        **task,
        "values": {name: masked(v) if name in task["secrets"] else v for name, v in values.items()},
    }


def computed_parts(text: str, masked_text: str, task: Json, sources: list[Any]) -> list[str]:
    """The lines of the text with a word that can only come from a secret, and those words.

    A word comes from elsewhere if it is in the text that was rendered with masks, in one of the `sources`, or in a value of
    the task that is no secret.
    """
    secrets = [leaf for name in task["secrets"] for leaf in leaves(task["values"].get(name, ""))]
    pieces = {line.strip() for secret in secrets for line in secret.split("\n")}
    known = sorted((piece for piece in pieces if len(piece) > 3), key=len, reverse=True)

    def words(line: str) -> set[str]:
        for piece in known:
            line = line.replace(piece, " ")
        return set(WORD.findall(line))

    lines = set(text.split("\n")) - set(masked_text.split("\n"))
    private = words("\n".join(lines)) - set(WORD.findall(masked_text))
    if not private:
        return []
    public = json.dumps([sources, with_masks(task)], ensure_ascii=False)
    private -= set(WORD.findall(re.sub(r"\\.", " ", public)))
    lines = {line.strip() for line in lines if words(line) & private}
    values = {value for line in lines for value in VALUE.findall(line) if words(value) & private}
    ordinary = set(filter(ORDINARY.fullmatch, WORD.findall(" ".join(secrets))))
    return sorted(lines | (values | private) - ordinary)
