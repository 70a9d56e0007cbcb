"""Finds what a template has computed from secrets, such as a hash. The engine would not recognize it in a host's output."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, Any

from .values import leaves

if TYPE_CHECKING:
    from .values import Json

WORD = re.compile(r"\w+")
# What a program may quote of a line: the text between spaces, or between the usual separators too.
PIECES = [re.compile(r"""[^\s"']{8,}"""), re.compile(r"""[^\s"'=:,;]{8,}""")]
# A port or a size is no secret, even if it comes from one.
SMALL_NUMBER = re.compile(r"[0-9]{1,5}")
# As of a host, a user or a key in YAML.
NAME = re.compile(
    r"[a-z]{1,15}[0-9]{0,3}([._-][a-z]{0,15}[0-9]{0,3})*:?|[0-9]{1,3}(\.[0-9]{1,3}){3}"
)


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


def computed_parts(
    text: str, printed: list[str], masked_text: str, task: Json, sources: list[Any]
) -> Json:
    """The lines of the text with a word that can only come from a secret, and the values in them, as `names` and `secrets`.

    A word comes from elsewhere if it is in the text that was rendered with masks, in one of the `sources`, or in a value of
    the task that is no secret. A value is what an expression has `printed`, or a long piece of a line.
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
        return {}
    public = json.dumps([sources, with_masks(task)], ensure_ascii=False)
    private -= set(WORD.findall(re.sub(r"\\.", " ", public)))

    def is_computed(part: str) -> bool:
        return bool(own := words(part) & private) and not SMALL_NUMBER.fullmatch(" ".join(own))

    lines = {line.strip() for line in lines if is_computed(line)}
    values = {value for value in printed if "\n" not in value}
    values.update(value for line in lines for piece in PIECES for value in piece.findall(line))
    parts = lines.union(filter(is_computed, values))
    names = set(filter(NAME.fullmatch, parts))
    return {"secrets": sorted(parts - names), "names": sorted(names)}
