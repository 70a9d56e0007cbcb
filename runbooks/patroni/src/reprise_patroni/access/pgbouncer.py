"""PgBouncer's admin console, and the servers to which its databases lead."""

from __future__ import annotations

import contextlib
import re
import select
import socket
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass

from reprise_patroni.access.member import Member
from reprise_patroni.refusal import Refusal, require

DEFAULT_PORT = 6432
MOST_POOLERS = 32
ANSWER_SECONDS = 5
# Two processes that share connections evenly pass for one once in a million checks.
SAMPLES = 20
QUIET_TRIES = 5
# Too long for any database of PgBouncer's, even for the fallback `*`.
NO_DATABASE = "reprise_checks_that_this_user_is_in_auth_file".ljust(64, "_")
SEPARATOR = "\x1f"
ENTRY = re.compile(
    r"(?:(?P<user>[\w.-]+)@)?(?P<host>\w[\w.-]*|\[[0-9A-Fa-f:.]+\])?(?::(?P<port>[0-9]{1,5}))?"
)
LOOPBACK = re.compile(r"localhost|127\.[0-9.]+|::1|[/@].*|")
SERVER = """SELECT pg_is_in_recovery() AS recovers, inet_server_port() AS port,
    system_identifier AS system FROM pg_control_system()"""

Row = dict[str, str]


@dataclass(frozen=True)
class Route:
    """Where PgBouncer connects for a database, as other hosts address it."""

    host: str
    port: str
    is_on_pooler: bool

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"

    def server(self, member: Member) -> Row:
        """The one that answers there now."""
        return ask({**member.login(), "PGHOST": self.host, "PGPORT": self.port}, SERVER)[0]


