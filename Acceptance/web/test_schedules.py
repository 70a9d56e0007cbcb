"""Schedules in real servers. ScheduleYearTests has a simulated year."""

import random
import time

import pytest
from configured import ACT, ASK, FROZEN, ConfiguredTest, daily
from served import REPRISE, eventually


class Schedules(ConfiguredTest):
    def outcomes(self, count):
        eventually(lambda: len(self.not_started()) >= count)
        return {
            r["by"].split("@")[0].split()[1]: f"{r['state']}: {r['reason']}"
            for r in self.not_started()
        }

    def test_after_downtime_only_the_latest_time_starts(self):
        self.place.write("work", ACT)
        self.configure(rest=daily("recent", "work") + daily("late", "work", "staging", 90))
        self.serve()
        self.after_downtime(hours=72, schedules=2)
        self.assertEqual(self.place.runs(), [])
        self.serve()
        found = self.outcomes(2)
        self.assertIn("missed: it was due 2 times", found["recent"])
        self.assertIn("missed: it was due 3 times", found["late"])
        self.heard("start missed: it was due 3 times")
        self.heard("done after")
        self.assertEqual(self.acted(), ["schedule recent prod"])
        self.assertEqual(
            self.metrics()[
                'reprise_not_started{runbook="work",environment="staging",reason="missed"}'
            ],
            1,
        )
        self.assertRegex(
            self.ada.send("GET", "/schedules").text,
            r"(?s)late.*start missed.*next in 22h.*recent.*done",
        )

    def test_each_refusal_has_its_reason(self):
        place = self.place
        place.write("work", ACT)
        place.write("broken", "step {")
        place.write("secret", 'secret s from env "UNSET" step s { check `test "$s"` }')
        place.write("locked", 'lock "db"\n' + ASK)
        reasons = {
            "broken": "broken.runbook:1",
            "gone": "no runbook",
            "secret": "UNSET",
            "locked": "is held",
        }
        schedules = [daily(name, name) for name in reasons] + [
            daily("frozen", "work", "staging"),
            daily("forced", "work", "staging", more="override = freeze"),
        ]
        self.configure(staging=FROZEN, rest="".join(schedules))
        self.run_in("prod", "locked", status=75)
        self.serve()
        self.after_downtime(hours=1, schedules=6)
        self.serve()
        found = self.outcomes(5)
        for name, reason in {**reasons, "frozen": "audit"}.items():
            self.assertRegex(found[name], f"^refused: .*{reason}")
            self.heard(reason)
        self.assertEqual(eventually(self.acted), ["schedule forced staging"])
        self.assertEqual(len({m["id"] for m in self.chat.messages}), len(self.chat.messages))

    def test_two_schedules_of_one_runbook_take_turns(self):
        self.place.write(
            "work",
            "secret token from command `echo start >> starts; echo a-long-secret`\n"
            'step act { run `: "$token"; echo in >> acted; until test -e go; do sleep 0.1; done; echo out >> acted` no rollback "a test" }',
        )
        self.configure(rest=daily("one", "work") + daily("two", "work"))
        self.serve()
        self.after_downtime(hours=1, schedules=2)
        self.serve()
        starts = self.place.directory / "starts"
        starts.touch()
        eventually(lambda: len(starts.read_text().split()) > 4 or self.not_started())
        (self.place.runbooks / "go").touch()
        eventually(lambda: len(self.acted()) == 4 or self.not_started())
        self.assertEqual((self.acted(), self.not_started()), (["in", "out", "in", "out"], []))

    def test_while_the_previous_run_is_open(self):
        self.place.write("work", ASK)
        for night, minutes in enumerate((9, 5), 1):
            self.configure(
                rest=daily("one", "work", "prod", minutes)
                + daily("many", "work", "staging", minutes, "overlap")
            )
            self.serve()
            self.after_downtime(hours=1, schedules=2 * night)
            self.serve()
            eventually(lambda night=night: len(self.place.runs() + self.not_started()) == 2 * night)
            self.kill_server()
        self.assertEqual(
            sorted(r["environment"] for r in self.place.runs()), ["prod", "staging", "staging"]
        )
        self.assertIn("is still open: waiting for approval", self.outcomes(1)["one"])

    def test_a_pause_outlasts_a_restart_and_is_not_made_up_for(self):
        self.place.write("work", ACT)
        self.configure(rest=daily("nightly", "work"))
        self.serve()
        self.ada.submit("/schedules/nightly/pause")
        self.after_downtime(hours=48)
        self.serve()
        eventually(lambda: self.cursors()[0] > time.time() - 200)
        self.assertIn("paused by ada", self.ada.send("GET", "/schedules").text)
        self.ada.submit("/schedules/nightly/resume")
        self.assertEqual(self.place.runs() + self.not_started(), [])
        self.after_downtime(hours=1)
        self.serve()
        self.assertEqual(eventually(self.acted), ["schedule nightly prod"])

    def test_a_pause_outlasts_a_renaming(self):
        self.place.write("work", ACT)
        self.configure(rest=daily("nightly", "work"))
        self.serve()
        eventually(self.cursors)
        self.ada.submit("/schedules/nightly/pause")
        self.configure(rest=daily("renamed", "work") + daily("other", "incident"))
        eventually(lambda: len(self.cursors()) == 3)
        paused = self.sql("SELECT name FROM setting WHERE name LIKE '% paused' ORDER BY name")
        self.assertEqual(paused, ["schedule nightly paused", "schedule renamed paused"])
        self.assertIn("paused by ada", self.ada.send("GET", "/schedules").text)

    def test_a_schedule_that_returns_has_missed_nothing(self):
        self.place.write("work", ACT)
        nightly = daily("nightly", "work")
        self.configure(rest=nightly)
        self.serve()
        eventually(self.cursors)
        self.configure(rest=nightly + "external")
        self.after_downtime(hours=48, schedules=2)
        self.configure(rest=nightly)
        self.serve()
        eventually(lambda: max(self.cursors()) > time.time() - 200)
        self.assertEqual(self.place.runs() + self.not_started(), [])

    def test_a_clock_that_was_a_month_ahead_does_not_silence_a_schedule(self):
        self.place.write("work", ACT)
        self.configure(rest=daily("nightly", "work"))
        self.serve()
        self.after_downtime(hours=-720)
        self.serve()
        eventually(lambda: self.cursors()[0] <= time.time())
        self.assertEqual(self.acted(), [])

    def test_the_site_hears_of_a_timer_whose_runbook_is_broken(self):
        (self.place.runbooks / "site.runbook").write_text(f'notify "{self.chat.url}"\n')
        self.place.write("broken", "step {")
        self.place.environment["TRIGGER_UNIT"] = "nightly.timer"
        self.place.reprise("run", "runbooks/broken.runbook", status=65)
        self.assertEqual(self.not_started()[0]["listedName"], "broken")
        self.assertEqual([m["event"] for m in self.heard("broken.runbook:1")], ["fails"])

    def test_a_timer_that_has_not_fired(self):
        self.place.write("work", ACT)
        self.configure(
            rest="".join(daily(name, "work", name, 90, "external") for name in ("prod", "staging"))
        )
        self.run_in("staging", "work")
        self.serve()
        self.after_downtime(hours=2, schedules=2)
        self.sql("UPDATE summary SET started = started - 80 * 60000")
        self.serve()
        eventually(lambda: min(self.cursors()) > time.time() - 100 * 60)
        self.assertEqual([m["environment"] for m in self.heard("nothing started it")], ["prod"])
        self.assertEqual((len(self.not_started()), len(self.acted())), (1, 1))


@pytest.mark.usefixtures("postgres")
class TwoServers(ConfiguredTest):
    def test_each_due_time_starts_once_although_servers_are_killed(self):
        place, names = self.place, [f"s{number}" for number in range(8)]
        for name in names:
            place.write(name, ACT)
        self.configure(rest="".join(daily(name, name) for name in names))
        self.serve()
        self.after_downtime(hours=1, schedules=len(names))

        def server():
            return place.spawn(REPRISE, "serve", "--listen=127.0.0.1:0", f"--config={self.file}")

        servers, draw = [server(), server()], random.Random(1)
        for count in (1, 3, 5):
            eventually(lambda count=count: len(self.sql("SELECT id FROM run")) >= count)
            servers.pop(draw.randrange(2)).kill()
            servers.append(server())
        eventually(lambda: min(self.cursors()) > time.time() - 1800)
        eventually(lambda: {run["state"] for run in place.runs()} == {"succeeded"})
        self.assertEqual(sorted(self.acted()), [f"schedule {name} prod" for name in names])
        self.assertEqual(self.not_started(), [])
