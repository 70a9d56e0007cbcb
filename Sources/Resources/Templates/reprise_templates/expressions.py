"""Evaluates a variable of an Ansible inventory whose text is a template itself."""

from __future__ import annotations

import ast
import functools
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from jinja2 import meta, nodes

from .environment import IS_OLD_ANSIBLE, new_environment, unrolled
from .syntax import first_unsupported
from .values import Mistake

if TYPE_CHECKING:
    from .variables import Variables

ENVIRONMENT = new_environment()


@functools.lru_cache(maxsize=4096)
def expression_of(text: str) -> Callable[[Variables], Any]:
    """Compiles the text of an inventory's variable. If it is a single `{{ … }}`, its value keeps its type."""
    # In an expression of a YAML file, Ansible takes a backslash literally.
    source, is_expression = "", False
    for _, token, value in ENVIRONMENT.lex(text + "\n"):
        is_expression = token == "variable_begin" or (is_expression and token != "variable_end")
        source += value.replace("\\", "\\\\") if is_expression and token == "string" else value
    tree = ENVIRONMENT.parse(source)
    unsupported = first_unsupported(tree, ENVIRONMENT)
    if unsupported:
        raise Mistake(unsupported[0])
    names = meta.find_undeclared_variables(tree)
    outputs = (
        tree.body[0].nodes if len(tree.body) == 1 and isinstance(tree.body[0], nodes.Output) else []
    )
    is_single = len(outputs) == 1 and not isinstance(outputs[0], nodes.TemplateData)
    if is_single:
        tree = nodes.Template([nodes.Assign(nodes.Name("result", "store"), outputs[0])], lineno=1)
    tree.set_lineno(1)
    template = ENVIRONMENT.from_string(tree)

    def evaluate(variables: Variables) -> Any:
        module = template.make_module(variables._scope(names))
        value = unrolled(vars(module)["result"]) if is_single else literal(str(module))
        if IS_OLD_ANSIBLE and is_single and not isinstance(outputs[0], nodes.Name):
            value = "" if value is None else str(value) if type(value) in (int, float) else value
        return (
            value + "\n"
            if isinstance(value, str) and text.endswith("\n") and not value.endswith("\n")
            else value
        )

    return evaluate


def literal(text: str) -> Any:
    """Roles build lists and truth values as text, and rely on Ansible to convert them."""
    try:
        return (
            ast.literal_eval(text)
            if IS_OLD_ANSIBLE and (text.startswith(("[", "{")) or text in ("True", "False"))
            else text
        )
    except (ValueError, SyntaxError):
        return text
