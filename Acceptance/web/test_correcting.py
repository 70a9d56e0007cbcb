"""What a correction of inputs, and a second start, may and may not change."""

import re

from served import REPRISE, ServedTest, eventually

JOB = """
input word = "good"
input env = "staging"
input file = "a.md"
input note = ""
input debug = "" reserved
report "$file"
step judge { check `test "$word" = good` }
step use { check `echo "$env $note $debug"` }
"""


class Correcting(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.write("job", JOB)
        self.place.serve()
        self.ada = self.place.invite("ada")

    def correct(self, client, run, **inputs):
        path = f"/run/{run['run']}/inputs"
        fields = {f"input-{name}": value for name, value in inputs.items()}
        review = client.submit(path, **fields).text
        seen = re.search(r'name="seen" value="([^"]+)"', review)
        self.assertTrue(seen, review)
        return client.submit(path, do="resume", way="0", seen=seen[1], **fields)

    def test_an_approval_does_not_cover_other_inputs(self):
        self.place.write("job", JOB.replace("step judge", 'step go { confirm "Go?" }\nstep judge'))
        ada, bob = self.ada, self.place.invite("bob", "--role=start,operate")
        run = bob.wait(bob.start("job", word="god"), lambda now: now["questions"])
        ada.decide(run, "answer", task="go", answer="yes")
        bob.wait(run, "failed")
        path, fields = f"/run/{run['run']}/inputs", {"input-word": "good", "input-env": "live"}
        self.assertIn("needs the role force", bob.submit(path, **fields).text)
        review = ada.submit(path, **fields).text
        self.assertIn("An approval is asked for again", review)
        seen = re.search(r'name="seen" value="([^"]+)"', review)[1]
        self.assertEqual(bob.submit(path, do="resume", way="0", seen=seen, **fields).status, 403)
        self.assertEqual(ada.submit(path, do="resume", way="0", seen=seen, **fields).status, 303)
        ada.wait(run, "succeeded")

    def test_a_fixed_input_outlasts_a_new_default(self):
        bob = self.place.invite("bob", "--role=start,operate", "--input=env=staging")
        run = self.ada.wait(self.ada.start("job", word="god"), "failed")
        self.place.write("job", JOB.replace('"staging"', '"live"'))
        self.assertEqual(self.correct(bob, run, word="good").status, 303)
        bob.wait(run, "succeeded")
        self.assertEqual(len(bob.api("/runs?input=env=staging")["items"]), 1)

    def test_only_the_changed_values_are_judged(self):
        bob = self.place.invite("bob", "--role=start,operate")
        whole = str(self.place.directory / "copy.md")
        run = self.ada.wait(self.ada.start("job", word="god", file=whole), "failed")
        other = bob.submit(f"/run/{run['run']}/inputs", **{"input-file": whole + ".md"})
        self.assertEqual(other.status, 409)
        self.assertEqual(self.correct(bob, run, word="good").status, 303)
        bob.wait(run, "succeeded")

    def test_lines_stay_lines_and_a_reserved_value_is_named(self):
        self.place.reprise(
            "run", "job", "--input=word=god", "--input=note=a\nb", "--input=debug=x", status=1
        )
        run = self.ada.api("/runs")["items"][0]["run"]
        again = self.ada.send("GET", f"/start/job?from={run}").text
        self.assertRegex(again, r'<textarea name="input-note">\na\nb</textarea>')
        self.assertRegex(again, r"<b>debug</b>.*Only the command line")
        same = self.ada.submit(f"/run/{run}/inputs", **{"input-note": "a\r\nb"})
        self.assertIn("<p>Nothing.</p>", same.text)

    def test_a_hidden_value_need_not_be_typed_again(self):
        self.place.write("job", "input dsn: string" + JOB.replace("$note", "$note $dsn"))
        run = self.ada.wait(self.ada.start("job", word="god", dsn="pg://a:pw@db/a"), "failed")
        form = self.ada.send("GET", f"/run/{run['run']}/inputs").text
        self.assertIn('<input name="input-dsn" value="">', form)
        self.assertEqual(self.correct(self.ada, run, word="good", dsn="").status, 303)
        self.ada.wait(run, "succeeded")

    def test_a_limited_guest_can_go_back_to_the_default(self):
        bob = self.place.invite("bob", "--role=start,operate")
        whole = str(self.place.directory / "copy.md")
        run = self.ada.wait(self.ada.start("job", word="god", file=whole), "failed")
        self.assertEqual(self.correct(bob, run, word="good", file="a.md").status, 303)
        bob.wait(run, "succeeded")

    def test_a_required_list_needs_a_ticked_box(self):
        self.place.write("job", 'input zones: list in ["a", "b"]\nstep s { check `echo "$zones"` }')
        fields = {"do": "run", "input-zones.boxes": ""}
        self.assertEqual(self.ada.submit("/start/job", **fields).status, 409)
        fields["input-zones.1"] = "b"
        self.assertEqual(self.ada.submit("/start/job", **fields).status, 303)

    def test_a_correction_cannot_untick_all_of_a_required_list(self):
        job = 'input zones: list in ["a", "b"]' + JOB.replace("$note", "$note $zones")
        self.place.write("job", job)
        fields = {"input-word": "good", "input-zones.boxes": ""}
        for zones, status in (("a", 409), ("", 200)):
            run = self.ada.wait(self.ada.start("job", word="god", zones=zones), "failed")
            review = self.ada.submit(f"/run/{run['run']}/inputs", **fields)
            self.assertEqual(review.status, status)
            self.assertEqual("Tick at least one box of zones" in review.text, bool(zones))

    def test_a_filter_cannot_confirm_a_password(self):
        self.ada.api("/runs?input=note=postgres://app:guess@db/app", status=400)

    def test_a_filter_cannot_confirm_a_hidden_input(self):
        self.place.write("told", 'input hook = ""\nnotify "http://127.0.0.1:1/$hook"\n' + JOB)
        self.ada.wait(self.ada.start("told", hook="s3cret"), "succeeded")
        self.assertEqual(self.ada.api("/runs?input=hook=s3cret")["items"], [])
        self.assertEqual(len(self.ada.api("/runs?input=word=good")["items"]), 1)

    def test_an_earlier_limit_is_mentioned(self):
        self.place.write("other", JOB)
        self.place.invite("bob", "--runbook=other")
        said = self.place.reprise("invite", "bob", "--role=view", "--role=start:job", warnings=True)
        self.assertIn("bob remains limited to", said)

    def test_list_shows_what_an_input_allows(self):
        self.place.write("job", JOB.replace('"staging"', '"qa" in ["qa", "live"]'))
        self.assertRegex(self.place.reprise("list", "job"), "env.*one of `qa`, `live`")


class Expiring(ServedTest):
    def test_a_stopped_run_does_not_offer_an_expired_question(self):
        self.place.write("job", 'step go { confirm "Continue?" timeout 10s }')
        self.place.serve()
        ada = self.place.invite("ada")
        engine = self.place.spawn(REPRISE, "run", "job")
        run = eventually(lambda: ada.api("/runs")["items"])[0]
        ada.wait(run, lambda now: now["questions"])
        engine.terminate()
        engine.wait()
        ada.send("GET", f"/run/{run['run']}")
        run = ada.wait(run, lambda now: not any(q["mayAnswer"] for q in now["questions"]))
        self.assertGreater(run["questions"][0]["deadline"], run["started"])
        page = ada.send("GET", f"/run/{run['run']}").text
        self.assertIn("The time to answer has ended", page)
        self.assertIn("applies its failure policy", page)
        self.assertNotIn('name="answer"', page)
        refusal = ada.decide(run, "answer", 409, task="go", answer="yes")
        self.assertEqual(refusal["error"], "notAsked")
        self.assertIn("time to answer", refusal["message"])


class Offering(ServedTest):
    def test_no_button_leads_to_a_runbook_that_is_not_offered(self):
        self.place.write("job", JOB)
        self.place.write("other", JOB)
        self.place.reprise("run", "job", "--input=word=god", status=1)
        self.place.serve("--offer=other")
        bob = self.place.invite("bob", "--runbook=job")
        run = bob.api("/runs")["items"][0]["run"]
        self.assertNotRegex(bob.send("GET", f"/run/{run}").text, "Run again|Correct an input")
        self.assertNotIn("Start a runbook", bob.send("GET", "/").text)
