"""The page takes a correction wherever the command line does."""

import re

from served import ServedTest

PUT = "step put { run `echo $version >> releases` rollback `sed -i '$d' releases` }"


class CorrectionForm(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.serve()
        self.ada = self.place.invite("ada")

    def take_first_choice(self, run, **inputs):
        path = f"/run/{run['run']}/inputs"
        fields = {f"input-{name}": value for name, value in inputs.items()}
        review = self.ada.submit(path, **fields).text
        seen = re.search(r'name="seen" value="([^"]+)"', review)
        self.assertTrue(seen, review)
        answer = self.ada.submit(path, do="resume", way="0", seen=seen[1], **fields)
        self.assertEqual(answer.getheader("Location"), f"/run/{run['run']}")

    def lines(self, name):
        return (self.place.runbooks / name).read_text().split()

    def test_a_run_that_waits_at_a_question(self):
        self.place.write("job", f'input version = 1 {PUT} step go {{ confirm "Ship $version?" }}')
        run = self.ada.wait(self.ada.start("job"), lambda now: now["questions"])
        self.take_first_choice(run, version="2")
        run = self.ada.wait(run, lambda now: "Ship 2?" in str(now["questions"]))
        self.assertEqual(self.lines("releases"), ["2"])

    def test_a_run_whose_phase_has_rolled_back(self):
        gate = "step gate { check `test $version = 2` }"
        self.place.write("job", f"input version = 1 phase p {{ on failure rollback {PUT} {gate} }}")
        run = self.ada.wait(self.ada.start("job"), "failed")
        self.assertIn("/inputs", self.ada.send("GET", f"/run/{run['run']}").text)
        self.take_first_choice(run, version="2")
        self.ada.wait(run, "succeeded")
        self.assertEqual(self.lines("releases"), ["2"])

    def test_a_rewind_beyond_the_limit_of_the_last_resume(self):
        (self.place.runbooks / "hosts.csv").write_text(
            "name,reprise_connection\na,local\nb,local\n"
        )
        file = f"{self.place.runbooks}/$host"
        self.place.write(
            "job",
            f"""inventory "hosts.csv" hosts web where name != "" input version = 1
            step put on web {{ run `echo $version > {file}` rollback `rm {file}` }}
            step gate on web {{ check `test $version = 2` }}""",
        )
        run = self.ada.wait(self.ada.start("job"), "failed")
        self.place.reprise("resume", "job", "--limit=a", status=1)
        self.take_first_choice(run, version="2")
        self.ada.wait(run, "succeeded")
        self.assertEqual(self.lines("a") + self.lines("b"), ["2", "2"])
