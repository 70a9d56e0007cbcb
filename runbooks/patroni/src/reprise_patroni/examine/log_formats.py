"""Reads a log in its own format and time zone: plain text with any prefix, CSV or JSON."""

from __future__ import annotations

import contextlib
import csv
import json
import re
import time
import zoneinfo
from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta, timezone, tzinfo
from typing import NamedTuple

from reprise_patroni.documents import section

ISO_TIME = re.compile(
    r"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)[.,\d]*(?: ?(Z\b|UTC\b|GMT\b)| ?([+-]\d\d):?(\d\d)?\b)?"
)
# PostgreSQL's %n.
EPOCH = re.compile(r"(?<![\d.])(\d{10})\.\d{3}\b")
PREFIX_LENGTH = 100
# Of strftime, in the C locale.
SHORTHANDS = {
    **dict.fromkeys(("%T", "%X"), "%H:%M:%S"),
    **dict.fromkeys(("%D", "%x"), "%m/%d/%y"),
    "%F": "%Y-%m-%d",
    "%c": "%a %b %d %H:%M:%S %Y",
    "%e": "%d",
}
# Its hours count westwards.
POSIX_ZONE = re.compile(r"(?:[A-Za-z]+|<[^>]*>)([+-]?)(\d{1,2})(?::(\d\d))?")
# The columns of csvlog.
SEVERITY, MESSAGE = 11, 13


class Clock(NamedTuple):
    """How a log writes its times."""

    # For times that name no offset; None is the local zone.
    zone: tzinfo | None = None
    # As for strftime, if it is not ISO 8601.
    pattern: str = ""

    def time_of(self, line: str) -> float | None:
        head = line[:PREFIX_LENGTH]
        with contextlib.suppress(ValueError, OverflowError, re.error):
            if self.pattern:
                return self._custom_time(head)
            if found := ISO_TIME.search(head):
                day, clock, utc, hours, minutes = found.groups()
                # A POSIX zone may be called UTC whatever its offset.
                is_utc = utc == "Z" or (utc and not isinstance(self.zone, timezone))
                offset = "+00:00" if is_utc else f"{hours}:{minutes or '00'}" if hours else ""
                return self._seconds(datetime.fromisoformat(f"{day} {clock}{offset}"))
            if found := EPOCH.search(head):
                return float(found[1])
        return None

    def _seconds(self, moment: datetime) -> float:
        return (moment if moment.tzinfo else moment.replace(tzinfo=self.zone)).timestamp()

    def _custom_time(self, head: str) -> float | None:
        pattern = re.sub("%.", lambda code: SHORTHANDS.get(code[0], code[0]), self.pattern)
        pieces = re.split("(%.)", pattern)
        shape = "".join(r"[+-]?\w+" if "%" in piece else re.escape(piece) for piece in pieces)
        if not (found := re.search(shape.replace("\\ ", " +"), head)):
            return None
        if {"%Y", "%y", "%G"} & set(pieces):
            return self._seconds(datetime.strptime(found[0], pattern))
        # Without a year, it is the latest such time. A day's margin allows for a wrong zone.
        latest = time.time() + 24 * 3600
        this_year = time.gmtime(latest).tm_year
        for year in (this_year, this_year - 1):
            with contextlib.suppress(ValueError):
                seconds = self._seconds(datetime.strptime(f"{year} {found[0]}", f"%Y {pattern}"))
                if seconds <= latest:
                    return seconds
        return None


def named_zone(name: str) -> tzinfo | None:
    if name in ("GMT", "UTC"):
        return timezone.utc
    with contextlib.suppress(KeyError, ValueError, OSError):
        return zoneinfo.ZoneInfo(name)
    if (found := POSIX_ZONE.fullmatch(name)) and int(found[2]) < 24:
        west = timedelta(hours=int(found[2]), minutes=int(found[3] or 0))
        return timezone(west if found[1] == "-" else -west)
    return None


def from_json(line: str) -> list[str]:
    """A record of PostgreSQL's jsonlog or Patroni's JSON log as plain lines. Other lines stay."""
    record = {}
    if line.startswith("{"):
        with contextlib.suppress(ValueError, RecursionError):
            record = section(json.loads(line))
    if "message" not in record:
        return [line]
    time = record.get("timestamp") or record.get("asctime") or record.get("@timestamp") or ""
    level = record.get("error_severity") or record.get("levelname") or record.get("level")
    if "error_severity" in record:
        return as_postgres(time, level, str(record["message"]))
    return f"{time} {level}: {record['message']}\n{record.get('exc_info', '')}".splitlines()


def as_postgres(time: str, severity: object, message: str) -> list[str]:
    first, *others = message.splitlines() or [""]
    return [f"{time} {severity}:  {first}", *("\t" + line for line in others)]


def from_csv(lines: Iterable[str]) -> Iterator[str]:
    """The tail of a file may begin inside a record, so each is parsed by itself."""
    for record in re.split(r"\n(?=\d{4}-\d\d-\d\d \d\d:[^,\n]*,)", "\n".join(lines)):
        with contextlib.suppress(csv.Error, IndexError, StopIteration):
            row = next(csv.reader([record]))
            yield from as_postgres(row[0], row[SEVERITY], row[MESSAGE])
