"""Reaches the member for shell code.

Arguments: CONFIG, then `setting KEY`, `rest METHOD PATH [JSON]` or `pg PROGRAM [ARGUMENT...]`.
"""

from __future__ import annotations

import http.client
import os
import sys

from reprise_patroni.access.member import Member
from reprise_patroni.documents import lookup


def main(argv: list[str]) -> None:
    path, command, *arguments = argv
    try:
        member = Member.from_config(path)
        if command == "setting":
            print(lookup(member.settings, arguments[0]) or "")
        elif command == "rest":
            status, text = member.api().request(*arguments)
            print(text)
            sys.exit(0 if 200 <= status < 300 else 1)
        else:
            os.execvpe(arguments[0], arguments, member.login())
    except (OSError, ValueError, http.client.HTTPException) as error:
        print(f"{command}: {error}", file=sys.stderr)
        sys.exit(2)
