"""Oversized and too frequent requests are refused at the limits of docs/limits.md."""

import json
from concurrent.futures import ThreadPoolExecutor

from served import ServedTest, eventually


class Limits(ServedTest):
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
