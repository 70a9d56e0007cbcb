"""Every number in docs/limits.md is the one that the code enforces."""

import re
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from limits_checks import CHECKS
from limits_page import PROSE, ROWS, TEXT, numbers_in
from served import Place

SPELLED_OUT = re.compile(
    r"\b(?:two|three|four|five|six|seven|eight|nine|ten|twenty|thirty|hundred|thousand|million"
    r"|(?:one|an?) (?:byte|[KMG]iB|second|minute|hour|day))\b",
    re.IGNORECASE,
)


def cases():
    for what, numbers in ROWS:
        for number, checks in zip(numbers, CHECKS.get(what, [])):
            for check in checks if isinstance(checks, tuple) else [checks]:
                yield pytest.param(number.value, check, id=f"{what} ({number.text})")


@pytest.fixture(scope="module")
def guest():
    with ExitStack() as cleanups:
        place = Place(SimpleNamespace(addCleanup=cleanups.callback))
        place.write("sample", "step a { check `true` }")
        place.serve()
        yield place.invite("guest")


@pytest.mark.parametrize(("number", "check"), list(cases()))
def test_the_code_agrees(number, check, request):
    check.verify(number, request.getfixturevalue)


def test_every_row_and_number_has_a_check():
    stated = sorted((what, len(numbers)) for what, numbers in ROWS)
    checked = sorted((what, len(checks)) for what, checks in CHECKS.items() if checks)
    assert stated == checked, "limits_checks.py needs one check for each number in each row"


def test_numbers_are_in_rows_and_in_digits():
    assert numbers_in(PROSE) == []
    assert SPELLED_OUT.findall(TEXT) == []
