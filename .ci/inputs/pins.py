"""The file of pins."""

import json
import subprocess
from dataclasses import asdict, dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FILE = ROOT / "packaging/pins.json"
TIMEOUT = 1800


class PinError(Exception):
    """An input is unavailable, or is not the pinned one."""


@dataclass(frozen=True)
class DebianSource:
    """A source package. The checksums are those of its .dsc, which has those of its other files."""

    name: str
    version: str
    licence: str
    # An update takes the newest version in these suites that starts with `line`.
    suites: list[str]
    line: str
    path: str
    sha1: str
    sha256: str


@dataclass(frozen=True)
class CondaPackage:
    name: str
    version: str
    licence: str
    line: str
    build: str
    sha256: str


@dataclass(frozen=True)
class Pins:
    toolchain: str
    libraries: list[DebianSource]
    sysroot: list[CondaPackage]
    # Versions by repository.
    swift: dict[str, str]

    @staticmethod
    def read() -> "Pins":
        try:
            data = json.loads(FILE.read_bytes())
            return Pins(
                data["toolchain"],
                [DebianSource(**pin) for pin in data["libraries"]],
                [CondaPackage(**pin) for pin in data["sysroot"]],
                dict(data["swift"]),
            )
        except (ValueError, KeyError, TypeError) as error:
            raise PinError(f"{FILE} is malformed: {error!r}") from error

    def write(self) -> None:
        FILE.write_text(json.dumps(asdict(self), indent=2) + "\n")


def output_of(*command: object) -> str:
    words = list(map(str, command))
    try:
        done = subprocess.run(words, cwd=ROOT, capture_output=True, text=True, timeout=TIMEOUT)
    except subprocess.TimeoutExpired as error:
        raise PinError(f"{command[0]} did not finish in {TIMEOUT} seconds") from error
    if done.returncode != 0:
        raise PinError(f"{command[0]} failed:\n{done.stderr or done.stdout}".rstrip())
    return done.stdout
