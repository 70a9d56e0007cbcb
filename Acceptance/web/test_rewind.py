"""The page and the API rewind a stopped run."""

import re

from served import ServedTest

WORK = """input version = "v2"
step backup { run `echo backup >>notes` no rollback "harmless" }
step switch { run `echo "$version" >>notes` rollback `echo "undo $version" >>notes` }
step gate { check `test -e open` }"""


class Rewind(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.write("work", WORK)
        self.place.serve()
        self.ada = self.place.invite("ada")
        self.run = self.ada.wait(self.ada.start("work"), "failed")
        self.page = f"/run/{self.run['run']}"
        (self.place.runbooks / "open").touch()

    def notes(self):
        self.ada.wait(self.run, "succeeded")
        return (self.place.runbooks / "notes").read_text().splitlines()[2:]

    def test_a_step_without_rollback_is_repeated_only_on_request(self):
        for step in ("backup", "nothing"):
            refusal = self.ada.decide(self.run, "rewind", 409, task=step)
            self.assertEqual(refusal["error"], "notAvailable")
        self.ada.decide(self.run, "rewind", task="backup", repeatIrreversible=True)
        self.assertEqual(self.notes(), ["undo v2", "backup", "v2"])

    def test_the_page_of_a_step_leads_back_to_it(self):
        step = self.ada.send("GET", self.page + "/step?step=switch").text
        link = re.search(r'href="([^"]*/rewind\?[^"]*)"', step)[1].replace("&amp;", "&")
        self.ada.submit(self.page + "/rewind", at=link, task="switch", seen=self.run["revision"])
        self.assertEqual(self.notes(), ["undo v2", "v2"])

    def test_a_corrected_input_rewinds(self):
        form, fields = self.page + "/inputs", {"input-version": "v3"}
        review = self.ada.submit(form, do="review", **fields).text
        seen = re.search(r'name="seen" value="([^"]*)"', review)[1]
        self.ada.submit(form, do="resume", way="0", seen=seen, **fields)
        self.assertEqual(self.notes(), ["undo v2", "v3"])

    def test_the_api_does_not_pass_over_an_edit(self):
        self.place.write("work", WORK.replace("v2", "v3"))
        self.assertEqual(self.ada.decide(self.run, "resume", 409)["error"], "edited")
        self.ada.decide(self.run, "resume", original=True)
        self.assertEqual(self.notes(), [])

    def test_the_page_leads_from_an_edit_to_the_choices(self):
        self.place.write("work", WORK.replace("v2", "<b>v3"))
        refusal = self.ada.submit(self.page + "/resume", seen=self.run["revision"])
        self.assertEqual(refusal.status, 409)
        self.assertIn("&lt;b&gt;v3", refusal.text)
        self.assertIn('name="original" value="yes"', refusal.text)
        form = re.search(r'href="([^"]*/inputs)"', refusal.text)[1]
        seen = re.search(r'name="seen" value="([^"]*)"', self.ada.send("GET", form).text)[1]
        self.ada.submit(form, do="resume", way="0", seen=seen)
        self.assertEqual(self.notes(), ["undo v2", "<b>v3"])

    def test_an_approver_chooses_the_version_too(self):
        steps = 'step go { confirm "Go?" } step act { run `echo old >acted` no rollback "a test" }'
        self.place.write("asks", steps)
        run = self.ada.wait(self.ada.start("asks"), lambda now: now["questions"])
        self.place.write("asks", steps.replace("old", "new"))
        yes = {"task": "go", "answer": "yes"}
        self.assertEqual(self.ada.decide(run, "answer", 409, **yes)["error"], "edited")
        self.ada.decide(run, "answer", original=True, **yes)
        self.ada.wait(run, "succeeded")
        self.assertEqual((self.place.runbooks / "acted").read_text(), "old\n")
