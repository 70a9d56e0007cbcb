"""The unit, and what all units are given."""

import os
import re
import time
import zlib
from dataclasses import dataclass, field
from enum import IntEnum
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Where .ci/build has put the program and the unit tests. make test and make try choose `debug`.
BUILD = f".build/{os.environ.get('REPRISE_BUILD') or 'release'}"


class SetupError(Exception):
    """No unit can start. The message is for the user."""


class Tier(IntEnum):
    """Among units that have never run, make soak takes the lower tier first."""

    SOAK_ONLY = 0
    SAMPLED = 1
    MATRIX = 2


@dataclass(frozen=True)
class Unit:
    name: str
    command: tuple[str, ...]
    timeout: float
    variables: dict[str, str] = field(default_factory=dict)
    tier: Tier = Tier.SAMPLED
    # Nothing else runs at the same time.
    is_alone: bool = False
    # The command reports no tests: it is one, and its exit status is the result.
    is_one_test: bool = False
    # Runs first. Its exit status 69 means that this machine can't run the unit.
    probe: tuple[str, ...] = ()
    # Runs last unless the command succeeded, and removes what ending its processes does not.
    cleanup: tuple[str, ...] = ()

    @property
    def log_name(self) -> str:
        plain = self.name.replace("/", ".")
        safe = re.sub(r"[^\w.@-]+", "_", plain, flags=re.ASCII)[:200]
        return f"{safe}.log" if safe == plain else f"{safe}.{zlib.crc32(plain.encode()):08x}.log"


def prepare_environment(seed: int | None = None) -> None:
    """Sets what every unit inherits, and enters the repository."""
    program = os.environ.get("REPRISE") or ROOT / BUILD / "reprise"
    os.environ["REPRISE"] = os.path.abspath(program)
    os.environ["REPRISE_SEED"] = os.environ.get("REPRISE_SEED") or str(seed or int(time.time()))
    os.environ["NO_COLOR"] = "1"
    # A unit that calls make is no part of the make that called us.
    for name in ("MAKEFLAGS", "MAKELEVEL", "MFLAGS"):
        os.environ.pop(name, None)
    os.chdir(ROOT)


def is_soak() -> bool:
    return "REPRISE_SOAK" in os.environ
