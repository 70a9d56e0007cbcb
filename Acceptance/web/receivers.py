"""A mail server and a pager on loopback.

`127.1` is loopback to curl but not to Reprise, so it stands for another machine.
"""

import asyncio
import email
import email.policy
import http.server
import json
import ssl
import subprocess
import threading
from pathlib import Path

from aiosmtpd.smtp import SMTP, AuthResult

ROUTING_KEY = "0123456789abcdef0123456789abcdef"


def certificate(place, is_trusted=True):
    """The context of a server at 127.0.0.1."""
    key, file = place.directory / "server.key", place.directory / "server.crt"
    words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test"
    more = ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", file]
    subprocess.run([*words.split(), *more], check=True, capture_output=True)
    if is_trusted:
        place.environment["CURL_CA_BUNDLE"] = str(file)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file, key)
    return context


def curl_arguments():
    """The command lines of the curls that are running."""
    found = subprocess.run(["ps", "-ww", "-Ccurl", "-oargs="], capture_output=True, text=True)
    return found.stdout


class MailServer:
    """`replies` has the answer to a recipient, if it is not 250."""

    def __init__(self, test, starttls=None, tls=None, password=None):
        self.mails, self.logins, self.replies, self.password = [], [], {}, password
        self.arguments = ""
        loop = asyncio.new_event_loop()
        options = {"tls_context": starttls, "authenticator": self.log_in, "auth_require_tls": False}
        listening = loop.create_server(
            lambda: SMTP(self, hostname="mail.test", loop=loop, **options), "127.0.0.1", 0, ssl=tls
        )
        server = loop.run_until_complete(listening)
        self.port = server.sockets[0].getsockname()[1]
        threading.Thread(target=loop.run_forever, daemon=True).start()
        test.addCleanup(loop.call_soon_threadsafe, loop.stop)
        test.addCleanup(loop.call_soon_threadsafe, server.close)

    def log_in(self, server, session, envelope, mechanism, data):
        self.logins.append((data.login.decode(), data.password.decode()))
        return AuthResult(success=data.password.decode() == self.password, handled=False)

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address not in self.replies:
            envelope.rcpt_tos.append(address)
        return self.replies.get(address, "250 OK")

    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        mail.envelope = envelope
        mail.is_encrypted = server.transport.get_extra_info("ssl_object") is not None
        self.arguments += curl_arguments()
        self.mails.append(mail)
        return "250 OK"


class Pager:
    """Keeps incidents as PagerDuty's Events API v2 does, and refuses what its documentation forbids."""

    def __init__(self, test, tls=None):
        self.events, self.open, self.arguments = [], set(), ""
        # The status for an action, if it is not 202.
        self.statuses = {}
        pager = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                is_ours = self.path == "/v2/enqueue"
                self.send_response_only(pager.take(event) if is_ours else 404)
                self.end_headers()

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)
        self.port = server.server_port

    def declared(self, place, origin="http://127.0.0.1", words="on failure", more=""):
        Path(place.runbooks / "key").write_text(ROUTING_KEY + "\n")
        url = f"{origin}:{self.port}/v2/enqueue?routing_key=$key{more}"
        return f'secret key from file "key"\nnotify {words} "{url}"\n'

    @property
    def actions(self):
        return [event["event_action"] for event in self.events]

    def take(self, event):
        action, key = event.get("event_action"), event.get("dedup_key", "")
        payload = event.get("payload", {})
        is_valid = event.get("routing_key") == ROUTING_KEY and 0 < len(key) <= 255
        is_trigger = (
            action == "trigger"
            and 0 < len(payload.get("summary", "")) <= 1024
            and payload.get("source")
            and payload.get("severity") in ("critical", "error", "warning", "info")
        )
        if not (is_valid and (is_trigger or action == "resolve")):
            return 400
        if action in self.statuses:
            return self.statuses[action]
        self.arguments += curl_arguments()
        self.events.append(event)
        (self.open.add if is_trigger else self.open.discard)(key)
        return 202
