"""Which PgBouncers may be paused. Each is a real process on loopback, without a server behind it."""

import contextlib
import itertools
import os
import select
import shutil
import socket
import socketserver
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

from reprise_patroni.access.member import Member
from reprise_patroni.access.pgbouncer import Pooler, Row
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.pools import Pausing
from reprise_patroni.system import insist

LOOPBACK = "127.0.0.1"
SEVERAL = "reaches several processes.*: list each by an address of its own$"
LOOKED_UP = "auth_query.*: add postgres to its auth_file$"
# Debian's wrapper in /usr/bin is slow to start.
BIN_DIR = str(max(Path("/usr/lib/postgresql").glob("*/bin"), default=""))


def member(user: str) -> Member:
    superuser = {"username": user, "password": "test"}
    return Member({"postgresql": {"bin_dir": BIN_DIR, "authentication": {"superuser": superuser}}})


def free_port() -> int:
    with socket.create_server((LOOPBACK, 0)) as listener:
        return listener.getsockname()[1]


class PgBouncers(unittest.TestCase):
    def start(
        self,
        port: int,
        settings: str = "",
        users: str = "admin postgres",
        addresses: str = LOOPBACK,
        hba: str = "",
    ) -> None:
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (home / "users").write_text("".join(f'"{name}" "test"\n' for name in users.split()))
        (home / "hba").write_text(hba + "\n")
        (home / "ini").write_text(
            f"[databases]\n* = host={home}\n[pgbouncer]\n"
            f"listen_addr = {addresses}\nlisten_port = {port}\nunix_socket_dir = {home}\n"
            f"auth_type = {'hba' if hba else 'md5'}\nauth_hba_file = {home}/hba\n"
            f"auth_file = {home}/users\nadmin_users = admin, postgres\n{settings}\n"
        )
        # PgBouncer does not run as root.
        user = "nobody" if os.getuid() == 0 else None
        if user:
            shutil.chown(home, user)
        program = shutil.which("pgbouncer", path=os.environ["PATH"] + ":/usr/sbin") or "pgbouncer"
        process = self.enterContext(subprocess.Popen((program, "-q", f"{home}/ini"), user=user))
        self.addCleanup(process.kill)
        # It opens this socket after the others.
        insist(lambda: self.connect(f"{home}/.s.PGSQL.{port}"), 30)

    def connect(self, path: str) -> None:
        with socket.socket(socket.AF_UNIX) as client:
            if client.connect_ex(path):
                raise Refusal("PgBouncer has not started")

    def check(self, pooler: Pooler) -> None:
        pools = '{"listed": "", "address": "", "max_pause": 30}'
        survey = f'a leader {{"name": "a", "pools": {pools}}}'
        Pausing(member("postgres"), survey)._require_fit(pooler)


class Balancer(socketserver.ThreadingTCPServer):
    """Passes connections to the ports in turn."""

    def __init__(self, *ports: int) -> None:
        super().__init__((LOOPBACK, 0), socketserver.BaseRequestHandler)
        self.ports = itertools.cycle(ports)
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()

    def finish_request(self, request: socket.socket, client_address: object) -> None:
        backend = socket.create_connection((LOOPBACK, next(self.ports)))
        with backend, contextlib.suppress(OSError):
            other = {request: backend, backend: request}
            while ready := select.select(other, [], [], 60)[0]:
                if not (data := ready[0].recv(65536)):
                    return
                other[ready[0]].sendall(data)


class Processes(PgBouncers):
    def balanced(self, *ports: int) -> Pooler:
        balancer = self.enterContext(Balancer(*ports))
        self.addCleanup(balancer.shutdown)
        return Pooler("", LOOPBACK, balancer.server_address[1])

    def resolving(self, *addresses: str) -> None:
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (one, 0)) for one in addresses]
        self.enterContext(mock.patch.object(socket, "getaddrinfo", return_value=found))

    def test_one_process_may_have_so_reuseport(self) -> None:
        self.start(port := free_port(), "so_reuseport = 1")
        self.check(Pooler("", LOOPBACK, port))

    def test_processes_that_share_a_port_need_addresses_of_their_own(self) -> None:
        port = free_port()
        for own in ("127.0.0.2", "127.0.0.3"):
            self.start(port, "so_reuseport = 1", addresses=f"{LOOPBACK}, {own}")
        self.assertRaisesRegex(Refusal, SEVERAL, self.check, Pooler("", LOOPBACK, port))
        self.check(Pooler("", "127.0.0.2", port))

    def test_a_balancer_may_have_only_one_behind_it(self) -> None:
        self.start(first := free_port())
        self.start(second := free_port())
        self.check(self.balanced(first))
        self.assertRaisesRegex(Refusal, SEVERAL, self.check, self.balanced(first, second))

    def test_a_name_must_not_stand_for_two(self) -> None:
        self.start(port := free_port())
        self.start(port, addresses="127.0.0.2")
        self.resolving(LOOPBACK, "127.0.0.2")
        self.assertRaisesRegex(Refusal, SEVERAL, self.check, Pooler("", "localhost", port))

    def test_a_name_may_have_further_addresses_that_reach_the_same_or_none(self) -> None:
        self.start(port := free_port(), addresses=f"{LOOPBACK}, 127.0.0.2")
        self.resolving(LOOPBACK, "127.0.0.2", "127.0.0.3")
        self.check(Pooler("", "localhost", port))


class Logins(PgBouncers):
    def with_auth_dbname(self, port: int, is_queried: bool) -> Pooler:
        """Debian 12's PgBouncer lacks that setting, so its effects on the console are simulated:
        anybody is admitted, and the database's traffic grows with each login if `is_queried`."""
        real, traffic = Pooler.command, itertools.count(0, int(is_queried))

        def command(pooler: Pooler, _: Member, text: str) -> list[Row]:
            rows = real(pooler, member("admin"), text)
            if text == "SHOW CONFIG":
                rows.append({"key": "auth_dbname", "value": "lookups"})
            if text == "SHOW STATS":
                rows.append({"database": "lookups", "total_sent": str(next(traffic))})
            return rows

        self.enterContext(mock.patch.object(Pooler, "command", command))
        self.enterContext(mock.patch.object(Pooler, "require_one_process"))
        return Pooler("", LOOPBACK, port)

    def test_auth_user_alone_does_not_concern_the_console(self) -> None:
        self.start(port := free_port(), "auth_user = admin")
        self.check(Pooler("", LOOPBACK, port))

    def test_an_administrator_who_is_looked_up_is_refused(self) -> None:
        self.start(port := free_port(), "auth_user = admin", users="admin")
        self.assertRaisesRegex(Refusal, LOOKED_UP, self.check, self.with_auth_dbname(port, True))

    def test_one_in_auth_file_is_accepted_while_others_are_looked_up(self) -> None:
        self.start(port := free_port(), "auth_user = admin")
        self.check(self.with_auth_dbname(port, True))

    def test_one_in_auth_file_is_accepted_if_hba_admits_it_only_to_the_console(self) -> None:
        hba = f"host pgbouncer all {LOOPBACK}/32 md5"
        self.start(port := free_port(), "auth_user = admin", hba=hba)
        self.check(self.with_auth_dbname(port, False))
