"""Holds PgBouncer's clients while the leader changes or restarts.

One process pauses the pools, makes the change and resumes them, so the engine has no part in the
pause. In case that process dies, a note in the DCS tells the watchers on all members.
"""

from __future__ import annotations

import contextlib
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property

from reprise_patroni.access import temporary
from reprise_patroni.access.pgbouncer import Pooler, Route, Unanswered, poolers
from reprise_patroni.documents import lookup
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.rollout import watcher
from reprise_patroni.rollout.base import UNREADABLE, Rollout
from reprise_patroni.system import attempt, insist, wait_for

NOTE = "paused_pools"
NOTE_SECONDS = 20
# The share of max_pause that open transactions get.
DRAIN_SHARE = 1 / 3
# A balancer may alternate between the former leader and the new one for a while.
PROBES = 4
WATCHER_GRACE = 5
WATCHER_SPARE = 600


class Overrun(Refusal):
    """The change is done, but the clients were not held until its end."""


class Pausing(Rollout):
    @cached_property
    def _poolers(self) -> list[Pooler]:
        listed = [facts["pools"] for facts in self.surveyed.values() if "pools" in facts]
        found = [one for pools in listed for one in poolers(pools["listed"], pools["address"])]
        return list({str(one): one for one in found}.values())

    @cached_property
    def _max_pause(self) -> float:
        return max(float(lookup(f, "pools.max_pause") or 0) for f in self.surveyed.values())

    def may_pause(self) -> None:
        require(not self._read().is_standby, "a standby cluster has no writes to hold")
        self._each(self._require_fit)
        self._each(self._survey_routes)

    def pooling(self) -> str:
        """For the question."""
        if not self._poolers:
            return ""
        names = ", ".join(map(str, self._poolers))
        text = f"PgBouncer at {names} holds its clients for at most {self._max_pause:.0f} s."
        own = {(m.get("host"), str(m.get("port"))) for m in self._get("/cluster")["members"]}
        routes = {route for pooler in self._poolers for route in self._survey_routes(pooler)[0]}
        if fixed := sorted(str(r) for r in routes if (r.host, r.port) in own):
            text += f" It connects to {fixed[0]} itself: something must point it to a new leader."
        return text

    def watch_pools(self, run: str, patience: str) -> None:
        if self._poolers:
            seconds = 2 * float(patience) + WATCHER_SPARE
            limit = self._max_pause + WATCHER_GRACE
            resumed: dict[str, set[Pooler]] = {}

            def resume(pause: str) -> None:
                self._resume(resumed.setdefault(pause, set()))

            watcher.start(run, self._pause_of_run(run), resume, limit, seconds)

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
    def _paused(self, run: str, patience: str) -> Iterator[None]:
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
            raise Refusal(f"{error}. Resume when that is fixed, or start a new run") from None
        self._checkpoint()
        timer = threading.Timer(self._max_pause, self._give_up)
        try:
            temporary.change(self.member, run, NOTE, uuid.uuid4().hex)
            require(wait_for(self._pause_of_run(run), NOTE_SECONDS), "the DCS is too slow")
            began = time.monotonic()
            timer.start()
            self._each(self._drain)
            print("The pools are paused.", flush=True)

            def resume_when_routed(pooler: Pooler) -> None:
                while timer.is_alive() and not self._leads_on(pooler, *known[pooler]):
                    time.sleep(0.05)
                # Its clients need not wait for a slower one. `_resume` reports a failure.
                with contextlib.suppress(Refusal):
                    pooler.resume(self.member)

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
        pooler.require_pausable(self.member)
        pooler.require_one_process(self.member)
        config = {row["key"]: row["value"] for row in pooler.command(self.member, "SHOW CONFIG")}
        pooler.require_login_while_paused(self.member, config)
        for name in ("query_wait_timeout", "query_timeout"):
            require(
                not 0 < float(config.get(name, 0)) <= self._max_pause,
                f"PgBouncer at {pooler} would drop waiting clients after its {name}, "
                f"{config.get(name)} s: max_pause must be shorter",
            )
        for pool in pooler.command(self.member, "SHOW POOLS"):
            require(
                pool["pool_mode"] != "session" or pool["sv_active"] == "0",
                f"PgBouncer at {pooler} can't pause: {pool['database']} has clients in session mode",
            )

    def _survey_routes(self, pooler: Pooler) -> tuple[set[Route], set[Route]]:
        """Those that lead to the primary, of which there must be one; and those that don't lead to
        this cluster, as far as this member can tell."""
        leading, foreign, reasons = set(), set(), []
        for route in sorted(pooler.routes(self.member), key=str):
            try:
                if self._leads(route):
                    leading.add(route)
                reasons.append(f"{route}: a replica")
            except Refusal as error:
                foreign.add(route)
                reasons.append(f"{route}: {error}")
        why = "; ".join(reasons[:5]) or "it lists no database"
        require(leading, f"PgBouncer at {pooler} is not seen to follow the leader ({why})")
        return leading, foreign

    def _leads(self, route: Route) -> bool:
        server = route.server(self.member)
        system = next(iter(self.surveyed.values()))["system"]
        require(server["system"] == str(system), "another cluster")
        is_fixed = route.is_on_pooler and server["port"] == route.port
        require(not is_fixed, "the member beside it, which its clients can't leave")
        return server["recovers"] == "f"

    def _leads_on(self, pooler: Pooler, leading: set[Route], foreign: set[Route]) -> bool:
        """The routes are read again, since a callback may have rewritten them."""

        def holds(route: Route) -> bool:
            with contextlib.suppress(Refusal):
                return all(self._leads(route) for _ in range(PROBES))
            return False

        with contextlib.suppress(Refusal):
            return sum(map(holds, pooler.routes(self.member) - foreign)) >= len(leading)
        return False

    def _checkpoint(self) -> None:
        """Shortens the one that the clients wait for. The leader may refuse a remote login."""
        name = self._read().leader.name
        entry = next(one for one in self._get("/cluster")["members"] if one["name"] == name)
        is_here = name == self._name()
        login = self.member.environment() if is_here else self.member.superuser_login(entry)
        attempt("psql", "-XAtqwc", "CHECKPOINT", env=login)

    def _drain(self, pooler: Pooler) -> None:
        seconds = self._max_pause * DRAIN_SHARE
        try:
            pooler.command(self.member, "PAUSE", seconds)
        except Unanswered:
            raise Refusal(
                f"a transaction through PgBouncer at {pooler} did not end within {seconds:.0f} s, "
                "so the leader was left alone"
            ) from None

    def _give_up(self) -> None:
        with contextlib.suppress(Refusal):
            self._each(lambda pooler: pooler.resume(self.member))

    def _resume(self, resumed: set[Pooler]) -> None:
        """The note stays unless every pool runs. Each is resumed only once: while a lost one is
        tried again, somebody may pause the others anew."""

        def resume(pooler: Pooler) -> None:
            if pooler not in resumed:
                pooler.resume(self.member)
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
        """All at once. A failure does not keep the others from their work."""
        threads = ThreadPoolExecutor(len(self._poolers) or 1)
        futures = [threads.submit(work, pooler) for pooler in self._poolers]
        threads.shutdown(wait=False)
        for error in [future.exception() for future in futures]:
            if error:
                raise error
