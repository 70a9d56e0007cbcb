"""`reprise test` of the Patroni runbooks."""

from pathlib import Path

import rows
from contestants import HERE, REPRISE, timed


def measure(directory: Path) -> list[rows.Row]:
    command = [str(REPRISE), "test", "--runbooks", f"{HERE.parent}/runbooks/patroni"]
    taken = timed(command, directory, "test.log")
    print(taken.output.decode().splitlines()[-1])
    work = "`reprise test` of `runbooks/patroni`: processor time"
    return [rows.Row("test", work, rows.duration(taken.processor))]
