"""What a unit's log and its ending say about its tests.

The log is read because the frameworks write their XML reports only at the end. A unit that crashes
or times out leaves none.
"""

import os
import re
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from .keeper import Ending
from .unit import Unit, is_soak

TEST_ENDED = re.compile(r" Test (?!run with )(.*) (passed|failed) after ([0-9.]+) seconds")
TEST_SKIPPED = re.compile(r"➜ Test .* skipped")
FAILURE_BEGINS = re.compile("recorded an issue|Fatal error")
# Tests for the other database or another kind of host.
NOT_APPLICABLE = re.compile("about files|this host's")


class Verdict(Enum):
    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"


@dataclass(frozen=True)
class Result:
    unit: Unit
    log: Path
    wall: float
    processor: float
    passed: int
    failed: int
    skipped: int
    # The lines about tests that this machine could not run.
    unexpected_skips: list[str]
    # Seconds and name of each test that ran.
    durations: list[tuple[float, str]]
    first_failure: list[str]

    @property
    def verdict(self) -> Verdict:
        if self.failed:
            return Verdict.FAILED
        return Verdict.SKIPPED if self.unexpected_skips or not self.passed else Verdict.PASSED


def read_result(unit: Unit, ending: Ending, log: Path, wall: float, processor: float) -> Result:
    lines = log.read_text(errors="replace").splitlines() if log.exists() else []
    reports = [] if unit.is_one_test else lines
    tests = [found for line in reports if (found := TEST_ENDED.search(line))]
    skips = [line for line in reports if TEST_SKIPPED.search(line)]
    failed = sum(test[2] == "failed" for test in tests)
    passed = len(tests) - failed

    cause = []
    if ending == Ending.UNAVAILABLE:
        skips.append(f"➜ Test {unit.name} skipped: {lines[-1]}")
    elif ending == Ending.TIMED_OUT:
        failed += 1
        cause = [f"It did not end within {unit.timeout:g} s."]
    elif ending == Ending.FAILED:
        # It may have crashed without a failing test.
        failed = max(failed, 1)
    elif unit.is_one_test:
        passed = 1
    elif not tests and not skips:
        failed, cause = 1, ["It ran no test."]
    excerpt = first_failure(lines) + cause if failed else []

    unexpected = [line for line in skips if not is_expected(line)]
    forbidden = unexpected if os.environ.get("REPRISE_NO_SKIPS") == "1" else []
    return Result(
        unit,
        log,
        wall,
        processor,
        passed=passed,
        failed=failed + len(forbidden),
        skipped=len(skips) - len(forbidden),
        unexpected_skips=unexpected,
        durations=[(float(test[3]), test[1]) for test in tests],
        first_failure=excerpt or forbidden,
    )


def is_expected(skip: str) -> bool:
    return bool(NOT_APPLICABLE.search(skip)) or ("make soak" in skip and not is_soak())


def first_failure(log: list[str]) -> list[str]:
    """What the test printed last, the failure's beginning, and its end, where a script's output has
    the cause. CI keeps no logs."""
    lines = [line[:300] for line in log if line]
    begin = next((n for n, line in enumerate(lines) if FAILURE_BEGINS.search(line)), None)
    if begin is None:
        return lines[-15:]
    before: list[str] = []
    for line in lines[max(begin - 15, 1) : begin]:
        before = [] if line.startswith("◇") else [*before, line]
    ends = (n for n in range(begin, len(lines)) if TEST_ENDED.search(lines[n]))
    failure = lines[begin : next(ends, None)]
    return before + (failure if len(failure) <= 60 else [*failure[:15], "…", *failure[-45:]])
