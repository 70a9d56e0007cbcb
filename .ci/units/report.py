"""What both runners print about results."""

import os

from .result import Result, Verdict

SYMBOLS = {Verdict.PASSED: "✔", Verdict.FAILED: "✘", Verdict.SKIPPED: "➜"}


def announce(result: Result) -> None:
    times = f"{result.wall:.1f} s, processor {result.processor:.1f} s"
    print(f"{SYMBOLS[result.verdict]} {result.unit.name} ({times})")
    if result.failed:
        print(f"  All of it is in {os.path.relpath(result.log)}")


def show_failures(results: list[Result]) -> None:
    for result in results:
        if result.failed:
            print(f"\n{result.unit.name}:", *result.first_failure, sep="\n")
    if skips := [line for result in results for line in result.unexpected_skips]:
        print("\nThis machine could not run:", *skips, sep="\n")


def show_slowest(results: list[Result]) -> None:
    print("\nThe slowest units, in seconds on the clock and of processor time:")
    for result in sorted(results, key=lambda result: -result.wall)[:10]:
        print(f"{result.wall:8.1f} {result.processor:8.1f}  {result.unit.name}")
    print("\nThe slowest tests, in seconds:")
    tests = [test for result in results for test in result.durations]
    for seconds, name in sorted(tests, reverse=True)[:10]:
        print(f"{seconds:8.1f}  {name}")


def show_totals(results: list[Result], seconds: float) -> None:
    wall = sum(result.wall for result in results)
    processor = sum(result.processor for result in results)
    print(
        f"\n{seconds:.0f} s, with REPRISE_SEED={os.environ['REPRISE_SEED']}."
        f" The units took {wall:.0f} s in all, and {processor:.0f} s of processor time."
    )
