"""People hear of changes of state, and of every schedule that stops."""

import json
import sqlite3
import time
from contextlib import closing

from configured import ACT, FROZEN, ConfiguredTest, daily
from peers import Chat
from served import eventually

HEALTHY = "step look { check `test -e healthy` }"
UNTOLD = "SELECT count(*) FROM told JOIN head USING (run) WHERE event < events"


class Alarms(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.pager, self.nights = Chat(self), 0

    def night(self, prod=""):
        """Brings about the next due time, and returns what the pager has had of it."""
        self.nights += 1
        self.configure(prod=prod, rest=daily("job", "work", "prod", 55 - 4 * self.nights))
        self.serve()
        self.after_downtime(hours=1, schedules=self.nights)
        self.serve()
        ended = "SELECT count(*) FROM summary WHERE outcome IS NOT NULL"
        eventually(lambda: self.sql(ended) == [self.nights] and self.sql(UNTOLD) == [0])
        self.kill_server()
        events = [message["event"] for message in self.pager.messages]
        self.text = "".join(message["text"] for message in self.pager.messages)
        self.pager.messages.clear()
        return events

    def is_new_day(self):
        latest, before = self.sql("SELECT ended / 86400000 FROM summary ORDER BY run DESC LIMIT 2")
        return latest != before

    def test_a_receiver_can_ask_for_failures_and_recoveries(self):
        healthy = self.place.runbooks / "healthy"
        self.place.write("work", HEALTHY)
        pager = f"notify = on failure {self.pager.url}"
        healthy.touch()
        self.assertEqual(self.night(pager), [])
        healthy.unlink()
        self.assertEqual(self.night(pager), ["fails"])
        self.assertEqual(self.night(pager), ["fails"] * self.is_new_day())
        self.place.write("work", "step other { check `false` }")
        self.assertEqual(self.night(pager), ["fails"])
        self.assertEqual(self.night(pager + "\n" + FROZEN), [])
        self.place.write("work", ACT)
        self.assertEqual(self.night(pager), ["ends"])
        self.assertIn("recovered", self.text)
        self.assertEqual(self.night(pager), [])

    def test_a_person_hears_of_each_failure_and_of_the_resume_that_mends_it(self):
        self.place.write("work", f'notify on failure "{self.pager.url}" {HEALTHY}')
        self.place.reprise("format", "runbooks/work.runbook")
        for _ in range(2):
            self.place.reprise("run", "work", status=1)
        (self.place.runbooks / "healthy").touch()
        self.place.reprise("resume", "work")
        self.place.reprise("run", "work")
        self.assertEqual([m["event"] for m in self.pager.messages], ["fails", "fails", "ends"])

    def test_a_freeze_is_announced_once_and_is_no_failure(self):
        self.place.write("work", ACT)
        for _ in range(2):
            self.night(FROZEN)
        self.assertEqual([message["event"] for message in self.chat.messages], ["waits"])
        self.serve()
        series = 'reprise_not_started{runbook="work",environment="prod",reason="%s"}'
        self.assertEqual([self.metrics()[series % why] for why in ("frozen", "refused")], [2, 0])

    def test_a_job_that_outlasts_its_interval_is_announced_daily(self):
        self.place.write("work", "step slow { check `rm go` within 5m every 100ms }")
        runs = "SELECT count(*) FROM summary"
        for due in range(1, 5):
            pager = f"notify = on failure {self.pager.url}"
            self.configure(prod=pager, rest=daily("job", "work", "prod", 55 - 4 * due))
            self.serve()
            self.after_downtime(hours=1, schedules=due)
            self.serve()
            eventually(lambda due=due: self.sql(runs) == [due])
            if due % 2 == 0:
                (self.place.runbooks / "go").touch()
                eventually(lambda: self.place.runs()[0]["state"] == "succeeded")
                # A message is sent again if its sender dies before noting it.
                eventually(lambda: self.sql(UNTOLD) == [0])
            self.kill_server()
        self.serve()
        eventually(lambda: self.sql(UNTOLD) == [0])
        days = {record["started"][:10] for record in self.not_started()}
        self.assertEqual([m["event"] for m in self.pager.messages], ["fails"] * len(days))

    def test_a_runbook_that_breaks_still_tells_its_own_receivers(self):
        self.place.write("work", f'notify on failure "{self.pager.url}" {ACT}')
        self.assertEqual(self.night(), [])
        self.place.write("work", "step {")
        self.assertEqual(self.night(), ["fails"])
        self.assertIn("work.runbook:", self.text)

    def test_a_state_that_takes_no_run_is_announced(self):
        self.place.write("work", ACT)
        self.configure(rest=daily("job", "work"))
        self.serve()
        self.after_downtime(hours=1)
        with closing(sqlite3.connect(self.place.directory / "state/reprise.sqlite")) as db, db:
            db.execute(
                "CREATE TRIGGER full BEFORE INSERT ON run BEGIN SELECT RAISE(FAIL, 'no room'); END"
            )
        self.serve()
        (message,) = self.heard("no room")
        self.assertEqual((message["event"], message["environment"]), ("fails", "prod"))
        self.sql("DROP TRIGGER full")
        eventually(self.acted)


class Pauses(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.place.write("work", ACT)
        self.configure(rest=daily("job", "work"))
        self.serve()

    def listed(self, *words):
        return json.loads(self.place.reprise("schedules", "--json", *words))

    def test_the_command_and_the_api_share_a_pause(self):
        self.assertIn("pausedBy", self.listed("--pause=job"))
        self.assertEqual(self.ada.items("/schedules"), [self.listed()])
        self.assertIn("paused by", self.place.reprise("schedules"))
        self.assertIn("next", self.ada.api("/schedules/job/resume", {}))
        self.assertEqual(self.ada.api("/schedules/job/pause", {})["pausedBy"], "ada")
        self.after_downtime(hours=1)
        self.serve()
        eventually(lambda: min(self.cursors()) > time.time() - 60)
        self.assertNotIn("pausedBy", self.listed("--resume=job"))
        self.assertEqual(self.place.runs(), [])
        self.assertIn("it has job", self.place.reprise("schedules", "--pause=jb", status=64))
