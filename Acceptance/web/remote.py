"""A laptop that works through a server, a terminal on it, and a network between them that can fail."""

import contextlib
import json
import os
import pty
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import termios
import threading
import uuid
from pathlib import Path
from urllib.parse import urlsplit

from served import REPRISE, ServedTest, eventually

EXIT = 6


def gate(name):
    """Shell code that waits for a file beside the runbook, or for the end of the test."""
    return f"while test -e incident.runbook && ! test -e {name}; do sleep 0.05; done"


def printed(screen, command):
    """The arguments of the first suggestion of that command."""
    return shlex.split(re.search(rf"  reprise ({command}\b.*)", screen)[1].split("  ")[0])


def processes(directory):
    """The arguments of the processes that work in a test's directory, by their ids."""
    found = {}
    for entry in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (entry / "cwd").readlink().is_relative_to(directory):
                found[int(entry.name)] = (entry / "cmdline").read_bytes().decode().split("\0")
    return found


def commands(place):
    """The ids of the keepers and commands that the place's server has started."""
    found = processes(place.directory).items()
    return [pid for pid, words in found if Path(words[0]).name == "reprise" and words[1] != "serve"]


def end_commands(place):
    """A keeper outlives its server, and waits an hour for a caller who has not left."""
    for pid in commands(place):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def command_request(*words, **fields):
    return {"id": uuid.uuid4().hex, "command": words[0], "arguments": words[1:], **fields}


def frames(response):
    while head := response.read(3):
        # Even a read of no bytes would wait for the next chunk.
        length = int.from_bytes(head[1:], "big")
        yield head[0], response.read(length) if length else b""


def send_command(client, *words, **fields):
    """Has the API run a command, without the checks of a laptop. Returns its status and screen."""
    request, screen = command_request(*words, **fields), b""
    with client.open("POST", "/api/v1/commands", json.dumps(request)) as response:
        assert response.status == 200, (words, response.status, response.read())
        for kind, content in frames(response):
            if kind == EXIT:
                leave = json.dumps({"kind": "leave", "number": 1})
                client.send("POST", f"/api/v1/commands/{request['id']}/input", leave)
                return content[0], screen.decode()
            screen += content
    raise AssertionError((words, "has no exit status", screen))


