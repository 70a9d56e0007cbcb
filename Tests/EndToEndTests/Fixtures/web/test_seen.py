"""A decision applies to exactly what the person saw."""

import html
import re
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode

from served import REPRISE, ServedTest, eventually


class SeenTest(ServedTest):
    def setUp(self):
        super().setUp()
        self.files = self.place.runbooks
        self.place.serve()
        self.ada = self.place.invite("ada")

    def now(self, run):
        return self.ada.api(f"/runs/{run['run']}")

    def asking(self, run, *texts):
        return self.ada.wait(run, lambda now: tuple(q["text"] for q in now["questions"]) == texts)

    def page(self, path):
        return self.ada.send("GET", path).text

    def form(self, page, route):
        """The address and the hidden fields of the page's first form for this route."""
        action, body = re.search(rf'action="([^"]*/{route})">(.*?)</form>', page, re.S).groups()
        fields = re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', body)
        return action, {name: html.unescape(value) for name, value in fields}

    def submit(self, form, **fields):
        action, hidden = form
        body = urlencode({**hidden, **fields})
        return self.ada.send("POST", action, body, {"Origin": self.place.url})


class Takeovers(SeenTest):
    def take_over_slowly(self):
        """A new owner reads its secrets between taking the lock and journaling its epoch."""
        wait = f"cd {self.files}; touch reading; while test -e hold; do sleep 0.1; done"
        self.place.write(
            "asks",
            f"""secret token from command `{wait}; echo 12345678`
            step go {{ confirm "Go?" }}
            step use {{ check `test -n "$token"` }}""",
        )
        self.place.reprise("run", "asks", status=75)
        (self.files / "reading").unlink()
        (self.files / "hold").touch()
        self.place.spawn(REPRISE, "resume", "asks", "--wait-for-answers")
        eventually((self.files / "reading").exists)
        return self.now(self.place.runs()[0])

    def test_a_form_from_during_a_takeover_works_after_it(self):
        run = self.take_over_slowly()
        page = self.page(f"/run/{run['run']}")
        (self.files / "hold").unlink()
        self.ada.wait(run, lambda now: now["state"] == "running")
        answered = self.submit(self.form(page, "answer"), answer="yes")
        self.assertEqual(answered.headers["Location"], f"/run/{run['run']}")
        self.ada.wait(run, "succeeded")
        self.assertIn("is taking it over", page)

    def test_an_answer_during_a_takeover_waits_for_it_or_is_refused(self):
        run = self.take_over_slowly()
        refused = self.ada.decide(run, "answer", 409, task="go", answer="yes")
        self.assertIn("still taking the run over", refused["message"])
        with ThreadPoolExecutor() as pool:
            answer = pool.submit(self.ada.decide, run, "answer", task="go", answer="yes")
            (self.files / "hold").unlink()
            answer.result()
        self.ada.wait(run, "succeeded")
