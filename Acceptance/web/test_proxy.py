"""Behind Debian's nginx with its stock proxy_params, on a port and a sub-path of its own."""

import re

from served import ServedTest


class Proxy(ServedTest):
    def sign_in(self):
        link = self.place.reprise("invite", "ada").strip()
        entered = self.place.client().send("GET", link.removeprefix(self.place.url))
        self.assertEqual(entered.headers["Location"], "/reprise/")
        cookie, *attributes = entered.headers["Set-Cookie"].split("; ")
        self.assertLessEqual({"Secure", "HttpOnly", "Path=/reprise"}, set(attributes))
        return self.place.client(headers={"Cookie": cookie})

    def check_pages(self):
        self.place.write("team/asks", 'step go { confirm "Continue?" }')
        browser = self.sign_in()
        form = browser.send("GET", "/start/team%2Fasks").text
        action = re.search(r'action="/reprise(/start/[^"]+)"', form)[1]
        token = re.search(r'name="token" value="(\w+)"', form)[1]
        origin = self.place.url.removesuffix("/reprise")
        for other in ("https://localhost", "https://localhost:1"):
            refused = browser.send("POST", action, f"token={token}&do=run", {"Origin": other})
            self.assertEqual(refused.status, 403)
        started = browser.send("POST", action, f"token={token}&do=run", {"Origin": origin})
        run = started.headers["Location"].removeprefix("/reprise")
        # A buffering nginx would hold this short message back.
        with browser.open("GET", run + "/events") as events:
            while "Continue?" not in (update := events.readline().decode()):
                self.assertTrue(update)
        self.assertIn(f'action=\\"/reprise{run}/answer', update)
        for path in ("/", "/start", run, run + "/history", run + "/step?step=go"):
            page = browser.send("GET", path).text
            links = re.findall(r'(?:href|src|action|data-stream)="(/[^"]*)"', page)
            self.assertTrue(links)
            self.assertEqual([link for link in links if not link.startswith("/reprise/")], [])

    def test_a_proxy_that_removes_the_sub_path(self):
        self.place.serve_behind_nginx(upstream_path="/")
        self.check_pages()

    def test_a_proxy_that_keeps_it(self):
        self.place.serve_behind_nginx(upstream_path="")
        self.check_pages()

    def test_tokens_pass_an_authenticating_proxy(self):
        self.place.serve_behind_nginx(
            "--user-header=127.0.0.1=X-User", directives="proxy_set_header X-User $remote_user;"
        )
        self.place.invite("robot").api("/runs")
        self.place.client("0" * 32).api("/runs", status=401)
        self.place.client(headers={"X-User": "zoe"}).api("/runs", status=401)
        zoe = self.place.client(headers={"Authorization": "Basic em9lOng="})
        zoe.api("/runs")
        # A browser sends these credentials by itself, whichever site asks.
        zoe.api("/runs", {"runbook": "incident"}, 403)
        self.place.invite("zoe", "--expires=1ms")
        zoe.api("/runs", status=401)
        self.place.reprise("invite", "zoe", "--remove")
        zoe.api("/runs", status=401)
        self.place.invite("zoe")
        zoe.api("/runs")

    def test_unusable_urls_are_refused(self):
        for url in ("runs.example.org", "https://a/run", "https://a/?b", "ftp://a"):
            self.assertIn("--url", self.place.reprise("serve", "--url", url, status=64))
