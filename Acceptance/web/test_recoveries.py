"""Only a success of the same work announces a recovery, and the next failure is always reported."""

from configured import ConfiguredTest, daily
from peers import Chat
from served import eventually

UNTOLD = "SELECT count(*) FROM told JOIN head USING (run) WHERE event < events"
ENDED = "SELECT count(*) FROM summary WHERE outcome IS NOT NULL"
STEPS = """
input size = 1
step first { check `true` }
step look { check `test -e healthy -a "$size" -gt 0` }
"""


class Recoveries(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.pager, self.nights = Chat(self), 0
        self.write(STEPS)

    def write(self, body):
        self.place.write("work", f'notify on failure "{self.pager.url}"\n{body}')

    def told(self):
        events = [message["event"] for message in self.pager.messages]
        self.pager.messages.clear()
        return events

    def set_health(self, is_healthy):
        file = self.place.runbooks / "healthy"
        file.touch() if is_healthy else file.unlink(missing_ok=True)

    def fails(self, *words):
        self.set_health(False)
        self.place.reprise("run", "work", *words, status=1)
        return self.told()

    def succeeds(self, *words, command=("run", "work")):
        self.set_health(True)
        self.place.reprise(*command, *words)
        return self.told()

    def night(self, is_healthy, more=""):
        """Brings about the schedule's next due time, and returns what the pager has had of it."""
        self.set_health(is_healthy)
        self.nights += 1
        self.configure(rest=daily("job", "work", "prod", 55 - 4 * self.nights, more))
        self.place.serve(f"--config={self.file}")
        self.after_downtime(hours=1, schedules=self.nights)
        (before,) = self.sql(ENDED)
        self.place.serve(f"--config={self.file}")
        eventually(lambda: self.sql(ENDED) == [before + 1] and self.sql(UNTOLD) == [0])
        self.kill_server()
        return self.told()

    def test_a_schedule_that_fails_again_after_a_persons_success_is_reported(self):
        self.assertEqual(self.night(False), ["fails"])
        self.assertEqual(self.succeeds("--environment=prod"), ["ends"])
        self.assertEqual(self.night(False), ["fails"])

    def test_only_its_schedule_mends_a_refused_start(self):
        self.assertEqual(self.night(True, "input = size=many"), ["fails"])
        self.assertEqual(self.succeeds("--environment=prod"), [])
        self.assertEqual(self.night(True, "input = size=2"), ["ends"])

    def test_other_work_neither_announces_a_recovery_nor_uses_it_up(self):
        hosts = "name,reprise_connection\na,local\nb,local\n"
        for name in ("hosts.csv", "other.csv"):
            (self.place.runbooks / name).write_text(hosts)
        group = 'inventory "hosts.csv"\nhosts both where name != ""\n'
        self.write(group + "step each on both { check `true` }" + STEPS)
        self.assertEqual(self.fails(), ["fails"])
        for other in (
            "--input=size=2",
            "--limit=a",
            "--skip=look",
            "--inventory=runbooks/other.csv",
            "--environment=staging",
        ):
            with self.subTest(other):
                self.assertEqual(self.succeeds(other), [])
        self.assertEqual(self.succeeds("--input=size=1"), ["ends"])
        self.assertEqual(self.fails("--limit=a,b", "--input=size=2"), ["fails"])
        self.assertEqual(self.succeeds(), [])
        self.write(group + 'input added = 1\nstep each on both { check `test "$added"` }' + STEPS)
        self.assertEqual(self.succeeds("--limit=b,a", "--input=size=2"), ["ends"])

    def test_a_resumed_run_counts_from_when_it_succeeds(self):
        self.fails()
        (older,) = self.place.runs()
        self.fails()
        self.assertEqual(self.succeeds(command=("resume", older["run"])), ["ends"])
        self.assertEqual(self.succeeds(), [])

    def test_a_refusal_is_mended_by_the_work_that_was_refused(self):
        chosen = ("--environment=prod", "--input=size=2", "--skip=first")
        self.succeeds(*chosen)
        self.place.write("work", "step {")
        self.place.reprise("run", "work", *chosen, status=None)
        self.assertEqual(self.told(), ["fails"])
        self.write(STEPS)
        self.assertEqual(self.succeeds(*chosen[:2]), [])
        self.assertEqual(self.succeeds(*chosen), ["ends"])
