"""Nothing goes forward while an environment is closed."""

import re
import time

from configured import ACT, ASK, FROZEN, ConfiguredTest
from served import REPRISE


def window(start, end):
    """Between these hours from now."""
    return "window = " + "-".join(
        time.strftime("%H:%M", time.gmtime(time.time() + 3600 * h)) for h in (start, end)
    )


class Windows(ConfiguredTest):
    def test_a_start_needs_the_named_override(self):
        place = self.place
        place.write("work", ACT)
        self.configure(f"{window(2, 3)}\n{FROZEN}", window(-1, 1))
        self.serve()
        self.assertIn("audit", self.run_in("prod", "work", "--override=window", status=76))
        self.assertIn(
            "outside its windows", self.run_in("prod", "work", "--override=freeze", status=76)
        )
        self.assertEqual(self.start("work", status=409)["error"], "blackout")
        both = ["window", "freeze"]
        self.start("work", status=403, by=place.invite("bob", "--role=start"), override=both)
        self.assertEqual(self.ada.submit("/start/work?environment=prod", do="run").status, 409)
        self.assertEqual(self.acted(), [])
        self.ada.wait(self.start("work", override=both), "succeeded")
        self.assertIn("freeze", place.reprise("history"))
        self.ada.wait(self.start("work", "staging"), "succeeded")
        self.assertEqual(self.acted(), ["ada prod", "ada staging"])
        self.configure(staging=FROZEN)
        place.reprise("rollback", "work@staging")
        self.assertEqual(self.acted(), [])

    def test_a_late_approval_continues_nothing(self):
        place = self.place
        place.write("work", ASK)
        place.write("queued", ACT)
        self.configure(window(-1, 1))
        self.serve()
        waiting = self.asked(self.start("work"))
        self.run_in("prod", "work", status=75)
        self.run_in("prod", "queued", "--queue")
        queued, stopped, _ = place.runs()
        self.configure(window(2, 3))

        # From here on, only the runs know where the configuration is.
        del place.environment["REPRISE_CONFIG"]
        place.spawn(REPRISE, "standby")
        place.reprise("resume", stopped["run"], "--approve=go", "--override=lost-copy", status=76)
        self.assertIn(
            "does not continue", place.reprise("approve", stopped["run"], "go", warnings=True)
        )
        self.ada.decide(waiting, "answer", task="go", answer="yes", resume=True)
        for run in (waiting, stopped, queued):
            self.heard(f"run {run['run']} · ⏸ stopped: prod is outside its windows")
        self.assertEqual(self.acted(), [])

        run = self.ada.wait(waiting, "stopped")
        page = self.ada.submit(f"/run/{run['run']}/resume", seen=run["revision"])
        self.assertIn('name="override" value="window"', page.text)
        self.ada.wait(self.ada.decide(run, "resume", override=["window"]), "succeeded")
        self.configure(window(-1, 1))
        place.reprise("resume", stopped["run"])
        self.assertEqual(len(self.acted()), 2)

    def test_a_correction_can_override(self):
        self.place.write("work", "input n = 1 step gate { check `test $n = 2` }\n" + ACT)
        self.run_in("prod", "work", status=1)
        self.configure(FROZEN)
        self.serve()
        run, fields = self.place.runs()[0], {"input-n": "2"}
        path = f"/run/{run['run']}/inputs"
        fields["seen"] = re.search(
            r'name="seen" value="(.*?)"', self.ada.submit(path, **fields).text
        )[1]
        self.assertIn(
            "Override: freeze", self.ada.submit(path, do="resume", way="0", **fields).text
        )
        bob = self.place.invite("bob", "--role=start,operate")
        self.assertEqual(
            bob.submit(path, do="resume", way="0", override="freeze", **fields).status, 403
        )
        self.ada.submit(path, do="resume", way="0", override="freeze", **fields)
        self.ada.wait(run, "succeeded")

    def test_neither_another_file_nor_a_missing_section_opens_it(self):
        self.place.write("work", ASK)
        self.run_in("prod", "work", status=75)
        other = self.file.rename(self.file.with_name("other.conf"))
        self.configure(FROZEN)
        self.place.reprise("resume", "--yes", f"--config={other}", status=76)
        self.file.write_text("")
        self.assertIn("unknown", self.place.reprise("resume", "--yes", status=76))
        self.assertEqual(self.acted(), [])
