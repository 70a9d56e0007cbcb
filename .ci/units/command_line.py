"""What the command lines of .ci/test and .ci/soak share."""

import argparse
import io
import os
import re
import signal
import sys
from collections.abc import Callable
from typing import NoReturn

from .unit import SetupError


def run(main: Callable[[], int]) -> NoReturn:
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)
    try:
        sys.exit(main())
    except SetupError as error:
        sys.exit(f"{sys.argv[0]}: {error}")
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
    except BrokenPipeError:
        # Python would try to flush once more. The keepers end the running units.
        os._exit(128 + signal.SIGPIPE)


def pattern(text: str) -> str:
    # The brackets in a listed name hold the test's parameters.
    if re.fullmatch(r"[\w/]+\.py::\w+\[[^]]*\]", text):
        return re.escape(text)
    try:
        re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"'{text}' is no regular expression: {error}") from error
    return text
