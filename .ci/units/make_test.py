"""Runs the tests that were built: all, or those whose name matches. See docs/testing.md."""

import argparse
import shutil
import time

from . import catalog, command_line, report
from .pool import Pool
from .result import Result
from .unit import ROOT, prepare_environment

# Most suites wait for real hosts, so there are more of them than cores.
JOBS = 4
LOGS = ROOT / ".build/tests"


def main() -> int:
    parser = argparse.ArgumentParser(prog=".ci/test", description=__doc__)
    parser.add_argument(
        "pattern",
        nargs="?",
        default="",
        type=command_line.pattern,
        help="a regular expression: a unit, Suite/testName, or test_module.py::Class::test_name",
    )
    pattern = parser.parse_args().pattern
    began = time.monotonic()
    prepare_environment()
    units = catalog.units_to_test(pattern)
    if not pattern:
        shutil.rmtree(LOGS, ignore_errors=True)

    pool = Pool(JOBS, LOGS)
    results = []
    for result in pool.run(units):
        report.announce(result)
        results.append(result)

    save_times(results)
    report.show_slowest(results)
    report.show_failures(results)
    report.show_totals(results, time.monotonic() - began)
    if pool.interruption:
        print(f"Interrupted: {len(units) - len(results)} of {len(units)} units have not run.")
    passed = sum(result.passed for result in results)
    failed = sum(result.failed for result in results)
    print(f"{passed} passed, {failed} failed, {sum(result.skipped for result in results)} skipped")
    if pool.interruption:
        return 128 + pool.interruption
    return 0 if passed and not failed else 1


def save_times(results: list[Result]) -> None:
    rows = [
        f"{result.wall:.1f}\t{result.processor:.1f}\t{result.unit.name}\n"
        for result in sorted(results, key=lambda result: -result.wall)
    ]
    (LOGS / "times.tsv").write_text("".join(["wall\tprocessor\tunit\n", *rows]))
