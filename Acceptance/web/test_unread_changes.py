"""A change of the configuration that can't be read closes the environments that it touches."""

from configured import ACT, ASK, FROZEN, ConfiguredTest, daily
from served import eventually

MISTYPED = "freeze = 2020-01-01 - 2099-01-01: audit"
CLOSED = "closed until a mistake in the configuration is corrected"


class UnreadChanges(ConfiguredTest):
    def preview(self, environment):
        return self.place.reprise("plan", "look", "--environment", environment, warnings=True)

    def test_the_service_starts_and_continues_nothing_there_until_it_is_corrected(self):
        self.place.write("work", ACT)
        self.place.write("asks", ASK)
        schedules = daily("live", "work") + daily("trial", "work", "staging")
        self.configure(rest=schedules)
        self.serve()
        waiting = self.asked(self.start("asks"))
        self.configure(MISTYPED, rest=schedules)
        self.place.reprise("approve", waiting["run"], "go")
        self.ada.wait(waiting, "stopped")
        self.assertIn(CLOSED, self.place.reprise("resume", waiting["run"], status=76))
        eventually(lambda: "prod is closed" in self.ada.send("GET", "/").text)
        self.assertIn(CLOSED, self.start("work", status=409)["message"])
        self.after_downtime(hours=1, schedules=2)
        self.serve()
        self.assertIn(CLOSED, eventually(self.not_started)[0]["reason"])
        self.assertEqual(eventually(self.acted), ["schedule trial staging"])
        self.assertEqual(self.heard("refused")[0]["event"], "fails")
        self.configure(rest=schedules)
        eventually(lambda: self.metrics()["reprise_configuration_valid"])
        self.ada.wait(self.start("work"), "succeeded")

    def test_which_environments_a_mistake_closes(self):
        self.place.write("look", "step look { check `true` }")
        self.configure("window = Mon-Sun")
        self.serve()
        self.kill_server()
        good = self.file.read_text()
        both = {"prod", "staging"}
        for text, closed in (
            (good + MISTYPED, {"staging"}),
            (good.replace("environment prod", "enviroment prod"), {"prod"}),
            (good.replace("[environment prod]", "[environment]"), {"prod"}),
            (good.replace("[environment staging]", "environment staging]") + FROZEN, {"staging"}),
            (good + f"[environment Prod]\n{FROZEN}", {"prod"}),
            (good + f"{FROZEN}\n[serve]\nlisen = :1", {"staging"}),
            (good.replace("window = ", "# why\n window=") + "[schedule prod]\ncron = x", set()),
            (good + f"[serve]\n{FROZEN}", both),
            (good + "[alert prod]\nrunbook = look", set()),
            (good + f"[alert disk]\n{FROZEN}", both),
            (FROZEN.replace("freeze =", "freez") + "\n" + good, both),
            ("\0", both),
        ):
            self.file.write_text(text)
            said = {name: self.preview(name) for name in both}
            self.assertEqual({name for name in both if CLOSED in said[name]}, closed, text)
        self.file.unlink()
        self.run_in("prod", "look", "--override=freeze", status=76)
        self.run_in("prod", "look", "--override=window,freeze")

    def test_its_hosts_are_closed_although_no_good_version_has_the_environment(self):
        for name, port in (("live", 1), ("other", 2)):
            rows = f"name,address,port\n{name}-1,127.0.0.1,{port}\n"
            (self.place.directory / f"{name}.csv").write_text(rows)
        self.place.write(
            "work", 'hosts all where name != ""\n' + ACT.replace("act {", "act on all {")
        )
        mistaken = f"[environment live]\ninventory = live.csv\ntime-zone = UTC\n{MISTYPED}"
        words = ("run", "work", "--queue", "--state=state")
        for is_accepted in (False, True):
            if is_accepted:
                self.file.write_text("")
                self.serve()
            self.file.write_text(mistaken)
            self.assertIn(CLOSED, self.place.reprise(*words, "--inventory=live.csv", status=76))
            self.place.reprise(*words, "--inventory=other.csv")
