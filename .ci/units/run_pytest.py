"""pytest, reporting each test in the words of swift-testing, so that all logs are read alike."""

import json
import sys
from pathlib import Path

import pytest


class Listing:
    """--list-to=FILE writes each collected node with its marks."""

    def pytest_addoption(self, parser: pytest.Parser) -> None:
        parser.addoption("--list-to")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if file := session.config.getoption("--list-to"):
            marks = {test.nodeid: [m.name for m in test.iter_markers()] for test in session.items}
            Path(file).write_text(json.dumps(marks))
            # A module that does not load fails as a unit, and the others still run.
            if session.exitstatus != pytest.ExitCode.USAGE_ERROR:
                session.exitstatus = pytest.ExitCode.OK


class Reporter:
    def __init__(self) -> None:
        self.phases: list[pytest.TestReport] = []

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            say(f"✘ Test {report.nodeid} recorded an issue while loading\n{report.longreprtext}")
            say(f"✘ Test {report.nodeid} failed after 0 seconds.")
        elif report.skipped:
            say(f"➜ Test {report.nodeid} skipped: {reason(report)}")

    def pytest_report_teststatus(self, report: pytest.TestReport) -> tuple[str, str, str]:
        """No progress letters."""
        return report.outcome, "", ""

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        self.phases = []
        say(f"◇ Test {nodeid} started.")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self.phases.append(report)
        if report.failed:
            say(f"✘ Test {report.nodeid} recorded an issue in its {report.when}")
            say(report.longreprtext)

    def pytest_runtest_logfinish(self, nodeid: str) -> None:
        seconds = sum(phase.duration for phase in self.phases)
        if any(phase.failed for phase in self.phases):
            say(f"✘ Test {nodeid} failed after {seconds:.3f} seconds.")
        elif skips := [phase for phase in self.phases if phase.skipped]:
            say(f"➜ Test {nodeid} skipped: {reason(skips[0])}")
        else:
            say(f"✔ Test {nodeid} passed after {seconds:.3f} seconds.")


def reason(report: pytest.CollectReport | pytest.TestReport) -> str:
    if isinstance(report.longrepr, tuple):
        return json.dumps(report.longrepr[2].removeprefix("Skipped: "), ensure_ascii=False)
    return '"expected to fail"'


def say(text: str) -> None:
    # The test's own output may have left a line unfinished.
    print(f"\n{text}", flush=True)


if __name__ == "__main__":
    # Nothing is captured, so the log of a unit that timed out shows how far it came.
    options = ["-qq", "--capture=no", "--no-summary", "--tb=short"]
    sys.exit(pytest.main([*options, *sys.argv[1:]], plugins=[Listing(), Reporter()]))
