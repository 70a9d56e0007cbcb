"""A fact has a value, or is unknown. An unknown fact can't be read, so nothing follows from it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Generic, TypeVar, overload

S = TypeVar("S")
T = TypeVar("T")


class Unknown(Exception):
    """Raised by whatever depends on a fact that no probe has established."""


class Fact(Generic[T]):
    """An attribute without a default. On the class it is a function that reads the attribute."""

    def __init__(self, nothing: T) -> None:
        # Its value if the probe has answered, and found nothing.
        self.nothing = nothing

    def __set_name__(self, owner: type, name: str) -> None:
        self.name = name

    @overload
    def __get__(self, instance: None, owner: type) -> Fact[T]: ...
    @overload
    def __get__(self, instance: object, owner: type) -> T: ...
    def __get__(self, instance: object, owner: type) -> Fact[T] | T:
        # Python asks only if the instance has no value.
        if instance is None:
            return self
        raise Unknown(self.name)

    def __call__(self, instance: object) -> T:
        value: T = getattr(instance, self.name)
        return value


class Probe:
    """Facts that are established together."""

    def __init__(self) -> None:
        self.facts: list[Fact[Any]] = []

    def __call__(self, nothing: T) -> Fact[T]:
        self.facts.append(fact := Fact(nothing))
        return fact


class Knowledge:
    def get(self: S, question: Callable[[S], T]) -> T | None:
        """None if the answer is unknown. To claim the opposite, negate inside the question."""
        try:
            return question(self)
        except Unknown:
            return None

    def shows(self: S, question: Callable[[S], object]) -> bool:
        """Whether the answer is known to be yes."""
        try:
            return bool(question(self))
        except Unknown:
            return False

    def answered(self, *probes: Probe) -> None:
        """What these probes have not reported is known to be absent."""
        for fact in (fact for probe in probes for fact in probe.facts):
            vars(self).setdefault(fact.name, fact.nothing)

    def lacks(self, *probes: Probe) -> list[str]:
        known = vars(self)
        return [f.name for probe in probes for f in probe.facts if f.name not in known]


def first_that_holds(tests: dict[str, Callable[[], object]]) -> str:
    """Its key. Empty only if all are known not to hold, and otherwise "unknown"."""
    found = ""
    for key, test in tests.items():
        try:
            if test():
                return key
        except Unknown:
            found = "unknown"
    return found
