"""python3 DIRECTORY PROGRAM [ARGUMENT...]: runs one program of the Patroni runbooks.

With --usable it only tests the interpreter. Any Python 3 must be able to parse this file.
"""

import gc
import importlib
import sys

OLDEST_PYTHON = (3, 9)
# Only the chosen module is imported: the machine that runs Reprise may have no PyYAML.
PROGRAMS = {
    "access": "access.command",
    "examine": "examine.command",
    "diagnose": "diagnosis.report",
    "fitness": "membership.fitness",
    "command": "dispatch",
    "successor": "access.successor",
    "condition": "diagnosis.condition",
    "setbacks": "diagnosis.setbacks",
}

if __name__ == "__main__":
    if sys.version_info < OLDEST_PYTHON:
        said = "{} is Python {}.{}, and the Patroni runbooks need {}.{} or later"
        print(said.format(sys.executable, *sys.version_info[:2], *OLDEST_PYTHON), file=sys.stderr)
        sys.exit(2)
    if sys.argv[1:] == ["--usable"]:
        sys.exit(0)
    if len(sys.argv) < 2 or sys.argv[1] not in PROGRAMS:
        print("expected a program:", ", ".join(PROGRAMS), file=sys.stderr)
        sys.exit(2)
    if sys.argv[1] in ("examine", "diagnose", "condition", "setbacks"):
        # These end within seconds, and spend most of that on imports.
        gc.disable()
    importlib.import_module("reprise_patroni." + PROGRAMS[sys.argv[1]]).main(sys.argv[2:])