@dataclass(frozen=True)
class Pooler:
    user: str
    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    def command(self, member: Member, text: str, seconds: float = ANSWER_SECONDS) -> list[Row]:
        try:
            return ask(self._login(member), text, seconds)
        except Refusal as error:
            raise type(error)(f"PgBouncer at {self}: {error}") from None

    def _login(self, member: Member) -> dict[str, str]:
        login = {**member.login(), "PGHOST": self.host, "PGPORT": str(self.port)}
        login["PGDATABASE"] = "pgbouncer"
        if self.user and self.user != login.get("PGUSER"):
            # libpq then reads ~/.pgpass.
            login.pop("PGPASSWORD", None)
            login["PGUSER"] = self.user
        return login

    def require_pausable(self, member: Member) -> None:
        """PgBouncer checks the rights and its state before it declines to pause its own console."""
        try:
            self.command(member, "PAUSE pgbouncer")
        except Refusal as error:
            require("already" not in str(error), f"somebody has paused PgBouncer at {self}")
            if "cannot pause admin db" not in str(error):
                raise

    def require_one_process(self, member: Member) -> None:
        """PAUSE and RESUME each log in anew. PgBouncer does not show its process id, but only one
        process lists a session that is held open meanwhile."""
        login = self._login(member)
        with self._holding(login):
            seen = [console_sessions(self.command(member, "SHOW CLIENTS")) for _ in range(SAMPLES)]
            for address in self._alternatives():
                # One that does not answer, as with IPv6, gets no PAUSE either.
                with contextlib.suppress(Refusal):
                    rows = ask({**login, "PGHOSTADDR": address}, "SHOW CLIENTS")
                    seen.append(console_sessions(rows))
        require(
            set.intersection(*seen),
            f"PgBouncer at {self} reaches several processes (so_reuseport, a balancer or a name with"
            " several addresses), so one could stay paused: list each by an address of its own",
        )

    @contextlib.contextmanager
    def _holding(self, login: dict[str, str]) -> Iterator[None]:
        with subprocess.Popen(
            ("psql", "-XAqw", "-c", "SHOW LISTS", "-f", "-"),
            env={**login, "PGCONNECT_TIMEOUT": "3"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        ) as psql:
            try:
                output = psql.stdout
                is_open = (
                    output and select.select([output], [], [], ANSWER_SECONDS)[0] and output.read(1)
                )
                require(is_open, f"PgBouncer at {self} does not admit every login to its console")
                yield
            finally:
                psql.kill()

    def _alternatives(self) -> set[str]:
        """The name's addresses, if it has several. libpq tries them in the resolver's order."""
        found = socket.getaddrinfo(self.host, self.port, type=socket.SOCK_STREAM)
        addresses = {str(entry[4][0]) for entry in found}
        return addresses if len(addresses) > 1 else set()

    def require_login_while_paused(self, member: Member, config: Row) -> None:
        """A paused PgBouncer runs no auth_query. The console has no server, so its users can be
        looked up only in auth_dbname (from 1.19). SHOW USERS may list those that were."""
        if database := config.get("auth_dbname"):
            user = self._login(member).get("PGUSER", "the user")
            require(
                self._logs_in_quietly(member, database) or self._is_in_auth_file(member),
                f"PgBouncer at {self} seems to look up {user} with auth_query, which a pause stops,"
                f" so nobody could log in to resume it: add {user} to its auth_file",
            )

    def _logs_in_quietly(self, member: Member, database: str) -> bool:
        """Whether a login is seen during which that database sends nothing. It may be too busy."""

        def traffic() -> list[str]:
            rows = self.command(member, "SHOW STATS")
            return [row["total_sent"] for row in rows if row["database"] == database]

        return any(traffic() == traffic() for _ in range(QUIET_TRIES))

    def _is_in_auth_file(self, member: Member) -> bool:
        """PgBouncer looks nobody up for a database that it lacks, and says that it lacks it only
        after a successful login. auth_hba_file or ~/.pgpass may not cover that login."""
        try:
            ask({**self._login(member), "PGDATABASE": NO_DATABASE}, "SHOW VERSION")
        except Refusal as error:
            return "no such database" in str(error)
        return False

    def resume(self, member: Member) -> None:
        """Databases that were paused by name stay paused. A pause does not survive a restart."""
        try:
            self.command(member, "RESUME")
        except Refusal as error:
            if not re.search("is not paused|Connection refused", str(error)):
                raise

    def routes(self, member: Member) -> set[Route]:
        found = set()
        for row in self.command(member, "SHOW DATABASES"):
            for host in row["host"].split(",") if row["name"] != "pgbouncer" else []:
                is_local = bool(LOOPBACK.fullmatch(host))
                found.add(Route(self.host if is_local else host, row["port"], is_local))
        return found


class Unanswered(Refusal):
    """The command may still take effect."""


def ask(
    login: dict[str, str], text: str, seconds: float = ANSWER_SECONDS, *options: str
) -> list[Row]:
    try:
        done = subprocess.run(
            ("psql", "-XAqw", "-Pfooter=off", f"-F{SEPARATOR}", "-c", text, *options),
            env={**login, "LC_ALL": "C", "PGCONNECT_TIMEOUT": "3"},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=seconds,
        )
    except subprocess.TimeoutExpired:
        raise Unanswered(f"no answer within {seconds:.0f} s") from None
    reason = done.stderr.strip().partition("\n")[0].rpartition(" failed: ")[2]
    require(done.returncode == 0, " ".join(reason.split())[:300])
    heading, *rows = (line.split(SEPARATOR) for line in done.stdout.rstrip("\n").split("\n"))
    return [dict(zip(heading, row)) for row in rows]


def console_sessions(clients: list[Row]) -> set[tuple[str, ...]]:
    keys = ("addr", "port", "connect_time", "ptr")
    return {tuple(row[k] for k in keys) for row in clients if row.get("database") == "pgbouncer"}


def poolers(listed: str, own_address: str) -> list[Pooler]:
    """Each entry is [USER@]HOST[:PORT], or :PORT for a PgBouncer at `own_address`."""
    found = []
    for entry in listed.replace(",", " ").split():
        # Not the entry itself, in which somebody may have put a password.
        expected = "each entry of pgbouncers must be [USER@]HOST[:PORT], or :PORT"
        match = ENTRY.fullmatch(entry)
        if not match or not (match["host"] or match["port"]) or entry.isdigit():
            raise Refusal(expected)
        host, port = (match["host"] or own_address).strip("[]"), int(match["port"] or DEFAULT_PORT)
        require(0 < port < 65536, expected)
        require(not LOOPBACK.fullmatch(host), f"the other members can't reach PgBouncer at {host}")
        found.append(Pooler(match["user"] or "", host, port))
    require(len(found) <= MOST_POOLERS, f"pgbouncers has more than {MOST_POOLERS} entries")
    return found
