"""Answers the engine.

It reads one JSON request per line and writes one answer per line, until its input ends. JinjaProcess.swift is the other side.

  {"files": [FILE, …]}                 answers with what the templates look up and include
  {"files": [FILE, …], "task": TASK}   answers with a `Rendering`; TemplateJob.swift describes it and TASK
  {}                                   answers with Jinja2's version, and whether Ansible is installed
  {"inventory": …}                     in any request, replaces the inventory of this and later requests

A FILE has a `name` by which it is included, a `path` for messages and a `text`. The first is the template itself.
A mistake is answered with {"problem": …, "file": …, "line": …}.
"""

from __future__ import annotations

import functools
import json
import os
import re
import resource
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING

import jinja2

from .environment import HAS_ANSIBLE
from .secrecy import computed_parts, with_masks
from .templates import Templates
from .values import problem_of

if TYPE_CHECKING:
    from .values import Json

MEMORY_BYTES = 2 << 30

templates_of = functools.lru_cache(maxsize=64)(Templates)


def serve() -> None:
    # Ansible may print a warning, which must not be taken for an answer.
    answers = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)
    _, hard = resource.getrlimit(resource.RLIMIT_AS)
    if hard == resource.RLIM_INFINITY or hard > MEMORY_BYTES:
        resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES, hard))
    inventory: Json = {}
    for line in sys.stdin.buffer:
        request = json.loads(line)
        inventory = request.get("inventory", inventory)
        about = {"version": jinja2.__version__, "hasAnsible": HAS_ANSIBLE}
        reply = answer(request, inventory) if "files" in request else about
        answers.write(json.dumps(reply, ensure_ascii=False).encode(errors="replace") + b"\n")
        answers.flush()


def answer(request: Json, inventory: Json) -> Json:
    try:
        templates = templates_of(
            tuple((file["name"], file["path"], file["text"]) for file in request["files"])
        )
    except Exception as error:
        return {"problem": problem_of(error), "file": request["files"][0]["path"], "line": 1}
    task = request.get("task")
    if task is None:
        return attempt(templates, templates.outline)

    def render(task: Json) -> Json:
        return attempt(templates, lambda: {"text": templates.render(inventory, task)})

    result = render(with_masks(task) if task["isMasked"] else task)
    if "text" in result and task["secrets"] and not task["isMasked"]:
        printed = templates.printed
        masked = render(with_masks(task)).get("text", "")
        sources = [request["files"], inventory]
        result.update(computed_parts(result["text"], printed, masked, task, sources))
    # A message may quote what a filter has made of a secret, in which the engine would not recognize it.
    is_safe = "problem" not in result or re.fullmatch(r"'\w+' is undefined", result["problem"])
    if not is_safe and task["secrets"] and render(with_masks(task)) != result:
        result["problem"] = (
            "this line fails, and its message is hidden because it depends on a secret"
        )
    return result


def attempt(templates: Templates, work: Callable[[], Json]) -> Json:
    try:
        return work()
    except Exception as error:
        return templates.answer(error)
