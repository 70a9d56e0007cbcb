"""Tells when a route leads to the new leader alone.

A balancer may alternate between the former leader and the new one for a while.
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable

from reprise_patroni.access.pgbouncer import Route
from reprise_patroni.refusal import Refusal

# If other clients take turns at random, one series in 65,000 misses the former leader.
PROBES = 16


class Settling:
    """It remembers successes, so it must not outlast a leader. Threads may share it."""

    def __init__(self, leads: Callable[[Route], bool]) -> None:
        self._leads: Callable[[Route], bool] = leads
        self._turns: dict[Route, threading.Lock] = {}
        self._settled: set[Route] = set()

    def holds(self, route: Route) -> bool:
        """One thread probes a route at a time. If two took turns, round robin could send one of
        them to the new leader every time."""
        turn = self._turns.setdefault(route, threading.Lock())
        if route not in self._settled and turn.acquire(blocking=False):
            try:
                with contextlib.suppress(Refusal):
                    if all(self._leads(route) for _ in range(PROBES)):
                        self._settled.add(route)
            finally:
                turn.release()
        return route in self._settled
