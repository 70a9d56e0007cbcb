"""A failure triggers an incident in PagerDuty, and its recovery resolves it."""

from configured import ConfiguredTest
from receivers import ROUTING_KEY, Pager, certificate
from served import REPRISE, Place, eventually

LOOK = 'input size = 1\nstep look { check `test -e healthy -a "$size" -gt 0` }'


class Paging(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.place.environment["no_proxy"] = "*"
        self.pager, self.healthy = Pager(self), self.place.runbooks / "healthy"
        self.place.write("work", self.pager.declared(self.place) + LOOK)

    def work(self, *words, status=0):
        return self.place.reprise("run", "work", *words, status=status, warnings=True)

    def make_due(self):
        """Ends the pause after a failed delivery."""
        self.sql("UPDATE told SET until = 0")

    def test_each_work_has_one_incident_until_it_succeeds(self):
        said = "".join(self.work(f"--input=size={size}", status=1) for size in (1, 1, 2))
        first, again, other = (event["dedup_key"] for event in self.pager.events)
        self.assertEqual((again, self.pager.open), (first, {first, other}))
        self.assertIn("look", self.pager.events[0]["payload"]["summary"])
        self.healthy.touch()
        said += self.work()
        self.assertEqual(self.pager.open, {other})
        # The correction changes the work, and still ends the incident of its run.
        failed = next(run for run in self.place.runs() if run["state"] == "failed")
        said += self.place.reprise("resume", failed["run"], "--adopt", "--input=size=3", "--yes")
        self.assertEqual(self.pager.actions, ["trigger"] * 3 + ["resolve"] * 2)
        self.assertEqual(self.pager.open, set())
        self.assertIn("curl", self.pager.arguments)
        self.assertNotIn(ROUTING_KEY, said + self.pager.arguments)
        for file in (self.place.directory / "state").glob("reprise.sqlite*"):
            self.assertNotIn(ROUTING_KEY.encode(), file.read_bytes())

    def test_a_refused_value_is_not_mended_by_the_default(self):
        self.healthy.touch()
        self.place.environment["TRIGGER_UNIT"] = "work.timer"
        self.work("--input=size=many", status=None)
        self.work()
        self.assertEqual(self.pager.actions, ["trigger"])

    def test_the_same_limit_recovers_on_a_new_host(self):
        hosts = self.place.runbooks / "hosts.txt"
        head = 'inventory "hosts.txt" hosts all where name != "" hosts db where name != "web-1"\n'
        steps = "step look for all { check `test -e healthy` }\nstep more for db { check `true` }"
        self.place.write("work", self.pager.declared(self.place) + head + steps)
        hosts.write_text("name,reprise_connection\nweb-1,local\ndb-old,local\n")
        self.work("--limit=db", status=1)
        hosts.write_text(hosts.read_text().replace("db-old", "db-new"))
        self.healthy.touch()
        self.work("--limit=db")
        self.assertEqual(self.pager.actions, ["trigger", "resolve"])

    def test_an_exec_pages_nobody(self):
        (self.place.directory / "hosts.txt").write_text("name,reprise_connection\nweb-1,local\n")
        url = f"http://127.0.0.1:{self.pager.port}/v2/enqueue?routing_key={ROUTING_KEY}"
        (self.place.directory / "pager").write_text(url)
        self.configure(prod="inventory = hosts.txt\nnotify = on failure from file pager")
        self.place.reprise("exec", "--environment=prod", "web-1", "false", status=1)
        self.assertEqual(self.pager.events, [])

    def test_another_state_has_its_own_incidents(self):
        other = Place(self, no_proxy="*")
        other.write("work", self.pager.declared(other) + LOOK)
        self.work(status=1)
        other.reprise("run", "work", status=1)
        self.assertEqual(len(self.pager.open), 2)

    def test_it_hears_of_nothing_else_and_of_a_long_failure_in_short(self):
        title = "Prüfe ✓ " * 20
        declared = self.pager.declared(self.place, words="", more="&severity=critical")
        self.place.write(
            "work",
            f'{declared}step go {{ confirm "Go?" }}\n'
            f'step look "{title * 10}" {{ check `test -e healthy` }}',
        )
        self.work(status=75)
        self.place.reprise("resume", "work", "--approve=go", status=1)
        (event,) = self.pager.events
        self.assertEqual(event["payload"]["severity"], "critical")
        self.assertIn(" … ", event["payload"]["summary"])
        self.assertIn(title * 9, event["payload"]["custom_details"]["text"])
        self.healthy.touch()
        self.place.reprise("resume", "work")
        self.assertEqual(self.pager.actions, ["trigger", "resolve"])

    def test_a_killed_run_is_resolved_when_it_succeeds(self):
        slow = "step look { check `touch begun; test -e healthy` within 5m every 100ms }"
        chat = f'notify on failure "{self.chat.url}"\n'
        self.place.write("work", self.pager.declared(self.place) + chat + slow)
        self.place.kill_when((self.place.runbooks / "begun").exists, "run", "work")
        self.healthy.touch()
        self.place.reprise("resume", "work")
        self.assertEqual((self.pager.actions, self.chat.messages), (["resolve"], []))

    def test_a_recovery_does_not_overtake_its_failure(self):
        self.pager.statuses["trigger"] = 429
        self.assertIn("status 429; retrying", self.work(status=1))
        self.pager.statuses.clear()
        self.sql("UPDATE told SET until = 9000000000000")
        self.healthy.touch()
        # The run waits for its recovery, which waits for the trigger.
        self.place.spawn(REPRISE, "run", "work")
        eventually(lambda: self.place.runs()[0]["state"] == "succeeded")
        self.make_due()
        self.place.serve()
        eventually(lambda: len(self.pager.events) >= 2)
        self.assertEqual((self.pager.actions[0], self.pager.open), ("trigger", set()))

    def test_a_late_recovery_does_not_resolve_the_next_failure(self):
        self.work(status=1)
        self.pager.statuses["resolve"] = 503
        self.healthy.touch()
        self.work()
        self.healthy.unlink()
        self.work(status=1)
        self.pager.statuses.clear()
        self.make_due()
        self.work("--input=size=2", status=1)
        untold = "SELECT count(*) FROM told JOIN head USING (run) WHERE event < events"
        self.assertEqual((self.sql(untold), self.pager.actions), ([0], ["trigger"] * 3))

    def test_the_key_leaves_the_machine_only_with_tls(self):
        self.place.write("work", self.pager.declared(self.place, "http://127.1") + LOOK)
        self.assertIn("not sent without TLS", self.work(status=1))
        self.assertEqual(self.pager.events, [])
        secure = Pager(self, certificate(self.place))
        self.place.write("work", LOOK)
        url = f"https://127.1:{secure.port}/v2/enqueue?routing_key={ROUTING_KEY}"
        (self.place.directory / "pager").write_text(url)
        self.configure(prod="notify = on failure from file pager")
        self.run_in("prod", "work", status=1)
        self.assertEqual([event["payload"]["group"] for event in secure.events], ["prod"])

    def test_a_key_that_is_no_secret_is_refused(self):
        url = f"http://127.0.0.1:{self.pager.port}/v2/enqueue?routing_key="
        for key in (ROUTING_KEY, "$size"):
            self.place.write("work", f'notify "{url}{key}"\n{LOOK}')
            self.assertIn("routing key would be stored", self.work(status=None))
        self.assertEqual(self.place.runs(), [])
