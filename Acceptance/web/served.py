"""A directory with runbooks, `reprise serve` in it, and clients for it."""

import http.client
import json
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from urllib.parse import urlencode, urlsplit

HERE = Path(__file__).resolve().parent
ROOT = (HERE / "../..").resolve()
REPRISE = os.environ["REPRISE"]


def eventually(condition, seconds=90):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, "timeout"
        time.sleep(0.1)
    return result


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Client:
    def __init__(self, url, token=None, *, cafile=None, source="127.0.0.1", headers=None):
        self.url, self.token, self.cafile, self.source = urlsplit(url), token, cafile, source
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}
        self.headers.update(headers or {})

    def open(self, method, path, body=None, headers=None):
        options = {"timeout": 90, "source_address": (self.source, 0)}
        if self.cafile:
            context = ssl.create_default_context(cafile=self.cafile)
            connection = http.client.HTTPSConnection(self.url.netloc, context=context, **options)
        else:
            connection = http.client.HTTPConnection(self.url.netloc, **options)
        connection.request(method, self.url.path + path, body, {**self.headers, **(headers or {})})
        response = connection.getresponse()
        # The response keeps the socket open for as long as it needs it.
        if connection.sock:
            connection.sock.close()
        return response

    def send(self, method, path, body=None, headers=None):
        with self.open(method, path, body, headers) as response:
            response.text = response.read().decode()
        return response

    def api(self, path, body=None, status=200, headers=None):
        method, data = ("GET", None) if body is None else ("POST", json.dumps(body))
        response = self.send(method, "/api/v1" + path, data, headers)
        assert response.status == status, (path, response.status, response.text)
        return json.loads(response.text)

    def submit(self, path, at="/", **fields):
        """Sends a form as a browser on our page would."""
        page = self.send("GET", path if path.startswith("/start/") else at).text
        token = re.search(r'name="token" value="(\w+)"', page)[1]
        origin = {"Origin": f"{self.url.scheme}://{self.url.netloc}"}
        return self.send("POST", path, urlencode({**fields, "token": token}), origin)

    def start(self, runbook, **inputs):
        """Waits for its turn if the run that was started just before is still at work."""
        request = json.dumps({"runbook": runbook, "inputs": inputs})

        def attempt():
            response = self.send("POST", "/api/v1/runs", request)
            return not (response.status == 409 and "is at work" in response.text) and response

        response = eventually(attempt)
        assert response.status == 201, (response.status, response.text)
        return json.loads(response.text)

    def wait(self, run, condition):
        """The run, once it is in this state or passes this test."""

        def check():
            now = self.api(f"/runs/{run['run']}")
            if callable(condition):
                return condition(now) and now
            # An ended run has its process for another moment.
            return now["state"] == condition and "." not in now["revision"] and now

        return eventually(check)

    def decide(self, run, decision, status=200, **fields):
        body = {"seen": run["revision"], **fields}
        return self.api(f"/runs/{run['run']}/{decision}", body, status)

    def items(self, path, limit=1000):
        found, after = [], ""
        while True:
            page = self.api(f"{path}?limit={limit}{after}")
            assert len(page["items"]) <= limit
            found += page["items"]
            if "next" not in page:
                return found
            after = f"&after={page['next']}"


class Place:
    """One machine's directory. Everything that it starts ends with the test."""

    def __init__(self, test, **variables):
        self.test = test
        self.directory = Path(tempfile.mkdtemp(prefix="served-"))
        # A file in a private directory counts as private.
        self.directory.chmod(0o711)
        self.runbooks = self.directory / "runbooks"
        self.runbooks.mkdir()
        shutil.copy(HERE / "incident.runbook", self.runbooks)
        state = {"XDG_STATE_HOME": str(self.directory / "supervisor"), "LC_ALL": "C.UTF-8"}
        self.environment = {**os.environ, **state, **variables}
        test.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        test.addCleanup(self.end_runs)

    def write(self, name, body):
        file = self.runbooks / f"{name}.runbook"
        if "/" in name:
            file.parent.mkdir(exist_ok=True)
            (file.parent / "site.runbook").touch()
        file.write_text(f"runbook {file.stem} {{\n{body}\n}}\n")

    def spawn(self, *command, **options):
        options = {"stdout": subprocess.DEVNULL, "stdin": subprocess.DEVNULL, **options}
        process = subprocess.Popen(command, cwd=self.directory, env=self.environment, **options)
        self.test.addCleanup(process.communicate)
        self.test.addCleanup(process.terminate)
        return process

    def reprise(self, *words, status=0, warnings=False):
        done = subprocess.run(
            [REPRISE, *words],
            cwd=self.directory,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=120,
        )
        assert status in (None, done.returncode), (words, done.stdout, done.stderr)
        return done.stdout + (done.stderr if warnings or done.returncode else "")

    def kill_when(self, condition, *words):
        """Starts reprise, and kills it as soon as the condition holds."""
        process = self.spawn(REPRISE, *words)
        eventually(lambda: condition() or process.poll() is not None)
        process.kill()
        assert process.wait() == -signal.SIGKILL, words

    def runs(self):
        lines = self.reprise("runs", "--json", status=None).splitlines()
        return [json.loads(line) for line in lines if line.startswith("{")]

    def end_runs(self):
        for run in self.runs():
            if "process" in run and "machine" not in run:
                try:
                    os.kill(run["process"], signal.SIGKILL)
                except ProcessLookupError:
                    pass

    def serve(self, *options, port=0):
        """Returns the URL that the server prints."""
        listen = f"--listen=127.0.0.1:{port}"
        self.server = self.spawn(REPRISE, "serve", listen, *options, stdout=subprocess.PIPE)
        said = re.search(r"(http\S+?)(/enter/|\. For)", self.server.stdout.readline().decode())
        assert said, "the server did not start"
        self.url = said[1]
        return self.url

    def serve_behind_nginx(self, *options, upstream_path="/", directives=""):
        outer, inner = free_port(), free_port()
        self.serve(f"--url=https://localhost:{outer}/reprise/", *options, port=inner)
        upstream = f"http://127.0.0.1:{inner}{upstream_path}"
        self.spawn(HERE / "proxy", self.directory, str(outer), upstream, directives)
        eventually(lambda: is_listening(outer))

    def client(self, token=None, **options):
        cafile = self.directory / "proxy.crt" if self.url.startswith("https") else None
        return Client(self.url, token, cafile=cafile, **options)

    def invite(self, name, *options):
        return self.client(self.reprise("invite", name, "--token", *options).strip())


class ServedTest(unittest.TestCase):
    def setUp(self):
        self.place = Place(self)
