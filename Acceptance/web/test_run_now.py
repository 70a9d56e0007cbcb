"""The button "Run now" runs what the schedule would."""

import html
import re

import pytest
from configured import FROZEN, ConfiguredTest, daily

INPUTS = """
input keep = 1 reserved
input site = "none"
input source = "postgres://db/app"
step act { run `echo "$keep $site $source" >> acted` rollback `rm acted` }
step note { write "HERE/source.conf" { content "$source\\n" } }
"""
VALUES = "input = keep=7\ninput = site=copy\ninput = source=postgres://u:hunter2@db/app\n"
ACTED = ["7 copy postgres://u:hunter2@db/app"]


class RunNowTest(ConfiguredTest):
    def schedule(self, prod="", more=""):
        self.place.write("work", INPUTS.replace("HERE", str(self.place.directory)))
        self.configure(f"input = site=main\n{prod}", rest=daily("job", "work", more=VALUES + more))
        self.serve()
        page = html.unescape(self.ada.send("GET", "/schedules").text)
        self.link = re.search(r'href="([^"]*)">Run now', page)[1]

    def run_now(self, guest, **further):
        """Previews and starts, with the fields that each page has filled in."""
        response = guest.send("GET", self.link)
        for do in ("plan", "run"):
            self.assertNotIn("hunter2", response.text)
            form = html.unescape(response.text).split('<div class="start">')[1]
            fields = dict(
                re.findall(r'<input[^>]* name="([^"]*)"[^>]* value="([^"]*)"(?!> )', form)
            )
            action = re.search(r'action="([^"]*)"', form)[1]
            response = guest.submit(action, **{**fields, **further, "do": do})
        if response.status == 303:
            self.ada.wait(self.place.runs()[0], "succeeded")
        return response.status


class RunNow(RunNowTest):
    def test_it_takes_the_values_that_no_form_can_carry(self):
        self.schedule()
        self.assertEqual(self.run_now(self.place.invite("bob", "--role=start")), 303)
        self.assertEqual((self.acted(), self.place.runs()[0]["by"].split("@")[0]), (ACTED, "bob"))
        self.assertEqual(self.run_now(self.ada, **{"input-keep": "0", "skip": "act"}), 303)
        self.assertEqual(self.acted(), ACTED * 2)
        pinned = self.place.invite("eve", "--role=start", "--input=keep=2")
        self.assertEqual((self.run_now(pinned), self.acted()), (409, ACTED * 2))

    def test_its_overrides_need_the_role_force(self):
        self.schedule(FROZEN, "override = freeze")
        bob = self.place.invite("bob", "--role=start")
        self.assertEqual((self.run_now(bob), self.acted()), (409, []))
        self.assertEqual((self.run_now(self.ada), self.acted()), (303, ACTED))


@pytest.mark.usefixtures("postgres")
class SharedRunNow(RunNowTest):
    def test_it_starts_on_the_server_without_a_standby(self):
        self.schedule()
        self.assertEqual((self.run_now(self.ada), self.acted()), (303, ACTED))
