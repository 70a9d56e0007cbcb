"""The quick tier of make test: a committed list of units, and of single Swift tests."""

from . import catalog, discovery
from .unit import ROOT, SetupError, Unit

LIST: str = ".ci/quick-tests.txt"
SEED: int = 1797504229
WIDER_TIERS: str = """
This was the quick tier. The wider ones need root and Debian 12:
  make test-all          lint and every suite, with PostgreSQL, Patroni and a browser
  make soak MINUTES=60   an hour of the long and unsampled tests
"""


def units() -> list[Unit]:
    """In the order of the list. A name that no longer exists is an error, not one test fewer."""
    suites = {suite.name: suite for suite in discovery.suites_of(discovery.UNIT_BUNDLE)}
    if not suites:
        raise SetupError(f"{discovery.UNIT_BUNDLE} is missing or has no tests: make test builds it")
    modules = discovery.python_modules()
    found = []
    for name, functions in entries().items():
        if name in suites:
            tests = [test for function in functions for test in named(function, suites[name])]
            found.append(catalog.suite_unit(suites[name], tests or [name]))
        elif name in modules and not functions:
            found.append(catalog.module_unit(name, [name]))
        else:
            raise unknown(" ".join([name, *functions]))
    return found


def rest_of(everything: list[Unit]) -> list[Unit]:
    """A suite that is listed in part stays, and so do the variants on other databases and hosts."""
    whole = {name for name, functions in entries().items() if not functions}
    return [unit for unit in everything if unit.name not in whole]


def entries() -> dict[str, list[str]]:
    """Each listed unit with its chosen test functions. An empty list means all."""
    found: dict[str, list[str]] = {}
    for line in (ROOT / LIST).read_text().splitlines():
        if words := line.partition("#")[0].split():
            if words[0] in found:
                raise SetupError(f"{LIST} lists {words[0]} twice")
            found[words[0]] = words[1:]
    return found


def named(function: str, suite: discovery.Suite) -> list[str]:
    tests = [test for test in suite.tests if test.startswith(f"{suite.name}/{function}(")]
    if not tests:
        raise unknown(f"{suite.name} {function}")
    return tests


def unknown(entry: str) -> SetupError:
    return SetupError(f"{LIST} lists '{entry}', but there is no such test")
