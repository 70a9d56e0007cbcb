"""Checks a limit against the source, where reaching it would be slow or depend on timing."""

import ast
import operator
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from http import HTTPStatus

from served import ROOT

EXPRESSION = r"(\d[\d_]*(?: (?:<<|\*) \d[\d_]*)*)"
OPERATORS = {ast.LShift: operator.lshift, ast.Mult: operator.mul}


@dataclass(frozen=True)
class Literal:
    """The number that stands in place of the # in a piece of code. An … skips part of a line."""

    file: str
    code: str
    convert: Callable[[int], int] = int

    def verify(self, number, _fixture):
        pattern = EXPRESSION.join(map(re.escape, self.code.split("#"))).replace("…", ".*")
        assert self.convert(number_at(self.file, pattern)) == number, self


@dataclass(frozen=True)
class Constant:
    """A Swift or Python constant: a number, or `.seconds(N)`."""

    file: str
    name: str

    def verify(self, number, _fixture):
        declaration = rf"(?:^|let |var ){self.name}(?:: \w+)?"
        pattern = rf"{declaration} = (?:\w*\.seconds\()?{EXPRESSION}\)?$"
        assert number_at(self.file, pattern) == number, self


@dataclass(frozen=True)
class StatusName:
    """An HTTP status, whose Swift name stands in place of the # in a piece of code."""

    file: str
    code: str

    def verify(self, number, _fixture):
        first, *rest = HTTPStatus(number).phrase.split()
        code = self.code.replace("#", first.lower() + "".join(rest))
        assert "".join(code.split()) in "".join(read(self.file).split()), self


def number_at(file, pattern):
    found = re.findall(pattern, read(file), re.MULTILINE)
    assert len(found) == 1, f"{file} has {len(found)} matches of {pattern}"
    return evaluate(ast.parse(found[0], mode="eval").body)


def evaluate(node):
    if isinstance(node, ast.BinOp):
        return OPERATORS[type(node.op)](evaluate(node.left), evaluate(node.right))
    return node.value


def read(file):
    """Takes the end of a path, so that a file can move without breaking its checks."""
    paths = [path for path in source_files() if str(path).endswith(f"/{file}")]
    assert len(paths) == 1, f"{len(paths)} files are named {file}"
    return paths[0].read_text()


@cache
def source_files():
    return [*(ROOT / "Sources").rglob("*"), *(ROOT / "runbooks/patroni").rglob("*")]
