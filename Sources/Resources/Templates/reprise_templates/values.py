"""What stands in the place of a value that a template can't have, and how that is reported."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, NoReturn

import jinja2

if TYPE_CHECKING:
    Json = dict[str, Any]


class Mistake(Exception):
    """Something that the author has to correct."""

    def __init__(self, problem: str, file: str | None = None, line: int = 1) -> None:
        super().__init__(problem)
        self.file, self.line = file, line


class Missing(jinja2.StrictUndefined):
    """An undefined name. As in Ansible, `a.b.c | default(x)` works if `a` is one."""

    __slots__ = ()

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return self

    def __getitem__(self, key: object) -> Any:
        return self

    def __repr__(self) -> NoReturn:
        self._fail_with_undefined_error()


class Refused:
    """A name that has a value in Ansible, but none here. It is not undefined, so no `default` can hide it."""

    def __init__(self, reason: str) -> None:
        self._reason = reason

    def _fail(self, *_: object) -> NoReturn:
        raise Mistake(self._reason)

    __getattr__ = __getitem__ = __call__ = __iter__ = __len__ = __contains__ = __bool__ = _fail
    __repr__ = __eq__ = __hash__ = __lt__ = __le__ = __gt__ = __ge__ = _fail
    __add__ = __radd__ = __sub__ = __rsub__ = __mul__ = __rmul__ = _fail
    __truediv__ = __floordiv__ = _fail


def leaves(value: Any) -> Iterator[Any]:
    if isinstance(value, (dict, list, tuple)):
        for member in value.values() if isinstance(value, dict) else value:
            yield from leaves(member)
    else:
        yield value


def require_defined(value: Any, kinds: tuple[type, ...]) -> None:
    for leaf in leaves(value):
        if isinstance(leaf, kinds):
            repr(leaf)


def problem_of(error: BaseException) -> str:
    if isinstance(error, MemoryError):
        return "it needs too much memory"
    text = getattr(error, "message", None) or str(error) or type(error).__name__
    return " ".join(str(text).split())[:500].rstrip(".")
