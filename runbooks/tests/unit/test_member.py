"""query.py and client.py find their servers through the configuration."""

import http.server
import json
import ssl
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from keybuzz import client, query
from reprise_patroni.access.rest import RestApi
from reprise_patroni.examine.status import add_rest
from reprise_patroni.facts import Facts


class Connections(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def certificate(self, name):
        path = str(self.directory / name)
        command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=member".split()
        subprocess.run([*command, "-keyout", path, "-out", path], check=True, capture_output=True)
        return path

    def serve(self, status, certificate=None):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response_only(200)
                self.end_headers()
                self.wfile.write(json.dumps(status).encode())

        server = self.enterContext(http.server.HTTPServer(("127.0.0.2", 0), Handler))
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            context.load_verify_locations(certificate)
            context.verify_mode = ssl.CERT_REQUIRED
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.shutdown)
        return server.server_port

    def test_mutual_tls_on_a_private_address(self):
        pem = self.certificate("member.pem")
        status = {"role": "standby_leader", "state": "running", "replication_state": "streaming"}
        restapi = {
            "listen": f"127.0.0.2:{self.serve(status, pem)}",
            "certfile": pem,
            "cafile": pem,
            "verify_client": "required",
        }
        api = RestApi({"restapi": restapi}, 0)
        self.assertRegex(query.status_line(api, ""), " Leader running$")
        restapi["cafile"] = self.certificate("other.pem")
        facts = Facts()
        add_rest(facts, api)
        self.assertIn("CERTIFICATE_VERIFY_FAILED", facts.rest_error)

    def test_pause_at_an_overridden_port(self):
        for status, expected in [
            ({"state": "running", "pause": True}, "paused"),
            ({"state": "running"}, "active"),
            ({"state": "stopped", "cluster_unlocked": True}, "unknown"),
            (["not Patroni"], "unknown"),
        ]:
            api = RestApi({"restapi": {"listen": "127.0.0.2:0"}}, self.serve(status))
            self.assertEqual(query.pause_state(api, [api.address]), expected)

    def test_a_yaml_error_does_not_quote_the_password(self):
        path = self.directory / "patroni.yml"
        path.write_text("name: a\npassword: *hunter2\n")
        with self.assertRaisesRegex(ValueError, "^erreur YAML ligne 2$"):
            query.load(path)

    def test_client_account_and_socket(self):
        (self.directory / "postmaster.pid").write_text("7\n/data\n1\n5433\n/run/pg\n*\n")
        accounts = {"replication": {"username": "repl", "password": 1234}}
        postgresql = {"data_dir": self.directory, "authentication": accounts}
        found = client.environment(postgresql, "replication", {})
        self.assertEqual(
            [found[key] for key in ("PGUSER", "PGPASSWORD", "PGPORT", "PGHOST")],
            ["repl", "1234", "5433", "/run/pg"],
        )
        found = client.environment(postgresql, "replication", {"PGUSER": "app"})
        self.assertNotIn("PGPASSWORD", found)
