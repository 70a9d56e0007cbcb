"""Every way to start or continue a run meets the same refusals."""

import json
import shlex
import subprocess

from configured import FROZEN, daily
from served import REPRISE, eventually
from test_protected_hosts import HOSTS, LOGIN, HostsTest


class EveryWay(HostsTest):
    def setUp(self):
        super().setUp()
        put = f'write "{self.place.runbooks}/acted" {{ content "$base" }}'
        self.change = f"step put on db {{ {put} }}"
        self.close("")

    def close(self, rule, rest=""):
        """No environment offers `work`, so that the server starts it without one."""
        self.rules(f"offer = incident\n{rule}", "inventory = staging.csv\noffer = incident", rest)

    def latest(self):
        return self.place.runs()[0]["run"]

    def assert_stops(self, run, safeguard):
        def stops():
            lines = self.place.reprise("history", run, "--events", "--json").splitlines()
            last = json.loads(lines[-1])
            return (last["event"] == "runEnded" or last.get("reason") == "blackout") and last

        self.assertEqual(eventually(stops).get("safeguards"), [safeguard])

    def proposed_command(self):
        call = {"name": "propose_run", "arguments": {"runbook": "work"}}
        request = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call}
        server = self.place.spawn(REPRISE, "mcp", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        server.stdin.write(json.dumps(request).encode() + b"\n")
        server.stdin.flush()
        text = json.loads(server.stdout.readline())["result"]["content"][0]["text"]
        return shlex.split(text.splitlines()[-1])[1:]

    def test_no_start_passes_a_freeze(self):
        place = self.place
        place.write("work", HOSTS + self.change)
        self.plain("--queue")
        queued = self.latest()
        nightly = daily("nightly", "work").replace("environment = prod", "time-zone = UTC")
        self.close(FROZEN, nightly)

        self.plain(status=76)
        self.plain("--queue", status=76)
        command = ("all", "echo exec > ~/runbooks/acted")
        place.reprise("exec", "--inventory=prod.csv", *LOGIN, *command, status=76)
        place.reprise(*self.proposed_command(), *LOGIN, status=76)
        place.spawn(REPRISE, "standby")
        self.assert_stops(queued, "freeze")
        self.serve("--offer=work")
        self.assertEqual(self.ada.api("/runs", {"runbook": "work"}, 409)["error"], "blackout")
        page = self.ada.submit("/start/work", do="run")
        self.assertRegex(page.text, r'type="checkbox" name="[^"]*freeze"')
        self.after_downtime(hours=1)
        self.serve("--offer=work")
        self.assertIn("frozen", str(eventually(self.not_started)))
        self.assertEqual(self.acted(), [])

    def test_no_run_continues_into_a_freeze(self):
        self.try_to_continue(lambda: self.close(FROZEN), "freeze", 76, "blackout")

    def test_no_run_continues_over_later_work(self):
        self.try_to_continue(
            lambda: self.plain("--yes", "--input=base=newer"), "later-runs", 75, "laterRuns"
        )

    def try_to_continue(self, obstruct, safeguard, status, error):
        place = self.place
        place.write("work", HOSTS + 'step go { confirm "Go?" }' + self.change)
        self.serve("--offer=work")
        ada = self.ada

        def stopped():
            self.plain(status=75)
            return ada.api(f"/runs/{self.latest()}")

        def waiting():
            return self.asked(ada.start("work"))

        def by_command(run):
            place.reprise("approve", run["run"], "go")

        def by_api(run):
            ada.decide(run, "answer", task="go", answer="yes", resume=True)

        def by_page(run):
            ada.submit(f"/run/{run['run']}/answer", seen=run["revision"], task="go", answer="yes")

        ways = (by_command, by_api, by_page)
        answers = [(way, begin()) for begin in (waiting, stopped) for way in ways]
        self.plain("--queue")
        queued = {"run": self.latest()}
        standby = place.spawn(REPRISE, "standby")
        ada.wait(queued, lambda now: now["questions"] and "." not in now["revision"])
        standby.terminate()
        standby.wait(60)
        by_command(queued)
        obstruct()
        before = self.acted()

        for answer, run in answers:
            answer(run)
            self.assert_stops(run["run"], safeguard)
        place.spawn(REPRISE, "standby")
        self.assert_stops(queued["run"], safeguard)
        run = ada.wait(queued, "stopped")
        place.reprise("resume", run["run"], status=status)
        self.assertEqual(ada.decide(run, "resume", 409)["error"], error)
        page = ada.submit(f"/run/{run['run']}/resume", seen=run["revision"])
        self.assertIn(f'name="override" value="{safeguard}"', page.text)
        self.assertEqual(self.acted(), before)

        ada.submit(f"/run/{run['run']}/resume", seen=run["revision"], override=safeguard)
        ada.wait(run, "succeeded")
        self.assertEqual(self.acted(), ["test"])
