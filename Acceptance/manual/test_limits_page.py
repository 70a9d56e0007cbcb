"""The program and the runbooks behave as docs/limits.md says."""

import re
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from types import SimpleNamespace

import pytest
from limits_checks import CHECKS, GENERATED
from limits_page import PATRONI_SECTION, PROSE, ROW_LINES, ROWS, TEXT, numbers_in
from limits_requests import BODY, WAITING_STEP
from served import Client, Place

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


@contextmanager
def serving(**variables: str) -> Iterator[Place]:
    with ExitStack() as cleanups:
        place = Place(SimpleNamespace(addCleanup=cleanups.callback), **variables)
        place.write("sample", "step a { check `true` }")
        place.serve()
        yield place


@pytest.fixture(scope="module")
def guest() -> Iterator[Client]:
    with serving() as place:
        yield place.invite("guest")


@pytest.fixture
def place(tmp_path: Path) -> Iterator[Place]:
    """A server of its own, for a check that uses up a quota."""
    with serving(REPRISE_STATE=str(tmp_path / "state")) as place:
        yield place


@pytest.mark.parametrize(("number", "check"), list(cases()))
def test_the_code_agrees(number, check, request):
    check.verify(number, request.getfixturevalue)


@pytest.mark.soak
def test_a_preview_ends_at_its_time_limit(place: Place) -> None:
    seconds, status = (number.value for number in dict(ROWS)["A preview"])
    place.write("sample", WAITING_STEP)
    (place.runbooks / "hold").touch()
    client = place.invite("guest")
    with closing(HTTPConnection(client.url.netloc, timeout=seconds + 30)) as connection:
        start = time.monotonic()
        connection.request("POST", "/api/v1/plans", BODY, client.headers)
        assert connection.getresponse().status == status
        assert time.monotonic() - start >= seconds


def test_the_checks_fit_their_rows() -> None:
    stated = {what: len(numbers) for what, numbers in ROWS if what in CHECKS}
    assert stated == {what: len(checks) for what, checks in CHECKS.items()}


def test_every_status_and_patroni_limit_has_a_check() -> None:
    for line, (what, _) in zip(ROW_LINES, ROWS):
        checks = CHECKS.get(what, [GENERATED])
        if line in PATRONI_SECTION:
            assert GENERATED not in checks, what
        if re.search(r"status \d", line):
            assert checks[-1] != GENERATED, what


def test_numbers_are_in_rows_and_in_digits():
    assert numbers_in(PROSE) == []
    assert SPELLED_OUT.findall(TEXT) == []
