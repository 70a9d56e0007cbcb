"""Afterwards, the commands, the report, the page and the API all tell what has happened."""

import json
import re

from served import ServedTest

HEALTH = "check `printf '%s\\n' 'disk: OK' 'replication: BROKEN'; test -e well`"
ROLLOUT = """inventory "hosts.txt" hosts web where name != ""
rolling web by 1 {
  step install on web { run `true` rollback `true` }
  step healthy on web { check `test "$host" != web-2` else "restart $host" } }"""
DEPLOY = """input pages = 42
step prepare { run `true` rollback `true` }
step start { run `test $pages = 7 || { echo "no room for $((pages * 100))" >&2; exit 3; }`
  rollback anytime `true` }"""


def words(page):
    return " ".join(re.sub(r"<[^>]*>", " ", page.text).split())


class IncidentTests(ServedTest):
    def fail_at_the_second_of_five_hosts(self):
        rows = "".join(f"web-{number},local\n" for number in range(1, 6))
        (self.place.runbooks / "hosts.txt").write_text("name,reprise_connection\n" + rows)
        self.place.write("job", ROLLOUT)
        self.place.reprise("run", "job", status=1)
        return self.place.runs()[0]["run"]

    def test_a_failed_check_shows_more_than_its_first_line(self):
        self.place.write("job", f"step healthy {{ {HEALTH} }}")
        self.assertIn("replication: BROKEN ", self.place.reprise("run", "job", status=1))
        (self.place.runbooks / "well").touch()
        self.place.reprise("resume", "job")
        for command in (["logs", "job", "healthy"], ["history", "job"], ["report", "job"]):
            self.assertIn("replication: BROKEN", self.place.reprise(*command).split("test -e")[-1])

    def test_a_check_stays_out_of_the_streams_of_an_action(self):
        self.place.write("job", f'step dump {{ run `echo rows` {HEALTH} no rollback "it reads" }}')
        self.place.reprise("run", "job", status=1)
        self.assertEqual(self.place.reprise("logs", "job", "dump", warnings=True), "rows\n")
        self.assertIn("dump ? replication: BROKEN", self.place.reprise("logs", "job"))

    def test_a_correction_keeps_its_cause_and_its_old_value(self):
        self.place.write("job", DEPLOY)
        self.place.reprise("run", "job", status=1)
        self.place.reprise("resume", "job", "--rewind", "--input", "pages=7", "--yes")
        report = self.place.reprise("report", "job")
        for text in (
            "no room for 4200",
            "❌ start: the action failed with exit status 3",
            "42 → 7",
        ):
            self.assertIn(text, report)
        self.place.serve()
        ada, run = self.place.invite("ada"), self.place.runs()[0]["run"]
        change = {"name": "$pages", "before": "42", "after": "7"}
        for rows in (ada.items(f"/runs/{run}/history"), ada.api(f"/runs/{run}/report")["incident"]):
            self.assertIn([change], [row.get("changes") for row in rows])
            self.assertIn(3, [row.get("exitStatus") for row in rows])
        history = ada.send("GET", f"/run/{run}/history").text
        link = re.search(r'href="([^"]*attempt=[^"]+)"', history)[1].replace("&amp;", "&")
        everything = f"/api/v1/runs/{run}/output?task=start&attempt=all"
        for path in (link, f"/run/{run}/log?step=start", everything):
            self.assertIn("no room for 4200", ada.send("GET", path).text)

    def test_each_host_keeps_its_own_cause(self):
        (self.place.runbooks / "hosts.txt").write_text(
            "name,reprise_connection\na,local\nb,local\n"
        )
        well = self.place.directory / "well"
        self.place.write(
            "job",
            f"""inventory "hosts.txt" hosts web where name != ""
            step put on web {{
              run `test $host = a && echo full || echo denied; test -e {well}` rollback `true` }}""",
        )
        self.place.reprise("run", "job", status=1)
        self.assertIn("output (b): `denied`", self.place.reprise("report", "job"))
        well.touch()
        self.place.reprise("resume", "job")
        self.assertRegex(self.place.reprise("report", "job"), r"put on b: .*\n  - output: `denied`")

    def test_a_correction_shows_no_content_of_a_file(self):
        steps = f"""step put {{ write "{self.place.directory}/key" {{ content "WORD" mode "0600" }} }}
        step healthy {{ {HEALTH} }}"""
        self.place.write("job", steps.replace("WORD", "sesame"))
        self.place.reprise("run", "job", status=1)
        self.place.write("job", steps.replace("WORD", "mellon"))
        self.place.reprise("resume", "job", "--rewind", "--yes", status=1)
        told = self.place.reprise("history", "job") + self.place.reprise("report", "job")
        self.assertIn("put, write", told)
        self.assertNotRegex(told, "sesame|mellon")

    def test_a_stopped_rollout_names_the_hosts_that_it_has_not_reached(self):
        run = self.fail_at_the_second_of_five_hosts()
        progress = "1 of 5 hosts done; 3 not reached: web-3, web-4 and web-5"
        self.assertIn(progress, self.place.reprise("show", run))
        self.assertNotIn("✓ install", self.place.reprise("show", run))
        self.assertIn(progress, self.place.reprise("report", run))
        self.place.serve()
        ada = self.place.invite("ada")
        self.assertIn(progress, words(ada.send("GET", f"/run/{run}")))
        self.assertEqual(
            ada.api(f"/runs/{run}")["rollouts"],
            [{"of": "hosts", "total": 5, "done": 1, "notReached": ["web-3", "web-4", "web-5"]}],
        )

    def test_a_failure_that_a_limit_leaves_out_stays_a_failure(self):
        run = self.fail_at_the_second_of_five_hosts()
        screen = self.place.reprise("resume", run, "--limit", "web-3", status=75)
        self.assertIn("restart web-2", screen)
        tasks = map(json.loads, self.place.reprise("show", run, "--json").splitlines())
        failed = [(task["step"], task["host"]) for task in tasks if task["state"] == "failed"]
        self.assertEqual(failed, [("healthy", "web-2")])

    def test_the_id_and_the_link_of_an_archived_run_lead_to_it(self):
        self.place.write("job", 'step act { run `echo acted` no rollback "harmless" }')
        self.place.write("other", "step look { check `true` }")
        self.place.reprise("run", "job")
        run = self.place.runs()[0]["run"]
        self.place.reprise("run", "job")
        self.place.reprise("archive", "--older-than=0s", "--to=attic")
        self.assertNotIn(run, [kept["run"] for kept in self.place.runs()])
        self.assertIn("acted", self.place.reprise("logs", run))
        self.assertIn("attic", self.place.reprise("rollback", run, status=64))
        self.place.serve()
        self.assertIn(run, words(self.place.invite("ada").send("GET", f"/run/{run}")))
        stranger = self.place.invite("bob", "--runbook", "other")
        self.assertEqual(stranger.send("GET", f"/run/{run}").status, 404)
