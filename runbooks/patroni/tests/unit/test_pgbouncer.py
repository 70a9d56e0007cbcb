"""Pausing and resuming PgBouncers. Each is a real process on loopback, without a server behind it."""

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

import pytest

from reprise_patroni.access.console import Console
from reprise_patroni.access.member import Member
from reprise_patroni.access.pgbouncer import Pooler
from reprise_patroni.refusal import Refusal
from reprise_patroni.system import insist

LOOPBACK = "127.0.0.1"
# Debian's wrapper in /usr/bin is slow to start.
BIN_DIR = str(max(Path("/usr/lib/postgresql").glob("*/bin"), default=""))


def member(user: str) -> Member:
    superuser = {"username": user, "password": "test"}
    return Member({"postgresql": {"bin_dir": BIN_DIR, "authentication": {"superuser": superuser}}})


def is_paused(pooler: Pooler) -> bool:
    with pytest.raises(Refusal, match="already|cannot pause admin") as refusal:
        pooler.command(member("postgres"), "PAUSE pgbouncer")
    return "already" in str(refusal.value)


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
    ) -> None:
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (home / "users").write_text("".join(f'"{name}" "test"\n' for name in users.split()))
        (home / "ini").write_text(
            f"[databases]\n* = host={home}\n[pgbouncer]\n"
            f"listen_addr = {addresses}\nlisten_port = {port}\nunix_socket_dir = {home}\n"
            "auth_type = md5\n"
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

    def console(self, pooler: Pooler) -> Console:
        console = Console(pooler, member("postgres"))
        self.addCleanup(console.close)
        console.open()
        return console

    def assert_all_pause(self, shared: Pooler, each: list[Pooler]) -> None:
        console = self.console(shared)
        console.pause(5)
        self.assertTrue(all(map(is_paused, each)))
        console.resume()
        self.assertFalse(any(map(is_paused, each)))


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

    def test_each_process_on_a_port_is_paused_and_resumed(self) -> None:
        port, own = free_port(), [f"127.0.0.{n}" for n in (2, 3, 4)]
        for address in own:
            self.start(port, "so_reuseport = 1", addresses=f"{LOOPBACK}, {address}")
        self.assert_all_pause(Pooler("", LOOPBACK, port), [Pooler("", at, port) for at in own])

    def test_so_is_each_behind_a_balancer(self) -> None:
        self.start(first := free_port())
        self.start(second := free_port())
        self.assert_all_pause(
            self.balanced(first, second), [Pooler("", LOOPBACK, p) for p in (first, second)]
        )

    def test_so_is_each_of_a_name_whose_further_address_does_not_answer(self) -> None:
        self.start(port := free_port())
        self.start(port, addresses="127.0.0.2")
        self.resolving(LOOPBACK, "127.0.0.2", "127.0.0.3")
        self.assert_all_pause(
            Pooler("", "localhost", port), [Pooler("", at, port) for at in (LOOPBACK, "127.0.0.2")]
        )

    def test_a_resume_needs_no_login(self) -> None:
        self.start(port := free_port())
        console = self.console(pooler := Pooler("", LOOPBACK, port))
        console.pause(5)
        console.member = member("nobody")
        console.resume()
        self.assertFalse(is_paused(pooler))

    def test_a_lost_session_is_replaced(self) -> None:
        self.start(port := free_port())
        console = self.console(pooler := Pooler("", LOOPBACK, port))
        console.pause(5)
        console.processes[0].sessions[0].process.kill()
        console.resume()
        self.assertFalse(is_paused(pooler))
