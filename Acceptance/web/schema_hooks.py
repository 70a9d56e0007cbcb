"""Points some of schemathesis' requests at real things, and spreads them over the rate limits."""

import itertools
import os
import re
import threading
from collections import Counter

import requests
import schemathesis

tokens = itertools.cycle(os.environ["TOKENS"].split())
REAL = {"run": os.environ["RUN"], "runbook": "work", "task": "a"}
calls = Counter()
unanswered = {}


@schemathesis.auth(refresh_interval=None)
class Tokens:
    def get(self, case, context):
        return next(tokens)

    def set(self, case, data, context):
        case.headers["Authorization"] = f"Bearer {data}"


def leave(case, answered):
    """The response to a command lasts for a minute, unless its caller leaves."""
    url = f"{os.environ['API']}/commands/{case.body['id']}/input"
    headers = {"Authorization": case.headers["Authorization"]}
    while not answered.wait(0.1):
        requests.post(url, json={"kind": "leave", "number": 1}, headers=headers, timeout=60)


@schemathesis.hook
def after_call(context, case, response):
    if answered := unanswered.pop(case.id, None):
        answered.set()


@schemathesis.hook
def before_call(context, case, kwargs):
    if case.operation.label == "POST /commands" and isinstance(case.body, dict):
        if re.fullmatch(r"[\w-]+", str(case.body.get("id", ""))):
            unanswered[case.id] = threading.Event()
            threading.Thread(target=leave, args=[case, unanswered[case.id]], daemon=True).start()
    calls[case.operation.label] += 1
    if calls[case.operation.label] % 2 or not case.meta.generation.mode.is_positive:
        return
    for fields in (case.path_parameters, case.query, case.body):
        if isinstance(fields, dict):
            fields.update({name: value for name, value in REAL.items() if name in fields})
