"""Checks a limit of the Patroni runbooks. Their shell code runs with a fixed clock."""

import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass

from served import ROOT

RUNBOOKS = ROOT / "runbooks/patroni"
NOW = 1_000_000_000
CLOCK = f'date() {{ if [ "$*" = +%s ]; then echo {NOW}; else command date "$@"; fi; }}'


@dataclass(frozen=True)
class Constant:
    """A value imported from the runbooks' Python package."""

    value: int

    def verify(self, number: int, _fixture: Callable) -> None:
        assert self.value == number


@dataclass(frozen=True)
class LogLines:
    """Only the end of a longer log is read."""

    manager: str

    def verify(self, number: int, _fixture: Callable) -> None:
        lines = shell(f"""
            . lib/facts.sh
            journalctl() {{ seq {2 * number} | tac; }}
            docker() {{
              while [ "$1" != --tail ]; do shift; done
              seq {2 * number} | tail -n "$2"
            }}
            patroni_manager={self.manager} patroni_unit=patroni patroni_container=patroni
            service_log 0
        """).split()
        assert (len(lines), int(lines[-1])) == (number, 2 * number)


class ErrorAge:
    """How far back errors count, if Patroni has run for long or has just restarted."""

    def verify(self, number: int, _fixture: Callable) -> None:
        for uptime, restarts in ((2 * number, 0), (1, 3)):
            since = shell(f"""
                . lib/facts.sh
                unit_property() {{ echo @{NOW - uptime}; }}
                patroni_manager=systemd service=running restarts={restarts}
                log_start
            """)
            assert NOW - int(since) == number


class DiagnosisAge:
    """The guard of the repair's steps holds until this age."""

    def verify(self, number: int, _fixture: Callable) -> None:
        runbook = (RUNBOOKS / "repair.runbook").read_text()
        functions = "\n".join(re.findall(r"\bshell\s+```(.*?)```", runbook, re.DOTALL))
        verdicts = [
            shell(f"{functions}\nis_recent {NOW - age} && echo recent || echo stale")
            for age in (number - 1, number)
        ]
        assert verdicts == ["recent", "stale"]


def shell(code: str) -> str:
    command = ["sh", "-euc", f"{CLOCK}\n{code}"]
    return subprocess.check_output(command, cwd=RUNBOOKS, text=True, timeout=60).strip()
