"""The last result of each unit of make soak."""

import fcntl
import json
import os
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from .result import Result, Verdict
from .unit import SetupError, Unit


@dataclass(frozen=True)
class Record:
    verdict: str
    code: str
    ended: float
    wall: float
    processor: float


class Records:
    """A class, because it mirrors a directory."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.file = directory / "records.json"
        # Logs wait here until their unit ends: an interruption keeps the log of the last result.
        self.running = directory / "running"
        self.last = self.load()

    def load(self) -> dict[str, Record]:
        try:
            return {name: Record(**it) for name, it in json.loads(self.file.read_text()).items()}
        except FileNotFoundError:
            return {}
        except OSError as error:
            raise SetupError(f"can't read {self.file}: {error.strerror}") from error
        except (AttributeError, TypeError, ValueError) as error:
            raise SetupError(f"{self.file} is damaged; remove it to start anew: {error}") from error

    def claim(self) -> None:
        """Makes this process the only queue, until it exits."""
        (self.directory / "logs").mkdir(parents=True, exist_ok=True)
        try:
            fcntl.lockf(self.lock_file("queue.lock"), fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError) as error:
            raise SetupError(f"another queue is using {self.directory}") from error
        # Keepers inherit a lock of this kind, and those of a killed queue still hold it.
        units = self.lock_file("units.lock")
        try:
            fcntl.flock(units, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print("Waiting for the units of the last queue to clean up.")
            fcntl.flock(units, fcntl.LOCK_EX)
        self.last = self.load()

    def lock_file(self, name: str) -> int:
        return os.open(self.directory / name, os.O_RDWR | os.O_CREAT, 0o666)

    def verdict(self, unit: Unit, code: str) -> Verdict | None:
        record = self.last.get(unit.name)
        return Verdict(record.verdict) if record and record.code == code else None

    def has_failed(self, unit: Unit) -> bool:
        """When it last ran, on whatever code."""
        return unit.name in self.last and self.last[unit.name].verdict == Verdict.FAILED.value

    def log(self, unit: Unit) -> Path:
        return self.directory / "logs" / unit.log_name

    def add(self, result: Result, code: str) -> None:
        result.log.replace(self.log(result.unit))
        self.last[result.unit.name] = Record(
            result.verdict.value, code, time.time(), result.wall, result.processor
        )
        draft = self.file.with_suffix(".new")
        with draft.open("w") as stream:
            json.dump({name: asdict(it) for name, it in self.last.items()}, stream, indent=1)
            stream.flush()
            os.fsync(stream.fileno())
        draft.replace(self.file)
