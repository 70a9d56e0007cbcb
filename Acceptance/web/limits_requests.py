"""Checks a limit of `reprise serve` by effect.

A `send` function makes a request of a given size, and returns the response.
"""

from collections.abc import Callable
from dataclasses import dataclass

BODY = '{"runbook": "sample"}'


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


def header(client, size):
    return client.send("GET", "/api/v1/runs", headers={"Padding": "x" * size})


def body(client, size):
    return client.send("POST", "/api/v1/plans", BODY.ljust(size))


def page(client, items):
    return client.send("GET", f"/api/v1/runs?limit={items}")


def idempotency_key(client, length):
    return client.send("POST", "/api/v1/runs", BODY, {"Idempotency-Key": "x" * length})
