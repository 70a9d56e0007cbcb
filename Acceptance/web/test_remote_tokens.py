"""A token is kept in a private file, and reaches nobody but its server."""

import http.server
import stat
import threading

from remote import Laptop, Relay, RemoteTest, Terminal, gate, processes
from served import eventually

TOKEN = "a" * 32


class Witness:
    """A server or proxy that keeps the requests, and redirects or refuses them."""

    def __init__(self, test, redirect=None):
        requests = self.requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                requests.append(f"{self.requestline}\n{self.headers}")
                self.send_response_only(307 if redirect else 403)
                if redirect:
                    self.send_header("Location", redirect + self.path)
                self.end_headers()

            do_GET = do_POST = do_CONNECT = answer

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)
        self.url = f"http://127.0.0.1:{server.server_port}"

    def as_proxy(self):
        return {name: self.url for name in ("http_proxy", "https_proxy", "ALL_PROXY")}


def tokens(laptop):
    return laptop.directory / ".config/reprise/tokens"


class Login(RemoteTest):
    def setUp(self):
        super().setUp()
        self.place.serve()
        self.token = self.place.invite("ada").token
        self.link = f"{self.place.url}/enter/{self.token}"
        self.ada = Laptop(self, self.place.url)

    def test_a_token_is_kept_for_its_server_until_it_is_forgotten(self):
        self.ada.reprise("list", status=77)
        self.assertNotIn(self.token, self.ada.reprise("login", typed=self.link))
        self.assertEqual(stat.S_IMODE(tokens(self.ada).stat().st_mode), 0o600)
        self.assertIn("incident", self.ada.reprise("list"))
        other = Witness(self)
        self.ada.reprise("list", "--server", other.url, status=77)
        self.assertEqual(other.requests, [])
        self.ada.reprise("login", "--forget")
        self.assertNotIn(self.token, tokens(self.ada).read_text())
        self.ada.reprise("list", status=77)

    def test_a_terminal_does_not_show_the_link(self):
        terminal = Terminal(self.ada, "login")
        terminal.shows("link")
        terminal.type(self.link + "\n")
        self.assertNotIn(self.token, terminal.finish())
        self.assertTrue(terminal.echoes)
        self.ada.reprise("list")

    def test_a_token_that_the_server_refuses_is_not_kept(self):
        self.ada.reprise("login", typed=TOKEN, status=77)
        self.assertFalse(tokens(self.ada).exists())

    def test_a_file_that_others_can_read_is_refused(self):
        relay = Relay(self, self.place.url)
        self.ada.reprise("login", "--server", relay.url, typed=self.token)
        tokens(self.ada).chmod(0o640)
        relay.requests.clear()
        self.assertIn("chmod 600", self.ada.reprise("list", "--server", relay.url, status=64))
        self.assertEqual(relay.requests, [])


class OnTheWay(RemoteTest):
    def test_plain_http_beyond_loopback_is_refused(self):
        # Whatever were sent would arrive at this proxy.
        proxy, laptop = Witness(self), Laptop(self, token=TOKEN)
        laptop.environment.update(proxy.as_proxy())
        for host in ("runs.invalid", "localhost.invalid", "127.0.0.1.invalid:7171"):
            self.assertIn("no TLS", laptop.reprise("runs", f"--server=http://{host}", status=64))
            link = f"http://{host}/enter/{TOKEN}"
            self.assertNotIn(TOKEN, laptop.reprise("login", typed=link, status=64))
        laptop.reprise("runs", status=64, REPRISE_SERVER="http://localhost@runs.invalid")
        self.assertEqual(proxy.requests, [])
        self.assertFalse(tokens(laptop).exists())

    def test_a_redirect_is_not_followed(self):
        target = Witness(self)
        server = Witness(self, redirect=target.url)
        laptop = Laptop(self, server.url, TOKEN)
        (laptop.directory / ".curlrc").write_text("location-trusted\n")
        self.assertIn("redirects", laptop.reprise("runs", status=73))
        self.assertIn("redirects", laptop.reprise("login", typed=TOKEN, status=73))
        self.assertEqual([TOKEN in request for request in server.requests], [True, True])
        self.assertEqual(target.requests, [])

    def test_no_proxy_is_used_for_loopback(self):
        self.place.serve()
        proxy = Witness(self)
        self.assertIn("incident", self.laptop("ada").reprise("list", **proxy.as_proxy()))
        self.assertEqual(proxy.requests, [])

    def test_tls_through_nginx(self):
        self.place.write("slow", f"step wait {{ run `{gate('end')}` rollback `true` }}")
        self.place.serve_behind_nginx()
        link, ada = self.place.reprise("invite", "ada"), Laptop(self, self.place.url)
        self.assertIn("certificate", ada.reprise("login", typed=link, status=73))
        ada.environment["CURL_CA_BUNDLE"] = str(self.place.directory / "proxy.crt")
        ada.reprise("login", typed=link)
        running = ada.start("run", "slow")
        # A buffering nginx would hold this short line back.
        running.shows("▶ wait")
        self.open("end")
        running.finish()
        self.assertEqual(self.latest()["state"], "succeeded")
        self.assert_no_command_is_left()

    def test_a_token_is_in_no_arguments_and_reaches_no_action(self):
        code = f"env > variables; echo >> acted; {gate('end')}"
        self.place.write("slow", f"step wait {{ run `{code}` rollback `true` }}")
        self.place.serve()
        ada = self.laptop("ada")
        running = ada.start("run", "slow")
        eventually(lambda: self.lines("acted"))
        found = [*processes(ada.directory).values(), *processes(self.place.directory).values()]
        self.assertIn("curl", [words[0].rsplit("/")[-1] for words in found])
        token = ada.environment["REPRISE_TOKEN"]
        self.assertEqual([words for words in found if token in " ".join(words)], [])
        self.assertEqual([line for line in self.lines("variables") if token in line], [])
        self.open("end")
        running.finish()
