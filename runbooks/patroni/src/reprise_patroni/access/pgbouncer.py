"""PgBouncer's admin console, and the servers to which its databases lead."""

from __future__ import annotations

import re
import subprocess
from dataclasses import dataclass

from reprise_patroni.access.member import Member
from reprise_patroni.refusal import Refusal, require

DEFAULT_PORT = 6432
MOST_POOLERS = 32
ANSWER_SECONDS = 5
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
        login = {**member.login(), "PGHOST": self.host, "PGPORT": str(self.port)}
        login["PGDATABASE"] = "pgbouncer"
        if self.user and self.user != login.get("PGUSER"):
            # libpq then reads ~/.pgpass.
            login.pop("PGPASSWORD", None)
            login["PGUSER"] = self.user
        try:
            return ask(login, text, seconds)
        except Refusal as error:
            raise type(error)(f"PgBouncer at {self}: {error}") from None

    def require_pausable(self, member: Member) -> None:
        """PgBouncer checks the rights and its state before it declines to pause its own console."""
        try:
            self.command(member, "PAUSE pgbouncer")
        except Refusal as error:
            require("already" not in str(error), f"somebody has paused PgBouncer at {self}")
            if "cannot pause admin db" not in str(error):
                raise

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
