"""python3 DIRECTORY PATRONI_DIRECTORY PROGRAM [ARGUMENT...]: runs one program of the first site.

PATRONI_DIRECTORY holds the package reprise_patroni. It is an argument because Patroni's
interpreter may have a PYTHONPATH of its own.
"""

import importlib
import sys

PROGRAMS = {
    "client": "client",
    "edit-config": "edit_config",
    "query": "query",
    "verdict": "verdict",
}

if __name__ == "__main__":
    if len(sys.argv) < 3 or sys.argv[2] not in PROGRAMS:
        print("expected a directory and a program:", ", ".join(PROGRAMS), file=sys.stderr)
        sys.exit(2)
    sys.path.insert(1, sys.argv[1])
    importlib.import_module("keybuzz." + PROGRAMS[sys.argv[2]]).main(sys.argv[3:])
