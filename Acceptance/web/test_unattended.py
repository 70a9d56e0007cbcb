"""Runs that nobody attends continue, or say that they don't."""

from configured import ACT, ASK, ConfiguredTest


class Unattended(ConfiguredTest):
    def test_an_approved_run_continues_unless_an_operator_stopped_it(self):
        place = self.place
        place.write("held", ASK)
        place.write("nightly", 'step first { confirm "Start?" }\n' + ASK)
        self.serve()
        held = self.ada.decide(self.asked(self.start("held")), "stop")
        place.reprise("approve", held["run"], "go")
        place.reprise("run", "held", status=75)
        self.ada.decide(
            self.asked(place.runs()[0]), "answer", task="go", answer="yes", resume=False
        )
        place.write("both", 'parallel { step a { confirm "A?" } step b { confirm "B?" } }\n' + ACT)
        for order in ("stop a b", "a stop b", "a b stop"):
            place.reprise("run", "both", status=75)
            for word in order.split():
                place.reprise(*(["stop", "both"] if word == "stop" else ["approve", "both", word]))
        self.run_in("staging", "nightly", status=75)
        run, bob = place.runs()[0], place.invite("bob", "--role=approve")
        for task in ("first", "go"):
            self.asked(run)
            bob.decide(bob.wait(run, "stopped"), "answer", task=task, answer="yes")
        bob.wait(run, "succeeded")
        self.assertEqual(self.acted(), [run["by"].split("@")[0] + " staging"])

    def test_a_stop_reaches_a_run_that_is_about_to_continue(self):
        place = self.place
        place.write("work", ASK)
        place.write("both", 'parallel { step a { confirm "A?" } step b { confirm "B?" } }\n' + ACT)
        place.reprise("run", "work", status=75)
        place.reprise("approve", "work", "go")
        place.reprise("run", "work", "--yes")
        place.reprise("stop", "work")
        self.serve()
        place.reprise("run", "both", status=75)
        self.ada.decide(self.asked(place.runs()[0]), "answer", task="a", answer="yes", resume=False)
        place.reprise("approve", "both", "b")
        for environment in ("prod", "staging"):
            self.run_in(environment, "work", status=75)
            run = self.ada.decide(self.asked(place.runs()[0]), "answer", task="go", answer="yes")
            if environment == "prod":
                self.ada.decide(run, "stop")
        self.ada.wait(run, "succeeded")
        self.assertEqual([line.partition(" ")[2] for line in self.acted()], ["", "staging"])

    def test_a_blocked_night_is_recorded_announced_and_counted(self):
        place = self.place
        place.write("nightly", f'lock "backup" notify "{self.chat.url}"\n{ASK}')
        place.reprise("run", "nightly", status=75)
        place.reprise("run", "nightly", status=76)
        (first,), (record,) = place.runs(), self.not_started()
        reason = f'the lock "backup" is held by run {first["run"]}'
        self.assertEqual((record["state"], record["reason"]), ("refused", reason))
        self.assertEqual([m["event"] for m in self.heard(f"run {record['run']}")], ["fails"])
        self.assertIn(reason, place.reprise("runs"))
        self.serve()
        self.assertEqual(
            self.metrics()[
                'reprise_not_started{runbook="nightly",environment="",reason="refused"}'
            ],
            1,
        )
        self.assertEqual([run["run"] for run in self.ada.items("/runs")], [first["run"]])
        for path in ("", "/history", "/report"):
            self.assertIn("is held by", self.ada.send("GET", f"/run/{record['run']}{path}").text)
        place.reprise("rollback", record["run"], status=64)
        place.reprise("resume", "--yes")
        self.assertEqual(len(self.acted()), 1)

    def test_two_servers_send_one_reminder(self):
        self.place.write("work", ASK)
        self.configure("remind-after = 1s", "remind-after = 10s")
        self.serve()
        self.serve()
        self.start("work")
        self.assertIn("Go?", self.heard("still waiting")[0]["text"])
        self.run_in("staging", "work", status=75)
        self.heard(f"run {self.place.runs()[0]['run']} · still waiting")
        reminders = [m for m in self.chat.messages if m["event"] == "reminds"]
        self.assertEqual([m["environment"] for m in reminders], ["prod", "staging"])
        self.assertEqual(len({m["id"] for m in self.chat.messages}), len(self.chat.messages))
