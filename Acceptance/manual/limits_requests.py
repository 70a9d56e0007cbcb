"""Checks a limit of `reprise serve` by effect.

A `send` function makes a request of a given size, and returns the response.
"""

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass

BODY = '{"runbook": "sample"}'
# It also ends when the test's directory is removed.
WAITING_STEP = "step a { check `while test -e hold; do sleep 0.1; done` within 1h }"


@dataclass(frozen=True)
class Maximum:
    """The limit is accepted, and one more is refused."""

    send: Callable

    def verify(self, number, fixture):
        client = fixture("guest")
        accepted, refused = self.send(client, number), self.send(client, number + 1)
        assert accepted.status < 300, accepted.text
        assert refused.status >= 400, refused.text


@dataclass(frozen=True)
class Refusal:
    """The status of a request that is far beyond the limit."""

    send: Callable
    size: int = 100_000

    def verify(self, number, fixture):
        response = self.send(fixture("guest"), self.size)
        assert response.status == number, response.text


@dataclass(frozen=True)
class TooFrequent:
    """The status that ends a series of identical requests."""

    method: str
    is_invited: bool = True

    def verify(self, number: int, fixture: Callable) -> None:
        place = fixture("place")
        client = place.invite("guest") if self.is_invited else place.client()

        def status(_: int) -> int:
            return client.send(self.method, "/api/v1/nothing", "").status

        usual = status(0)
        # One at a time, a busy machine hardly exceeds the rate.
        with ThreadPoolExecutor(32) as pool:
            batches = (set(pool.map(status, range(100))) - {usual} for _ in range(200))
            assert next(filter(None, batches), None) == {number}


class TooManyPreviews:
    """The status of the first response, while the admitted previews wait."""

    requests: int = 16

    def verify(self, number: int, fixture: Callable) -> None:
        place = fixture("place")
        client = place.invite("guest")
        place.write("sample", WAITING_STEP)
        (place.runbooks / "hold").touch()
        with ThreadPoolExecutor(self.requests) as pool:
            previews = [pool.submit(body, client, 0) for _ in range(self.requests)]
            try:
                assert next(as_completed(previews, timeout=60)).result().status == number
            finally:
                (place.runbooks / "hold").unlink()


class FailedPreview:
    """A preview that can't be logged fails like one that takes too long, without the wait."""

    def verify(self, number: int, fixture: Callable) -> None:
        (fixture("tmp_path") / "state/previews.log").mkdir(parents=True)
        response = body(fixture("place").invite("guest"), 0)
        assert (response.status, json.loads(response.text)["error"]) == (number, "notStarted")


def header(client, size):
    return client.send("GET", "/api/v1/runs", headers={"Padding": "x" * size})


def body(client, size):
    return client.send("POST", "/api/v1/plans", BODY.ljust(size))


def page(client, items):
    return client.send("GET", f"/api/v1/runs?limit={items}")


def idempotency_key(client, length):
    return client.send("POST", "/api/v1/runs", BODY, {"Idempotency-Key": "x" * length})
