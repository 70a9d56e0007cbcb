"""Holds PgBouncer's clients while the leader changes or restarts.

One process pauses the pools, makes the change and resumes them, so the engine has no part in the
pause. In case that process dies, a note in the DCS tells the watchers on all members.
"""

from __future__ import annotations

import contextlib
import copy
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from functools import cached_property

from reprise_patroni.access import temporary
from reprise_patroni.access.console import Console, at_once
from reprise_patroni.access.member import psql
from reprise_patroni.access.network import is_open
from reprise_patroni.access.pgbouncer import Pooler
from reprise_patroni.access.psql import Unanswered
from reprise_patroni.documents import lookup
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.replacement.question import naming
from reprise_patroni.rollout import watcher
from reprise_patroni.rollout.routing import Routing, Unrouted
from reprise_patroni.rollout.settling import Settling
from reprise_patroni.system import UNREADABLE, insist, wait_for

NOTE = "paused_pools"
NOTE_SECONDS = 20
# The share of max_pause that open transactions get.
DRAIN_SHARE = 1 / 3
WATCHER_GRACE = 5
WATCHER_SPARE = 600


class Overrun(Refusal):
    """The change is done, but the clients were not held until its end."""


class Pausing(Routing):
    @cached_property
    def _max_pause(self) -> float:
        return max(float(lookup(f, "pools.max_pause") or 0) for f in self.surveyed.values())

    def may_pause(self) -> None:
        require(not self._read().is_standby, "a standby cluster has no writes to hold")
        self._each(self._require_fit)
        self._each(self._survey_routes)

    def pooling(self) -> str:
        """For the question."""
        beside = naming(
            "PgBouncer at {} serves only its own host, and is not paused: its clients must reconnect.",
            self._beside,
        )
        if not self._poolers:
            return beside
        names = ", ".join(map(str, self._poolers))
        text = f"PgBouncer at {names} holds its clients for at most {self._max_pause:.0f} s."
        routes = {one for pooler in self._poolers for one in self._survey_routes(pooler).leading}
        if fixed := sorted(map(str, filter(self._is_direct, routes))):
            text += f" It connects to {fixed[0]} itself: something must point it to a new leader."
        return f"{text} {beside}".strip()

    def watch_pools(self, run: str, patience: str) -> None:
        if not self._poolers or watcher.runs(run):
            return
        # The watcher takes its sessions with it.
        own = copy.copy(self)
        own._consoles = {pooler: Console(pooler, self.member) for pooler in self._poolers}
        own._each(own._keep_open)
        resumed: dict[str, set[Pooler]] = {}

        def current() -> str:
            if not (pause := own._pause_of_run(run)()):
                own._each(own._keep_open)
            return pause

        def resume(pause: str) -> None:
            own._resume(resumed.setdefault(pause, set()))
            require(own._pause_of_run(run)() != pause, "the pause is still noted")

        limit, seconds = self._max_pause + WATCHER_GRACE, 2 * float(patience) + WATCHER_SPARE
        kept = [one for console in own._consoles.values() for one in console.descriptors]
        watcher.start(run, current, resume, limit, seconds, kept)

    def _keep_open(self, pooler: Pooler) -> None:
        """PgBouncer may restart before the pause. One that can't be reached is not paused either."""
        with contextlib.suppress(Refusal):
            try:
                self._consoles[pooler].show("LISTS")
            except Unanswered:
                pass
            except Refusal:
                self._consoles[pooler].open()

    def release_pools(self, run: str) -> None:
        """A member that is down leaves it to the others. A PgBouncer that is lost must not hold up
        the run: the watchers keep trying, and the note puts it into the run's closing lines."""
        if not self._poolers:
            return
        try:
            if "error" not in self.member.get("/patroni") and self._pause_of_run(run)():
                self._resume(set())
        except Refusal as error:
            print(error, file=sys.stderr)
        else:
            watcher.stop(run)

    def watched(self, run: str) -> None:
        require(not self._poolers or watcher.runs(run), "no watcher runs")

    def released(self, run: str) -> None:
        require(not watcher.runs(run) or self._pause_of_run(run)(), "the watcher still runs")

    def _pause_of_run(self, run: str) -> Callable[[], str]:
        def current() -> str:
            note = temporary.notes(self._get("/config")).get(NOTE, {})
            return str(note["is"]) if note.get("run") == run else ""

        return current

    @contextlib.contextmanager
    def _paused(self, run: str, patience: str, is_return: bool = False) -> Iterator[None]:
        """The block must end only once the present primary has stopped, or will not stop."""
        if not self._poolers:
            yield
            return
        # The run may have stood still for longer than the watchers live.
        self.watch_pools(run, patience)
        try:
            if self._pause_of_run(run)():
                self._resume(set())
            self._each(self._require_fit)
            known = {pooler: self._survey_routes(pooler) for pooler in self._poolers}
        except Refusal as error:
            # With auth_query, a PgBouncer that has no route admits nobody to its console.
            is_open_to_us = all(one.processes for one in self._consoles.values())
            if not is_return or (is_open_to_us and not isinstance(error, Unrouted)):
                raise Refusal(
                    f"{error}. Resume when that is fixed, or start a new run with other pgbouncers"
                ) from None
            print(f"The pools are not paused: {error}", flush=True)
            yield
            return
        # It shortens the one that the clients wait for.
        self._ask_leader("CHECKPOINT")
        former = self._read().leader.entry
        timer = threading.Timer(self._max_pause, self._give_up)
        try:
            temporary.change(self.member, run, NOTE, uuid.uuid4().hex)
            require(wait_for(self._pause_of_run(run), NOTE_SECONDS), "the DCS is too slow")
            began = time.monotonic()
            timer.start()
            self._each(self._drain)
            print("The pools are paused.", flush=True)
            holds = Settling(self._leads).holds

            def resume_when_routed(pooler: Pooler) -> None:
                # HAProxy's `option redispatch` passes over a stopped server that it has not dropped yet.
                left = began + self._max_pause / 2 - time.monotonic()
                wait_for(lambda: is_open(former["host"], former.get("port", 5432), 1), left, 0.05)
                while timer.is_alive() and not self._leads_on(pooler, holds, known[pooler]):
                    time.sleep(0.05)
                # Its clients need not wait for a slower one. `_resume` reports a failure.
                with contextlib.suppress(Refusal):
                    self._consoles[pooler].resume()

            try:
                yield
            except Exception:
                # A change that has failed may have stopped the primary all the same.
                self._each(resume_when_routed)
                raise
            self._each(resume_when_routed)
            held = time.monotonic() - began
        finally:
            timer.cancel()
            self._resume(set())
        if held >= self._max_pause:
            raise Overrun(
                f"clients may have seen errors: the pools were resumed after max_pause, "
                f"{self._max_pause:.0f} s, before PgBouncer could reach the leader"
            )
        print(f"The pools are resumed after {held:.1f} s.", flush=True)

    def _require_fit(self, pooler: Pooler) -> None:
        console = self._consoles[pooler]
        console.open()
        require(not console.is_paused(), f"somebody has paused PgBouncer at {pooler}")
        for row in console.show("CONFIG"):
            if row["key"] in ("query_wait_timeout", "query_timeout"):
                require(
                    not 0 < float(row["value"]) <= self._max_pause,
                    f"PgBouncer at {pooler} would drop waiting clients after its {row['key']}, "
                    f"{row['value']} s: max_pause must be shorter",
                )
        for pool in console.show("POOLS"):
            require(
                pool["pool_mode"] != "session" or pool["sv_active"] == "0",
                f"PgBouncer at {pooler} can't pause: {pool['database']} has clients in session mode",
            )

    def _ask_leader(self, statement: str) -> None:
        """For what only saves time: the leader may refuse a remote login."""
        psql(self._leader(self._read()).environment(), statement)

    def _drain(self, pooler: Pooler) -> None:
        seconds = self._max_pause * DRAIN_SHARE
        try:
            self._consoles[pooler].pause(seconds)
        except Unanswered:
            raise Refusal(
                f"a transaction through PgBouncer at {pooler} did not end within {seconds:.0f} s, "
                "so the leader was left alone"
            ) from None

    def _give_up(self) -> None:
        with contextlib.suppress(Refusal):
            self._each(lambda pooler: self._consoles[pooler].resume())

    def _resume(self, resumed: set[Pooler]) -> None:
        """The note stays unless every pool runs. Each is resumed only once: while a lost one is
        tried again, somebody may pause the others anew."""

        def resume(pooler: Pooler) -> None:
            if pooler not in resumed:
                self._consoles[pooler].resume()
                resumed.add(pooler)

        try:
            insist(lambda: self._each(resume), WATCHER_GRACE)
        except Refusal as error:
            raise Refusal(f"a pool may still be PAUSED, so send it RESUME: {error}") from None

        def forget() -> None:
            temporary.restore(self.member, NOTE)
            noted = lookup(self.member.dynamic_configuration(), f"{temporary.KEY}.{NOTE}")
            require(not noted, "the DCS is too slow")

        try:
            insist(forget, NOTE_SECONDS)
        except (Refusal, *UNREADABLE) as error:
            print(f"The pools run, but {NOTE} is still noted: {error}", file=sys.stderr)

    def _each(self, work: Callable[[Pooler], object]) -> None:
        at_once(work, self._poolers)