class Desk:
    """A directory in which somebody types commands."""

    def __init__(self, test, directory, environment):
        self.test, self.directory, self.environment = test, directory, environment

    def spawn(self, *command, **options):
        options = {"stdin": subprocess.DEVNULL, **options}
        process = subprocess.Popen(command, cwd=self.directory, env=self.environment, **options)
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)
        return process

    def call(self, *words, typed="", **variables):
        return subprocess.run(
            [REPRISE, *words],
            cwd=self.directory,
            env={**self.environment, **variables},
            input=typed,
            capture_output=True,
            text=True,
            timeout=120,
        )

    def reprise(self, *words, status=0, **options):
        done = self.call(*words, **options)
        assert done.returncode == status, (words, done.returncode, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def start(self, *words):
        return Background(self, words)


class Laptop(Desk):
    """It has a home of its own, and neither runbooks nor state."""

    def __init__(self, test, server=None, token=None):
        directory = Path(tempfile.mkdtemp(prefix="laptop-"))
        test.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        kept = {name: os.environ[name] for name in ("PATH", "TZ") if name in os.environ}
        named = {"REPRISE_SERVER": server, "REPRISE_TOKEN": token}
        named = {name: value for name, value in named.items() if value}
        own = {"HOME": str(directory), "LC_ALL": "C.UTF-8", "TERM": "xterm"}
        super().__init__(test, directory, {**kept, **named, **own})


class Background:
    """A command whose output can be read while it runs."""

    def __init__(self, desk, words):
        self.words, self.files = words, [tempfile.TemporaryFile() for _ in range(2)]
        for file in self.files:
            desk.test.addCleanup(file.close)
        self.process = desk.spawn(REPRISE, *words, stdout=self.files[0], stderr=self.files[1])

    def read(self):
        return [os.pread(file.fileno(), 1 << 24, 0).decode() for file in self.files]

    def shows(self, text):
        eventually(lambda: text in "".join(self.read()) or self.process.poll() is not None)
        assert text in "".join(self.read()), (text, self.read())

    def finish(self, status=0):
        code = self.process.wait(90)
        assert code == status, (self.words, code, self.read())
        return subprocess.CompletedProcess(self.words, code, *self.read())


class Terminal:
    """A command at a terminal of its own."""

    def __init__(self, desk, *words):
        self.ours, self.theirs = pty.openpty()
        for end in (self.ours, self.theirs):
            desk.test.addCleanup(os.close, end)
        termios.tcsetwinsize(self.ours, (40, 120))
        os.set_blocking(self.ours, False)
        ends = {"stdin": self.theirs, "stdout": self.theirs, "stderr": self.theirs}
        self.process = desk.spawn("setsid", "--ctty", REPRISE, *words, **ends)
        self.bytes = bytearray()

    @property
    def screen(self):
        with contextlib.suppress(BlockingIOError):
            while True:
                self.bytes += os.read(self.ours, 1 << 16)
        return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", self.bytes.decode(errors="replace"))

    @property
    def echoes(self):
        return bool(termios.tcgetattr(self.theirs)[3] & termios.ECHO)

    def shows(self, text):
        eventually(lambda: text in self.screen or self.process.poll() is not None)
        assert text in self.screen, (text, self.screen)

    def type(self, keys):
        os.write(self.ours, keys.encode())

    def finish(self, status=0):
        eventually(lambda: self.screen is not None and self.process.poll() is not None)
        assert self.process.returncode == status, (self.process.returncode, self.screen)
        return self.screen


class Relay:
    """Passes connections on to a server on loopback, and keeps the requests."""

    def __init__(self, test, url):
        self.target = ("127.0.0.1", urlsplit(url).port)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        self.sockets, self.requests = [], []
        self.is_cut = self.loses_responses = False
        threading.Thread(target=self.accept, daemon=True).start()
        test.addCleanup(self.close)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near = self.listener.accept()[0]
                self.sockets.append(near)
                threading.Thread(target=self.connect, args=[near], daemon=True).start()

    def connect(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(self.target) as far:
            self.sockets.append(far)
            if self.is_cut:
                return
            threading.Thread(target=self.forward, args=[near, far], daemon=True).start()
            while (data := far.recv(1 << 16)) and not self.loses_responses:
                near.sendall(data)
            near.shutdown(socket.SHUT_RDWR)

    def forward(self, near, far):
        request = bytearray()
        self.requests.append(request)
        with contextlib.suppress(OSError):
            while data := near.recv(1 << 16):
                request += data
                far.sendall(data)
            far.shutdown(socket.SHUT_RDWR)

    def starts(self):
        """The ids in the requests that start a command."""
        return re.findall(r'"id":"(\w+)"', b"".join(map(bytes, self.requests)).decode())

    def cut(self):
        """Ends every connection, also the later ones, until `is_cut` is cleared."""
        self.is_cut = True
        for one in self.sockets:
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.sockets.append(self.listener)
        self.cut()
        self.listener.close()


class RemoteTest(ServedTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(end_commands, self.place)

    def laptop(self, name, *options, through=None):
        token = self.place.invite(name, *options).token
        return Laptop(self, through.url if through else self.place.url, token)

    def lines(self, name):
        file = self.place.runbooks / name
        return file.read_text().splitlines() if file.exists() else []

    def open(self, name):
        (self.place.runbooks / name).touch()

    def latest(self):
        return self.place.runs()[0]

    def assert_no_command_is_left(self):
        eventually(lambda: not commands(self.place), 30)
