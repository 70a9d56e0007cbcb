"""Real sshd on loopback that can die or fall silent, and a chat that receives messages."""

import contextlib
import http.server
import json
import os
import signal
import socket
import subprocess
import threading
from pathlib import Path

from served import eventually, is_listening


def reserved_port(test):
    """Stays bound, so that no other test is given it. A server with SO_REUSEADDR can listen."""
    holder = socket.socket()
    test.addCleanup(holder.close)
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder.getsockname()[1]


class Host:
    def __init__(self, place, name, variables="", settings=()):
        self.variables, self.settings = variables, settings
        self.place, self.name, self.port = place, name, reserved_port(place.test)
        self.key = place.directory / "key"
        if not self.key.exists():
            subprocess.run(["ssh-keygen", "-q", "-ted25519", "-N", "", "-f", self.key], check=True)
        with (place.directory / "known").open("a") as known:
            known.write(f"[127.0.0.1]:{self.port} " + Path(f"{self.key}.pub").read_text())
        with (place.runbooks / "hosts.ini").open("a") as inventory:
            inventory.write(f"{name} ansible_host=127.0.0.1 ansible_port={self.port}\n")
        with contextlib.suppress(PermissionError):
            os.makedirs("/run/sshd", exist_ok=True)
        self.start()

    def start(self):
        home = self.place.directory
        settings = (
            f"ListenAddress=127.0.0.1:{self.port}",
            f"HostKey={self.key}",
            f"AuthorizedKeysFile={self.key}.pub",
            f"SetEnv=HOME={home} XDG_STATE_HOME={home}/remote {self.variables}",
            "StrictModes=no",
            "PidFile=none",
            *self.settings,
        )
        self.sshd = self.place.spawn(
            "/usr/sbin/sshd", "-Df/dev/null", *(f"-o{s}" for s in settings)
        )
        self.place.test.addCleanup(self.signal, signal.SIGKILL)
        eventually(lambda: is_listening(self.port))

    def signal(self, number):
        """To the listener and its sessions. Actions keep running, as behind a broken network."""
        family = [self.sshd.pid] if self.sshd.poll() is None else []
        for pid in family:
            found = subprocess.run(["pgrep", f"-P{pid}", "^sshd"], capture_output=True).stdout
            family += map(int, found.split())
        for pid in family:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)


class Chat:
    def __init__(self, test):
        messages = self.messages = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                messages.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_response_only(204)
                self.end_headers()

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)
        self.url = f"http://127.0.0.1:{server.server_port}/"

    def text(self, event):
        return eventually(lambda: [m["text"] for m in self.messages if m["event"] == event])[0]
