"""Runs one command of commands.py.

Arguments: PROGRAM CONFIG CONTEXT COMMAND [ARGUMENT...]. CONTEXT is the run's survey, plan or id.
The exit status is 1 for a refusal, 2 if something can't be read, and 3 if waiting is pointless.
"""

from __future__ import annotations

import contextlib
import importlib
import json
import os
import signal
import sys
from pathlib import Path
from typing import Any

from reprise_patroni.access.dcs import ask_dcs
from reprise_patroni.access.member import Member
from reprise_patroni.commands import CLUSTER, PROGRAMS
from reprise_patroni.postgres.space import fullest_disk, is_full
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.topology import Leaderless

LONGEST_QUOTE = 400


def main(argv: list[str]) -> None:
    # Lets `finally` undo a temporary change.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    status = execute(*argv)
    sys.stdout.flush()
    # The DCS client's threads cannot be stopped, and may crash an orderly exit.
    os._exit(status)


def execute(name: str, config: str, context: str, command: str, *arguments: str) -> int:
    if name == "replace":
        # A survey has only the kind of the plan that it is to make.
        name, context = (
            (context, "") if context in PROGRAMS else (json.loads(context)["kind"], context)
        )
    command = command.replace("-", "_")
    program = PROGRAMS[name].part_with(command)
    if (call := program.call_of(command)) is None:
        print(f"{name} has no command {command}", file=sys.stderr)
        return 2
    commands: Any = None
    member = Member({})
    try:
        module = importlib.import_module(f"{__package__}.{program.module}")
        member = Member.from_config(config)
        commands = getattr(module, program.name)(member, context)
        result = getattr(commands, command)(*arguments) or ""
        sys.stdout.flush()
        sys.stdout.buffer.write(result.encode(errors="surrogateescape"))
    except Refusal as error:
        is_leaderless = isinstance(error, Leaderless)
        reason = with_state_of_dcs(str(error), member) if is_leaderless else str(error)
        seen = getattr(commands, "seen", "") if call == CLUSTER else ""
        reason = with_state_of_disk(reason, member)
        explain(reason, *((error.asked, error.answer) if error.asked else (call, seen)))
        return error.status
    except SystemExit:
        explain("it had not answered when it was stopped", call, "")
        raise
    except Exception as error:
        explain(with_state_of_disk(f"{type(error).__name__}: {error}", member), call, "")
        return 2
    return 0


def explain(reason: str, asked: str, answer: str) -> None:
    """Reprise shows the labelled lines in place of the step's code."""
    print(reason, file=sys.stderr)
    for label, text in (("asked", asked), ("answer", answer)):
        if text:
            print(f"{label}:", " ".join(text.split())[:LONGEST_QUOTE], file=sys.stderr)


def with_state_of_disk(reason: str, member: Member) -> str:
    """A server that runs out of space only drops the connection, and a rollback frees some again."""
    with contextlib.suppress(OSError):
        if (data := member.postgresql.get("data_dir")) and "disk is full" not in reason:
            percent, free = fullest_disk(Path(str(data)))
            if is_full(percent, free):
                return f"{reason.rstrip()} (this host's disk is full: {free >> 20} MiB free)"
    return reason


def with_state_of_dcs(reason: str, member: Member) -> str:
    """Patroni answers from a cache, so it shows a lost quorum only as a leader that steps down."""
    _, error = ask_dcs(member.settings, lambda *_: True)
    return f"the DCS can't be read, so {reason}: {error}" if error else reason
