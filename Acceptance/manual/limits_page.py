"""Reads the rows of docs/limits.md and the numbers in them."""

import re
from dataclasses import dataclass

from served import ROOT

UNITS = {"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": 0.001, "minute": 60, "hour": 3600}
NUMBER = re.compile(
    r"(?<!UTF-)(?P<digits>\d+(?:,\d{3})*)(?:\^(?P<exponent>\d+))?"
    rf"(?: (?P<unit>{'|'.join(UNITS)})s?\b)?"
)
TABLE_HEADER = re.compile(r"^\|.*\n\| ---.*\n", re.MULTILINE)


@dataclass(frozen=True)
class Number:
    text: str
    # Sizes are in bytes, and times in seconds.
    value: float


def numbers_in(text):
    return [Number(found[0], value_of(**found.groupdict())) for found in NUMBER.finditer(text)]


def value_of(digits, exponent, unit):
    return int(digits.replace(",", "")) ** int(exponent or 1) * UNITS.get(unit, 1)


TEXT = (ROOT / "docs/limits.md").read_text()
ROW_LINES = [line for line in TABLE_HEADER.sub("", TEXT).splitlines() if line.startswith("|")]
PROSE = "\n".join(line for line in TEXT.splitlines() if line not in ROW_LINES)
PATRONI_SECTION = TEXT.split("\n## Patroni runbooks\n")[1].split("\n## ")[0]
# The first cell of each row, and the numbers in all its cells.
ROWS = [(line.split("|")[1].strip(), numbers_in(line)) for line in ROW_LINES]
