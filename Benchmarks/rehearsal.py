"""`reprise test` of the Patroni runbooks, against an earlier release with its own runbooks."""

import subprocess
from pathlib import Path

import rows
from contestants import HERE, REPRISE, timed

RELEASE = "f26babda"
ROOT = HERE.parent


def measure(directory: Path) -> list[rows.Row]:
    old = ROOT / ".build/benchmarks" / RELEASE
    if not old.exists():
        subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, old], check=True)
    subprocess.run(["git", "-C", old, "checkout", "--quiet", RELEASE], check=True)
    if not (old / ".build/reprise").exists():
        subprocess.run(["make", "-C", old, "release"], check=True)
    ours, theirs = (
        timed(
            [str(program), "test", "--runbooks", f"{root}/runbooks/patroni"], directory, "test.log"
        )
        for program, root in ((REPRISE, ROOT), (old / ".build/reprise", old))
    )
    for name, taken in (("reprise", ours), (RELEASE, theirs)):
        print(f"{name}: {taken.output.decode().splitlines()[-1]}")
    work = "`reprise test` of `runbooks/patroni`: processor time"
    return [rows.compared("test", work, [ours.processor], RELEASE, [theirs.processor], "0.2")]
