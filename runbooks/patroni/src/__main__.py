"""python3 DIRECTORY PROGRAM [ARGUMENT...]: runs one program of the Patroni runbooks."""

import importlib
import sys

# Only the chosen module is imported: the machine that runs Reprise may have no PyYAML.
PROGRAMS = {
    "access": "access.command",
    "unit-environment": "access.unit_environment",
    "examine": "examine.command",
    "diagnose": "diagnosis.report",
    "survey": "rollout.survey",
    "switch": "rollout.switch",
    "restart": "rollout.restart",
    "versions": "rollout.versions",
    "reclone": "replacement.recloning",
    "replace": "replacement.command",
    "successor": "access.successor",
    "condition": "diagnosis.condition",
}

if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] not in PROGRAMS:
        print("expected a program:", ", ".join(PROGRAMS), file=sys.stderr)
        sys.exit(2)
    importlib.import_module("reprise_patroni." + PROGRAMS[sys.argv[1]]).main(sys.argv[2:])
