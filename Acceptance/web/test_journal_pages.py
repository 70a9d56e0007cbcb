"""The pages tell what the journal knows."""

import re

from served import ServedTest


class Pages(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.environment["TZ"] = "Asia/Tokyo"
        self.place.serve()
        self.ada = self.place.invite("ada")

    def test_the_log_has_every_attempt_after_a_rollback(self):
        place = self.place
        place.write(
            "work",
            "step s { run `echo try$reprise_attempt; false` rollback anytime `echo undone` }",
        )
        place.reprise("run", "work", status=1)
        place.reprise("resume", status=1)
        place.reprise("rollback", "work")
        run = f"/run/{place.runs()[0]['run']}"
        self.assertEqual(
            re.findall(r"try\d|undone", self.ada.send("GET", run + "/log?step=s").text),
            ["try1", "try2", "undone"],
        )
        self.assertIn("/log?step=s", self.ada.send("GET", run + "/step?step=s").text)
        self.assertIn("try2", self.ada.send("GET", run + "/output?task=s").text)

    def test_the_list_has_open_runs_first_with_inputs_and_a_zone(self):
        self.place.write("work", 'input url = ""\nstep s { confirm "Use $url?" }')
        self.place.reprise("run", "work", "--input=url=x://a:hidden@b", status=75)
        self.place.reprise("run", "work", "--input=url=<b>", "--yes")
        listed = self.ada.send("GET", "/").text
        self.assertEqual(
            re.findall(r"<code>url=(.*?)</code>", listed), ["x://a:***@b", "&lt;b&gt;"]
        )
        run = f"/run/{self.place.runs()[0]['run']}"
        for path in ("/", run, run + "/history"):
            self.assertRegex(self.ada.send("GET", path).text.split("<main>")[1], r"\d\d:\d\d JST")

    def test_the_preview_is_a_table_with_diffs(self):
        file = self.place.directory / "app.conf"
        file.write_text("old\n")
        self.place.write("work", f'step conf {{ write "{file}" {{ content "<new>" }} }}')
        preview = self.ada.submit("/start/work", do="plan").text
        self.assertRegex(preview, r"(?s)<table.*conf.*would run.*>-old<.*>\+&lt;new&gt;<.*</table>")
        self.assertEqual(file.read_text(), "old\n")
