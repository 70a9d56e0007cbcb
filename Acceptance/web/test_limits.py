"""Oversized and too frequent requests are refused at the limits of docs/limits.md."""

import json
from concurrent.futures import ThreadPoolExecutor

from remote import Laptop, RemoteTest, command_request, send_command
from served import eventually


class Limits(RemoteTest):
    def setUp(self):
        super().setUp()
        self.place.serve()
        self.ada = self.place.invite("ada")

    def admitted(self, client, method):
        """How many requests pass before the first refusal."""
        for count in range(20_000):
            response = client.send(method, "/api/v1/nothing", "")
            if response.status == 429:
                self.assertEqual(response.headers["Retry-After"], "1")
                self.assertEqual(json.loads(response.text)["error"], "tooManyRequests")
                return count
        self.fail("no refusal")

    def test_rates(self):
        self.assertGreaterEqual(self.admitted(self.place.client("0" * 32), "GET"), 60)
        self.assertGreaterEqual(self.admitted(self.ada, "POST"), 60)
        self.assertGreaterEqual(self.admitted(self.ada, "GET"), 600)
        self.place.invite("bob").api("/runs")
        eventually(lambda: self.ada.send("POST", "/api/v1/runs", "").status == 400)

    def test_an_oversized_body_is_refused_before_it_is_sent(self):
        response = self.ada.send("POST", "/api/v1/runs", None, {"Content-Length": "65537"})
        self.assertEqual((response.status, json.loads(response.text)["error"]), (413, "tooLarge"))
        self.assertEqual(self.ada.send("POST", "/api/v1/runs", "[" * 65536).status, 400)

    def status(self, client, path, body=None):
        """Does not wait for the output of a command."""
        method, data = ("GET", None) if body is None else ("POST", json.dumps(body))
        with client.open(method, "/api/v1/commands" + path, data) as response:
            return response.status

    def test_only_the_start_of_a_command_that_changes_something_counts_as_a_change(self):
        request = command_request("stop", "nothing")
        count = next(n for n in range(500) if self.status(self.ada, "", request) != 200)
        self.assertGreaterEqual(count, 60)
        path, size = f"/{request['id']}", {"kind": "resize", "number": 1}
        for _ in range(10):
            self.assertEqual(self.status(self.ada, path), 200)
            self.assertEqual(self.status(self.ada, path + "/input", size), 204)
        self.assertEqual(send_command(self.ada, "runs")[0], 0)

    def test_following_and_typing_count_as_reads(self):
        refused = set()
        for count in range(20_000):
            path, body = ("/none/input", {}) if count % 3 else ("/none", None)
            if self.status(self.ada, path, body) == 429:
                self.assertGreaterEqual(count, 600)
                refused.add(path)
            if len(refused) == 2:
                return
        self.fail(f"only {refused} was refused")

    def test_a_hundred_commands_for_each_guest(self):
        requests = [command_request("runs") for _ in range(101)]
        statuses = [self.status(self.ada, "", request) for request in requests]
        self.assertEqual(statuses, [200] * 100 + [429])
        self.assertEqual(self.status(self.ada, "", requests[0]), 200)
        self.assertEqual(send_command(self.place.invite("bob"), "runs")[0], 0)
        self.status(self.ada, f"/{requests[0]['id']}/input", {"kind": "leave", "number": 1})
        eventually(lambda: self.status(self.ada, "", requests[100]) == 200)

    def test_an_oversized_command_is_refused(self):
        for path in ("/api/v1/commands", "/api/v1/commands/none/input"):
            response = self.ada.send("POST", path, None, {"Content-Length": "65537"})
            self.assertEqual(response.status, 413)
        laptop = Laptop(self, self.place.url, self.ada.token)
        (laptop.directory / "values.json").write_text(json.dumps({"ticket": "x" * 65536}))
        self.assertIn(
            "64 KiB", laptop.reprise("run", "incident", "--input=@values.json", status=64)
        )
        self.assertEqual(self.place.runs(), [])

    def test_four_previews_at_a_time(self):
        wait = "echo >>began; while test -e slow.runbook && ! test -e end; do sleep 0.1; done"
        self.place.write("slow", "step a { check `sh wait` }")
        (self.place.runbooks / "wait").write_text(wait)
        began = self.place.runbooks / "began"
        began.touch()
        with ThreadPoolExecutor(4) as pool:
            plans = [pool.submit(self.ada.api, "/plans", {"runbook": "slow"}) for _ in range(4)]
            try:
                eventually(lambda: len(began.read_text()) >= 4)
                self.ada.api("/plans", {"runbook": "slow"}, 429)
            finally:
                (self.place.runbooks / "end").touch()
        self.assertEqual([plan.result()["items"][0]["verdict"] for plan in plans], ["holds"] * 4)
