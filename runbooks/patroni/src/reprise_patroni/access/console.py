"""Open sessions on every process of one PgBouncer.

They are opened before a pause: a paused PgBouncer runs no auth_query, and so admits nobody who could
resume it. With so_reuseport, a later login might also reach another process.
"""

from __future__ import annotations

import contextlib
import math
import socket
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple, TypeVar

from reprise_patroni.access.member import Member
from reprise_patroni.access.pgbouncer import Pooler, Route
from reprise_patroni.access.psql import Row, Session
from reprise_patroni.refusal import Refusal, require

T = TypeVar("T")
MOST_LOGINS = 1000
# Of overlooking a process that gets an even share of the logins. It would not be paused.
RISK = 1e-4


class Process(NamedTuple):
    # The console sessions that it has listed, ours among them. PgBouncer shows no process id.
    clients: set[tuple[str, ...]]
    # The second one sends PAUSE, and so may be blocked when the first has to resume.
    sessions: list[Session]


class Console:
    def __init__(self, pooler: Pooler, member: Member) -> None:
        self.pooler, self.member = pooler, member
        self.processes: list[Process] = []

    def open(self) -> None:
        self.close()
        login = self.pooler.login(self.member)
        try:
            self._sample(login)
            for address in self._alternatives():
                # One that does not answer, as with IPv6, has no clients either.
                with contextlib.suppress(Refusal):
                    self._sample({**login, "PGHOSTADDR": address})
            require(self._is_complete, "one of its processes admits no second login")
        except Refusal as error:
            self.close()
            raise self._named(error) from None

    def close(self) -> None:
        while self.processes:
            for session in self.processes.pop().sessions:
                session.close()

    @property
    def descriptors(self) -> list[int]:
        return [end for one in self.processes for s in one.sessions for end in (s.input, s.output)]

    def show(self, what: str) -> list[Row]:
        """The rows of all processes."""
        try:
            require(self.processes, "no session is open")
            return [row for one in self.processes for row in one.sessions[0].ask(f"SHOW {what}")]
        except Refusal as error:
            raise self._named(error) from None

    def routes(self) -> list[set[Route]]:
        """Those of each process."""
        return [self.pooler.routes(one.sessions[0].ask("SHOW DATABASES")) for one in self.processes]

    def is_paused(self) -> bool:
        """PgBouncer checks the rights and its state before it declines to pause its own console."""
        for process in self.processes:
            try:
                process.sessions[0].ask("PAUSE pgbouncer")
            except Refusal as error:
                if "already" in str(error):
                    return True
                if "cannot pause admin db" not in str(error):
                    raise self._named(error) from None
        return False

    def pause(self, seconds: float) -> None:
        at_once(lambda one: one.sessions[1].ask("PAUSE", seconds), self.processes)

    def resume(self) -> None:
        """Databases that were paused by name stay paused. A pause does not survive a restart."""
        with contextlib.suppress(Refusal):
            if self.processes:
                return self._resume()
        # The old sessions stay: if they are only slow, they may be the only way in.
        with contextlib.closing(Console(self.pooler, self.member)) as fresh:
            try:
                fresh.open()
                fresh._resume()
            except Refusal as error:
                if "Connection refused" not in str(error):
                    raise

    def _resume(self) -> None:
        def resume(process: Process) -> None:
            with contextlib.suppress(Refusal):
                process.sessions[0].ask("RESUME")

        at_once(resume, self.processes)
        require(not self.is_paused(), f"PgBouncer at {self.pooler} is still paused")

    @property
    def _is_complete(self) -> bool:
        return all(len(one.sessions) == 2 for one in self.processes)

    def _sample(self, login: dict[str, str]) -> None:
        """Logs in until a further process would have shown itself."""
        repeats = 0
        for _ in range(MOST_LOGINS):
            known = len(self.processes)
            self._add(Session(login))
            repeats = repeats + 1 if len(self.processes) == known else 0
            if repeats and repeats >= math.log(RISK, known / (known + 1)) and self._is_complete:
                return
        raise Refusal("it has too many processes: list each by an address of its own")

    def _add(self, session: Session) -> None:
        try:
            rows = [
                row for row in session.ask("SHOW CLIENTS") if row.get("database") == "pgbouncer"
            ]
        except Refusal:
            session.close()
            raise
        clients = {
            tuple(row[key] for key in ("addr", "port", "connect_time", "ptr")) for row in rows
        }
        same = next((one for one in self.processes if one.clients & clients), None)
        if not same:
            self.processes.append(Process(clients, [session]))
        elif len(same.sessions) < 2:
            same.sessions.append(session)
        else:
            session.close()

    def _alternatives(self) -> set[str]:
        """The name's addresses, if it has several. libpq tries them in the resolver's order."""
        found = socket.getaddrinfo(self.pooler.host, self.pooler.port, type=socket.SOCK_STREAM)
        addresses = {str(entry[4][0]) for entry in found}
        return addresses if len(addresses) > 1 else set()

    def _named(self, error: Refusal) -> Refusal:
        return type(error)(f"PgBouncer at {self.pooler}: {error}", error.asked)


def at_once(work: Callable[[T], object], items: Iterable[T]) -> None:
    """A failure does not keep the others from their work."""
    listed = list(items)
    threads = ThreadPoolExecutor(len(listed) or 1)
    futures = [threads.submit(work, item) for item in listed]
    threads.shutdown(wait=False)
    for error in [future.exception() for future in futures]:
        if error:
            raise error
