"""Prints the variables that systemd would give a unit, each followed by a unit separator.

Standard input is the output of `systemctl show -p Environment -p EnvironmentFiles`.
"""

from __future__ import annotations

import contextlib
import glob
import re
import sys
from pathlib import Path

MAX_FILE = 1 << 20
QUOTED = r'"((?:\\.|[^"\\])*)"'
ASSIGNMENT = re.compile(
    rf"^[ \t]*(\w+)[ \t]*=[ \t]*(?:{QUOTED}|'([^']*)'|((?:\\.|[^\n\\])*))", re.MULTILINE | re.DOTALL
)


def from_property(text: str) -> dict[str, str]:
    escapes = {"n": "\n", "t": "\t", "r": "\r"}
    words = [
        plain or re.sub(r"\\(.)", lambda found: escapes.get(found[1], found[1]), quoted)
        for quoted, plain in re.findall(QUOTED + r"|(\S+)", text)
    ]
    return {name: value for name, _, value in (word.partition("=") for word in words)}


def from_file(text: str) -> dict[str, str]:
    """The syntax is that of EnvironmentFile= in systemd.exec(5)."""
    return {
        name: re.sub(r'\\(?:\n|(["\\`$]))', r"\1", double)
        or single
        or re.sub(r"\\(?:\n|(.))", r"\1", plain.strip())
        for name, double, single, plain in ASSIGNMENT.findall(text)
    }


def variables(properties: str) -> dict[str, str]:
    result = from_property(" ".join(re.findall(r"(?m)^Environment=(.*)", properties)))
    for pattern in re.findall(r"(?m)^EnvironmentFiles=(.*) \(ignore_errors", properties):
        for name in sorted(glob.glob(pattern)):
            with contextlib.suppress(OSError), Path(name).open(errors="surrogateescape") as file:
                result.update(from_file(file.read(MAX_FILE)))
    return result


def main(argv: list[str]) -> None:
    found = variables(sys.stdin.buffer.read().decode(errors="surrogateescape"))
    text = "".join(f"{name}={value}\x1f" for name, value in found.items())
    sys.stdout.buffer.write(text.encode(errors="surrogateescape"))
