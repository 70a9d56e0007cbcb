"""Points some of schemathesis' requests at real things, and spreads them over the rate limits."""

import itertools
import os
from collections import Counter

import schemathesis

tokens = itertools.cycle(os.environ["TOKENS"].split())
REAL = {"run": os.environ["RUN"], "runbook": "work", "task": "a"}
calls = Counter()


@schemathesis.auth(refresh_interval=None)
class Tokens:
    def get(self, case, context):
        return next(tokens)

    def set(self, case, data, context):
        case.headers["Authorization"] = f"Bearer {data}"


@schemathesis.hook
def before_call(context, case, kwargs):
    calls[case.operation.label] += 1
    if calls[case.operation.label] % 2 or not case.meta.generation.mode.is_positive:
        return
    for fields in (case.path_parameters, case.query, case.body):
        if isinstance(fields, dict):
            fields.update({name: value for name, value in REAL.items() if name in fields})
