"""Pages stay useful beside schedules."""

import html
import os
import re
import shutil
import subprocess

from configured import ACT, FROZEN, ConfiguredTest, daily
from served import eventually

DRAIN = "step drain { run `:` rollback at end `:` } step work { check `false` }"


class RoutinePages(ConfiguredTest):
    def page(self, path, **headers):
        return html.unescape(self.ada.send("GET", path, headers=headers).text)

    def scheduled(self, runbook, status=0):
        """Runs it as the server would."""
        self.place.environment["REPRISE_SERVED_FOR"] = "schedule job"
        self.run_in("prod", runbook, "--scheduled", status=status)
        del self.place.environment["REPRISE_SERVED_FOR"]
        return self.place.runs()[0]["run"]

    def test_earlier_scheduled_runs_are_folded(self):
        self.place.write("work", ACT)
        self.run_in("prod", "work")
        own = self.place.runs()[0]["run"]
        *earlier, newest = (self.scheduled("work") for _ in range(3))
        self.serve()
        for listed in (self.page("/"), self.place.reprise("runs")):
            shown = [bool(re.search(rf"\b{run}\b", listed)) for run in (own, newest, *earlier)]
            self.assertEqual(shown, [True, True, False, False])
        link = re.search(r'href="([^"]*)">and 2 earlier', self.page("/"))[1]
        for listed in (self.page(link), self.place.reprise("runs", "--all")):
            self.assertIn(earlier[0], listed)
        self.assertEqual(len(self.ada.items("/runs")), 4)

    def test_a_held_schedule_leads_to_its_run_and_a_start_by_hand_is_warned(self):
        self.place.write("work", "input level = 1 " + DRAIN.replace("false", "test $level = 0"))
        self.configure(rest=daily("job", "work", more="input = level=7"))
        held = self.scheduled("work", status=1)
        self.serve()
        page = self.page("/schedules")
        self.assertRegex(page, f'href="/run/{held}">held by')
        self.assertEqual(self.ada.items("/schedules")[0]["heldBy"], held)
        self.assertIn(f"reprise show {held}", self.place.reprise("schedules"))
        form = self.page(re.search(r'href="([^"]*)">Run now', page)[1])
        self.assertIn("<dt>level</dt><dd>7</dd>", form)
        preview = self.ada.api("/plans", {"runbook": "work", "environment": "prod"})
        self.assertEqual(self.start("work", status=409)["error"], "collision")
        started = self.start("work", override=["temporary-change"])
        for warning in (form, preview["warning"], started["warning"]):
            self.assertIn(f"Run {held} has left drain in place", warning)

    def test_a_closed_environment_shows_before_a_retry(self):
        self.place.write("work", DRAIN)
        self.run_in("prod", "work", status=1)
        self.serve()
        path = f"/run/{self.place.runs()[0]['run']}"
        self.assertNotIn("prod is frozen", self.page(path))
        self.configure(prod=FROZEN)
        eventually(lambda: "prod is frozen" in self.page(path))

    def test_times_are_in_the_browsers_zone(self):
        self.place.write("work", ACT)
        self.run_in("prod", "work")
        self.configure(rest=daily("job", "work"))
        link = self.place.serve(f"--config={self.file}") and self.place.reprise("invite", "bo")
        self.ada, (run,) = self.place.invite("ada"), self.place.runs()
        hour, minute = divmod(
            int(run["started"][11:13]) * 60 + int(run["started"][14:16]) + 345, 60
        )
        expected = f"{hour % 24:02}:{minute:02} UTC+5:45"
        for path in ("/", f"/run/{run['run']}"):
            self.assertIn(expected, self.page(path, Cookie="reprise-zone=Asia/Kathmandu"))
            self.assertIn(run["run"], self.page(path, Cookie="reprise-zone=../../etc/passwd"))
        self.assertIn("UTC+5:45", self.page("/schedules", Cookie="reprise-zone=Asia/Kathmandu"))
        if not shutil.which("chromium"):
            self.skipTest("needs a browser")
        options = ["--headless", "--no-sandbox", "--virtual-time-budget=3000", "--dump-dom"]
        options += ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server"]
        shown = subprocess.run(
            [
                "chromium",
                *options,
                f"--user-data-dir={self.place.directory}/browser",
                re.search(r"http\S+", link)[0],
            ],
            env={**os.environ, "TZ": "Asia/Kathmandu"},
            capture_output=True,
            text=True,
            timeout=120,
        )
        self.assertIn(expected, shown.stdout)
