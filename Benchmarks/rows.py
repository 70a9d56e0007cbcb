"""The rows of the table in docs/benchmarks.md, and the rounds that produce their figures."""

import dataclasses
import statistics
from collections.abc import Callable, Sequence
from typing import TypeVar

Result = TypeVar("Result")


@dataclasses.dataclass
class Row:
    case: str
    work: str
    ours: str
    baseline: str = ""
    ratio: str = ""
    goal: str = ""


def compared(
    case: str, work: str, ours: Sequence[float], name: str, theirs: Sequence[float], goal: str = ""
) -> Row:
    """The medians of two series of seconds, and their ratio."""
    mine, other = statistics.median(ours), statistics.median(theirs)
    ratio = f"{mine / other:.{2 if mine < 5 * other else 1}f}"
    return Row(case, work, duration(mine), f"{name}: {duration(other)}", ratio, goal)


def duration(seconds: float) -> str:
    return f"{1000 * seconds:.0f} ms" if seconds < 0.5 else f"{seconds:.2f} s"


def table(rows: Sequence[Row]) -> str:
    lines = [["case", "work", "reprise", "compared with", "ratio", "goal"], ["---"] * 6]
    lines += [[f"`{row.case}`", *dataclasses.astuple(row)[1:]] for row in rows]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def in_turn(rounds: int, *contestants: Callable[[], Result]) -> list[list[Result]]:
    """Each contestant's results. The order rotates, so that other load disturbs all alike."""
    results: list[list[Result]] = [[] for _ in contestants]
    for number in range(rounds):
        for turn in range(len(contestants)):
            index = (number + turn) % len(contestants)
            results[index].append(contestants[index]())
    return results


def require(what: str, found: object, expected: object) -> None:
    """Ends the benchmark if a contestant did not do its work."""
    if found != expected:
        raise SystemExit(f"{what}: expected {expected!r}, found {found!r}")
