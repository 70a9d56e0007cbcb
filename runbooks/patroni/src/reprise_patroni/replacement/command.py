"""Runs a command of an upgrade or a restore.

Arguments: CONFIG PLAN COMMAND [ARGUMENT...]. For `survey`, PLAN is `upgrade` or `restore`.
"""

from __future__ import annotations

import importlib
import json
import os
import sys

from reprise_patroni.refusal import Refusal

KINDS = {"upgrade": ("upgrading", "Upgrade"), "restore": ("restoring", "Restore")}


def main(argv: list[str]) -> None:
    config, plan, command, *arguments = argv
    status = 0
    try:
        kind, plan = (plan, "") if plan in KINDS else (json.loads(plan)["kind"], plan)
        module, name = KINDS[kind]
        procedure = getattr(importlib.import_module(f"{__package__}.{module}"), name)(config, plan)
        result = getattr(procedure, command.replace("-", "_"))(*arguments)
        sys.stdout.buffer.write((result or "").encode(errors="surrogateescape"))
    except (Refusal, OSError, ValueError) as error:
        print(error, file=sys.stderr)
        status = 1
    sys.stdout.flush()
    # The DCS client's threads cannot be stopped, and may crash an orderly exit.
    os._exit(status)
