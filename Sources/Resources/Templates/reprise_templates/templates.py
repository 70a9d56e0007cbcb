"""A template with the files that it includes: its outline for the compiler, and its text for a host."""

from __future__ import annotations

import ast
import re
import traceback
from typing import TYPE_CHECKING, Any

import jinja2
from jinja2 import meta, nodes

from .environment import new_environment, printed
from .syntax import first_unsupported, words_of
from .values import Mistake, problem_of
from .variables import Fleet

if TYPE_CHECKING:
    from .values import Json

    # The name, path and text of each file.
    Files = tuple[tuple[str, str, str], ...]

HEADER = "#jinja2:"
HEADER_OPTIONS = re.compile(
    r"(trim|lstrip)_blocks|(block|variable|comment)_(start|end)_string|newline_sequence"
)


class Templates:
    """A template with all that it includes."""

    def __init__(self, files: Files) -> None:
        self.main, self.path, text = files[0]
        self.sources = {name: (text, path, None) for name, path, text in files}
        self.final_newlines = len(text) - len(text.rstrip("\n"))
        self.has_header = text.startswith(HEADER)
        options = {}
        if self.has_header:
            header, _, rest = text.partition("\n")
            options = header_options(header, self.path)
            self.sources[self.main] = (rest, self.path, None)
        # The texts that the expressions of the last rendering have printed.
        self.printed: list[str] = []
        self.environment = new_environment(
            loader=jinja2.FunctionLoader(self.sources.get), finalize=self.noting, **options
        )

    def noting(self, value: Any) -> Any:
        if isinstance(value, str):
            self.printed.append(value)
        return printed(value)

    def line(self, path: str | None, number: int) -> int:
        return number + (self.has_header and path == self.path)

    def outline(self) -> Json:
        names: set[str] = set()
        keys: set[str] = set()
        includes = []
        for name, (text, path, _) in self.sources.items():
            tree = self.environment.parse(text, name, path)
            unsupported = first_unsupported(tree, self.environment)
            if unsupported:
                raise Mistake(unsupported[0], path, unsupported[1])
            own, other = words_of(tree)
            keys |= other
            names |= own | meta.find_undeclared_variables(tree)
            for node in tree.find_all(
                (nodes.Include, nodes.Import, nodes.FromImport, nodes.Extends)
            ):
                includes.append(self.include(node, path))
        return {"names": sorted(names), "keys": sorted(keys), "includes": includes}

    def include(self, node: Any, path: str) -> Json:
        choices = getattr(node.template, "items", [node.template])
        if not all(
            isinstance(choice, nodes.Const) and isinstance(choice.value, str) for choice in choices
        ):
            raise Mistake(
                "a computed file name is not supported: write an `include` for each file",
                path,
                node.lineno,
            )
        return {
            "choices": [choice.value for choice in choices],
            "isOptional": getattr(node, "ignore_missing", False),
            "file": path,
            "line": self.line(path, node.lineno),
        }

    def render(self, inventory: Json, task: Json) -> str:
        pieces, size, most = [], 0, task["mostBytes"]
        self.printed = []
        scope = {
            "ansible_host": task["host"],
            **Fleet(inventory, task).variables(task["host"])._scope(task["names"]),
        }
        for piece in self.environment.get_template(self.main).generate(scope):
            pieces.append(piece)
            size += len(piece.encode())
            if size > most:
                raise Mistake(f"the result is larger than {most >> 10} KiB", self.path)
        text = "".join(pieces)
        if "\0" in text:
            raise Mistake("the result has a NUL character", self.path)
        lacking = self.final_newlines - (len(text) - len(text.rstrip("\n")))
        return text + self.environment.newline_sequence * lacking

    def answer(self, error: Exception) -> Json:
        """Says where in the templates the error arose."""
        paths = {path for _, path, _ in self.sources.values()}
        places = [
            (frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__)
        ]
        file, line = ([(self.path, 1)] + [place for place in places if place[0] in paths])[-1]
        if isinstance(error, jinja2.TemplateSyntaxError) and error.filename in paths:
            file, line = error.filename, error.lineno
        elif isinstance(error, Mistake) and error.file:
            file, line = error.file, error.line
        return {"problem": problem_of(error), "file": file, "line": self.line(file, line or 1)}


def header_options(header: str, path: str) -> Json:
    options = {}
    for pair in header[len(HEADER) :].split(","):
        name, _, value = (part.strip() for part in pair.partition(":"))
        if not HEADER_OPTIONS.fullmatch(name):
            raise Mistake(f"the option `{name}` of `{HEADER}` is not supported", path)
        try:
            options[name] = ast.literal_eval(value)
        except (ValueError, SyntaxError):
            raise Mistake(
                f"`{value}` is no value for `{name}`: write True, False or a quoted string", path
            ) from None
    return options
