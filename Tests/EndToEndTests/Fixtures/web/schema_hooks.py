"""Points half of schemathesis' requests at a real run, and spreads them over the rate limits."""

import itertools
import os

import schemathesis

TOKENS = os.environ["TOKENS"].split()
tokens = itertools.cycle(TOKENS)
is_real = itertools.cycle([True, False])


@schemathesis.hook
def before_call(context, case, kwargs):
    if "run" in (case.path_parameters or {}) and next(is_real):
        case.path_parameters["run"] = os.environ["RUN"]
    for headers in (case.headers or {}, kwargs.get("headers") or {}):
        if headers.get("Authorization") == f"Bearer {TOKENS[0]}":
            headers["Authorization"] = f"Bearer {next(tokens)}"
