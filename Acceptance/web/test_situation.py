"""The API and the page say what failed and what is still changed."""

from served import ServedTest


class Situation(ServedTest):
    def test_a_failure_names_its_remedy_and_the_change_that_is_still_in_effect(self):
        place = self.place
        place.write(
            "work",
            """step pause { run `touch paused` rollback at end `rm paused` }
            step work { check `test -e fixed` else "create the file" }""",
        )
        place.reprise("run", "work", status=1)
        place.serve()
        ada = place.invite("ada")
        run = ada.wait(place.runs()[0], "failed")
        self.assertEqual(
            run["failures"],
            [
                {
                    "task": "work",
                    "reason": "the check failed",
                    "isRollback": False,
                    "remedy": "create the file",
                }
            ],
        )
        self.assertEqual((run["notUndoneYet"], run["notAppliedYet"]), (["pause"], []))
        listed = ada.items("/runs")[0]
        self.assertEqual({name: run[name] for name in listed}, listed)
        self.assertIn("Not undone yet", ada.send("GET", f"/run/{run['run']}").text)

        (place.runbooks / "fixed").touch()
        ada.decide(run, "resume")
        run = ada.wait(run, "succeeded")
        self.assertEqual((run["failures"], run["notUndoneYet"]), ([], []))

    def test_a_step_that_is_skipped_after_its_action_failed_is_named(self):
        place = self.place
        place.write(
            "work", "input wanted = true step tune when wanted { run `false` rollback `true` }"
        )
        place.reprise("run", "work", status=1)
        place.reprise("resume", "--adopt", "--input", "wanted=false", "--yes")
        place.serve()
        run = place.invite("ada").wait(place.runs()[0], "succeeded")
        self.assertEqual(run["leftHalfDone"], ["tune"])
