"""The Patroni runbooks in the lab, beside the same work by hand."""

import os
import re
import subprocess
from collections.abc import Iterator

import rows
from contestants import HERE, REPRISE

LAB: str = str(HERE.parent / "lab/patroni/lab")
FIGURE: re.Pattern[str] = re.compile(r"^(.+): ([\d.]+) s, (.+) ([\d.]+) s, ratio ", re.MULTILINE)
# For each script of Acceptance/patroni: the figures that it prints, with their titles and goals.
SCRIPTS: dict[str, dict[str, tuple[str, str]]] = {
    "speed.py": {
        "switchover": ("`switchover`, until it exits", "2"),
        "gap in writes": ("its longest gap in direct writes", "1.1"),
    },
    "pooled_switchovers.py": {"median wait": ("the same behind PgBouncer", "1.1")},
}


def measure(rounds: int) -> Iterator[rows.Row]:
    if subprocess.run([LAB, "check"]).returncode != 0:
        print("not measured: `patroni` needs the lab")
        return
    lab = {**os.environ, "PATRONI_LAB": f"/var/lib/reprise-bench-{os.getpid()}"}
    for script, wanted in SCRIPTS.items():
        command = ["/usr/bin/python3", f"{HERE.parent}/Acceptance/patroni/{script}"]
        printed = subprocess.check_output([*command, REPRISE, str(rounds)], env=lab, text=True)
        print(f"\n{printed}", end="")
        figures = {name: rest for name, *rest in FIGURE.findall(printed)}
        for name, (work, goal) in wanted.items():
            ours, other, theirs = figures[name]
            yield rows.compared("patroni", work, [float(ours)], other, [float(theirs)], goal)
