"""The service and the commands read one configuration, and keep its last good version."""

from configured import ACT, FROZEN, ConfiguredTest, daily
from served import REPRISE, eventually


class Configuration(ConfiguredTest):
    def test_the_last_good_version_stays_even_across_a_restart(self):
        self.place.write("work", ACT)
        self.serve()
        self.configure(staging=FROZEN, rest=daily("nightly", "work"))
        eventually(lambda: "nightly" in self.ada.send("GET", "/schedules").text)
        prod = self.file.read_text().split("[environment staging]")[0]
        for line, text in enumerate(
            ("[environment staging]\nwindow = never", "[serve]\n\nlisen = :1"), 2
        ):
            self.file.write_text(f"{text}\n{prod}")
            where = f"{self.file}:{line}: "
            eventually(lambda where=where: where in self.ada.send("GET", "/").text)
            self.assertIn(where, self.place.reprise("doctor", status=1))
            self.assertIn(where, self.run_in("staging", "work", status=76))
        self.after_downtime(hours=1)
        self.serve()
        self.assertEqual(eventually(self.acted), ["schedule nightly prod"])
        self.assertEqual(self.metrics()["reprise_configuration_valid"], 0)
        self.configure()
        eventually(lambda: self.metrics()["reprise_configuration_valid"])

    def test_what_the_standby_accepts_is_not_good_enough_for_the_server(self):
        self.serve()
        self.kill_server()
        self.configure(rest="[serve]\nofer = work")
        self.place.spawn(REPRISE, "standby", f"--config={self.file}")
        eventually(
            lambda: any(
                "ofer" in f.read_text() for f in self.place.directory.rglob("reprise-config/[!.]*")
            )
        )
        self.serve()
        self.assertEqual(self.metrics()["reprise_configuration_valid"], 0)

    def test_doctor_finds_a_schedule_that_can_never_start(self):
        self.place.write("work", "input n = 1 step s { check `test $n` }")
        self.configure(rest=daily("nightly", "work", more="input = n=many"))
        self.assertIn("`n` has no valid", self.place.reprise("doctor", status=1))

    def test_doctor_finds_misspelt_names(self):
        self.configure("input = sise=1\ninventory = none", rest=daily("nightly", "gone"))
        said = self.place.reprise("doctor", status=1)
        for words in (":4: no runbook", ":5: there is no such inventory", "gone is missing"):
            self.assertIn(words, said)

    def test_an_invitation_is_revoked_where_the_service_looks(self):
        place = self.place
        place.reprise("invite", "ada")
        self.file.write_text("state = elsewhere\n")
        self.serve()
        place.environment["REPRISE_STATE"] = "state"
        self.assertIn("elsewhere", place.reprise("invite", "ada", "--remove", status=64))
        del place.environment["REPRISE_STATE"]
        # The service has not been restarted.
        self.file.write_text("state = state\n")
        place.reprise("invite", "ada", "--remove", status=64)
        self.file.write_text("state = elsewhere\n")
        self.ada.api("/runs")
        place.reprise("invite", "ada", "--remove")
        self.ada.api("/runs", status=401)
