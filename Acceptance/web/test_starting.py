"""Idempotency keys, inputs, lists and metrics."""

import json
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from served import ServedTest

GREET = 'input whom = "world"\nstep a { output said from `echo "$whom"` }'


class Starting(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.write("greet", GREET)
        self.place.serve()
        self.ada = self.place.invite("ada")

    def test_a_key_starts_one_run(self):
        body, key = {"runbook": "greet"}, {"Idempotency-Key": "deploy 7"}

        def start(_):
            return self.ada.send("POST", "/api/v1/runs", json.dumps(body), key)

        with ThreadPoolExecutor() as pool:
            responses = list(pool.map(start, range(4)))
        self.assertEqual(sorted(response.status for response in responses), [200, 200, 200, 201])
        (run,) = {json.loads(response.text)["run"] for response in responses}
        self.place.server.kill()
        self.place.serve()
        ada = self.place.client(self.ada.token)
        self.assertEqual(ada.api("/runs", body, 200, key)["run"], run)
        other = {**body, "inputs": {"whom": "you"}}
        self.assertEqual(ada.api("/runs", other, 409, key)["error"], "keyReused")
        self.place.invite("bob").api("/runs", body, 201, key)
        self.assertEqual(len(self.place.runs()), 2)

    def test_a_mistake_starts_nothing(self):
        for body, status, error in (
            ({"runbook": "../runbooks/greet"}, 404, "notFound"),
            ({"runbook": "greet", "input": {}}, 400, "invalidRequest"),
            ({"runbook": "greet", "limit": ""}, 400, "invalidRequest"),
            ({"runbook": "greet", "limit": "--yes"}, 409, "notStarted"),
            ({"runbook": "greet", "inputs": {"who": "x"}}, 409, "invalidInput"),
            ({"runbook": "greet", "inputs": {"whom": "a\0b"}}, 409, "invalidInput"),
        ):
            self.assertEqual(self.ada.api("/runs", body, status)["error"], error, body)
        self.assertEqual(self.place.runs(), [])

    def test_an_input_stays_text(self):
        text = '--yes $(touch x) "a"=b'
        run = self.ada.wait(self.ada.start("greet", whom=text), "succeeded")
        self.assertEqual(self.ada.api(f"/runs/{run['run']}/report")["outputs"][0]["value"], text)

    def test_lists_and_metrics_reach_past_a_thousand_runs(self):
        first = self.ada.wait(self.ada.start("greet"), "succeeded")
        # Only the rows that a list of runs is made of.
        with closing(sqlite3.connect(self.place.directory / "state/reprise.sqlite")) as db, db:
            for n in range(2, 1103):
                db.execute("INSERT INTO run SELECT ?, ?, x'', x'', x'', x'', x''", (n, f"r{n}"))
                db.execute("INSERT INTO head VALUES (?, 1, 1, x'')", (n,))
                db.execute("INSERT INTO event VALUES (?, 1, 1, x'', NULL, x'')", (n,))
                row = "?, 'other', NULL, 'a', 'b', 0, 1, 1, 'closed', NULL, 0, 0"
                db.execute(f"INSERT INTO summary VALUES ({row})", (n,))
        metrics = self.ada.send("GET", "/metrics").text
        self.assertIn('reprise_last_success_timestamp_seconds{runbook="greet"}', metrics)
        runs = [run["run"] for run in self.ada.items("/runs", limit=500)]
        self.assertEqual((len(set(runs)), runs[0], runs[-1]), (1102, "r1102", first["run"]))
