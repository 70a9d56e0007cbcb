"""Environments, their identity, and the provenance of their runbooks."""

import json
import subprocess

from configured import ACT, ASK, ConfiguredTest
from peers import Host

SUCCESS = 'reprise_last_success_by_environment_timestamp_seconds{runbook="%s",environment="%s"}'


class Environments(ConfiguredTest):
    def test_each_has_its_hosts_inputs_and_secrets(self):
        place = self.place
        for name in ("prod", "staging"):
            Host(place, f"{name}-1")
            (place.runbooks / "hosts.ini").rename(place.directory / f"{name}.ini")
        (place.directory / "token").write_text("of-prod\n")
        place.write(
            "db/work",
            """inventory "none.ini" hosts db where name != "" input size: int
            secret token from env "UNSET"
            step s on db { run `echo "$host $size $token" >> ~/seen` no rollback "a test" }""",
        )
        self.configure(
            "inventory = prod.ini\noffer = db/*\ninput = size=9\nsecret = token from file token",
            "inventory = staging.ini\ninput = size=1\nsecret = token from command echo of-staging",
            "[serve]\nidentity = key\nknown-hosts = known",
        )
        self.serve()
        self.run_in("staging", "db/work")
        self.ada.wait(self.start("db/work"), "succeeded")
        self.start("db/work", status=403, inputs={"size": 2})
        self.start("db/work", status=403, by=place.invite("bob", "--input=size=1"))
        self.start("db/work", "other", status=409)
        self.ada.api("/runs", {"runbook": "db/work"}, 409)
        self.assertIn("does not offer", self.run_in("prod", "incident", status=64))
        self.run_in("prod", "db/work", "--inventory=staging.ini", status=64)
        self.assertEqual(
            (place.directory / "seen").read_text(), "staging-1 1 of-staging\nprod-1 9 of-prod\n"
        )
        self.assertEqual(self.heard("db/work@staging")[0]["environment"], "staging")
        self.assertIn("prod-1", place.reprise("hosts", "db/work", "--environment=prod"))
        self.assertIn("work?environment=prod", self.ada.send("GET", "/start/db/work").text)
        listed = self.ada.send("GET", "/?environment=prod").text
        self.assertIn("size=9", listed)
        self.assertNotIn("size=1", listed)

    def test_locks_and_the_last_run_are_those_of_one_environment(self):
        place = self.place
        place.write("work", 'lock "db"\n' + ASK)
        self.run_in("prod", "work", status=75)
        self.assertNotIn("The last run", self.run_in("staging", "work", status=75))
        self.assertIn('"db@prod" is held', self.run_in("prod", "work", status=76))
        self.assertIn(
            "work@prod and work@staging", place.reprise("resume", "work", "--yes", status=64)
        )
        self.assertNotIn("has changed", place.reprise("resume", "work@prod", status=75))
        place.write("work", 'lock "db"\n' + ASK + "\nstep more { check `true` }")
        place.reprise("resume", "work@prod", "--adopt", "--yes", status=75)
        place.reprise("resume", "work@prod", "--yes")
        self.assertEqual([line.split()[1] for line in self.acted()], ["prod"])
        self.assertEqual(self.heard("done after")[0]["environment"], "prod")

    def test_a_success_hides_no_failure_in_the_metrics(self):
        for site in ("prod", "staging"):
            self.place.write(f"{site}/verify", f"step s {{ check `test {site} = staging` }}")
            self.place.reprise("run", f"{site}/verify", status=None)
            self.place.write("look", 'step s { check `test "$reprise_environment" = staging` }')
            self.run_in(site, "look", status=None)
        self.serve()
        metrics = self.metrics()
        series = [
            ("prod/verify", ""),
            ("look", "prod"),
            ("staging/verify", ""),
            ("look", "staging"),
        ]
        self.assertEqual([metrics[SUCCESS % one] > 0 for one in series], [False, False, True, True])
        self.assertEqual(metrics['reprise_runs{runbook="verify",state="failed"}'], 1)

    def test_an_adoption_takes_the_present_values_and_shows_no_webhook(self):
        place = self.place
        place.write(
            "work",
            'input db = "" step s { run `test $db = new; echo $db > acted` rollback `true` }',
        )
        self.configure("input = db=old")
        self.run_in("prod", "work", status=1)
        self.configure("input = db=new")
        place.reprise("resume", "--adopt", "--yes")
        self.assertEqual(self.acted(), ["new"])
        self.assertNotIn("--input", place.reprise("rollback", "work"))
        self.serve("--offer=work")
        self.assertNotIn(
            self.chat.url, json.dumps(self.ada.items(f"/runs/{place.runs()[0]['run']}/events"))
        )
        self.start("incident", status=404)
        self.ada.api("/runs", {"runbook": "work"}, 409)

    def test_forms_show_what_a_run_gets_but_no_command_of_the_configuration(self):
        self.place.write(
            "work", 'input db = "" secret t from env "T" step s { check `test "$db" = "$t"` }'
        )
        self.configure("input = db=live\nsecret = t from command echo OLDPW")
        self.run_in("prod", "work", "--input=db=scratch", status=1)
        self.configure("input = db=live\nsecret = t from command echo NEWPW")
        self.serve()
        run = self.place.runs()[0]["run"]
        correction = self.ada.submit(f"/run/{run}/inputs").text
        self.assertNotIn("PW", correction)
        self.assertIn("configured command", correction)
        again = self.ada.send("GET", f"/start/work?environment=prod&from={run}").text
        self.assertIn("this one gets: live", again)

    def test_a_rollback_sees_later_runs_of_another_environment_on_its_hosts(self):
        Host(self.place, "db-1")
        self.place.write("work", 'inventory "hosts.ini" hosts db is "db-1" lock "x" on db\n' + ACT)
        for name in ("prod", "staging"):
            self.run_in(name, "work", "--identity=key", "--known-hosts=known")
        self.assertIn("work@staging", self.place.reprise("rollback", "work@prod", status=75))
        self.assertEqual(len(self.acted()), 2)

    def test_a_value_that_no_runbook_takes_is_named(self):
        place = self.place
        self.configure("input = base=live")

        def said(command):
            return place.reprise(command, "work", "--environment=prod", warnings=True)

        place.write("work", 'input renamed = "test" step s { check `test $renamed` }')
        for command in ("plan", "run"):
            self.assertIn("input `base`", said(command))
        place.write("other", "input base: string step s { check `test $base` }")
        self.assertNotIn("input `base`", said("run"))

    def test_an_adoption_names_it_too(self):
        place = self.place
        self.configure("input = base=live")
        text = 'input base = "test" step go { confirm "Go?" } step s { check `test $base` }'
        place.write("db/work", text)
        self.run_in("prod", "db/work", status=75)
        place.write("db/work", text.replace("base", "renamed"))
        self.assertIn("prod sets the input `base`", place.reprise("resume", "--adopt", status=75))
        place.write("other", text)
        self.assertNotIn("prod sets", place.reprise("resume", "--adopt", status=75))

    def git(self, *words):
        git = ["git", "-c", "user.name=t", "-c", "user.email=t@example.org", *words]
        return subprocess.check_output(git, cwd=self.place.runbooks, text=True).strip()

    def recorded(self, run="work@prod"):
        report = json.loads(self.place.reprise("report", run, "--format=json"))
        return report["commit"], report["modified"]

    def test_only_committed_runbooks(self):
        place = self.place
        self.configure("committed-only")
        place.write("work", ASK)
        self.assertIn("no commit", self.run_in("prod", "work", status=64))
        (place.directory / "uploaded").touch()
        self.git("init", "-q", "..")
        self.git("add", ".", "../uploaded")
        self.git("commit", "-qm1")
        (place.runbooks / "notes").touch()
        self.run_in("prod", "work", status=75)
        self.assertEqual(self.recorded(), (self.git("rev-parse", "HEAD"), False))

        place.write("work", ASK.replace("Go?", "Really?"))
        self.run_in("staging", "work", status=75)
        self.assertEqual(self.recorded("work@staging"), (self.git("rev-parse", "HEAD"), True))
        self.run_in("prod", "work", "--yes", status=64)
        place.reprise("plan", "work", "--environment=prod", status=64)
        place.reprise("resume", "work@prod", "--adopt", "--yes", status=64)
        self.git("update-index", "--assume-unchanged", "work.runbook")
        self.run_in("prod", "work", "--yes", status=64)
        self.git("update-index", "--no-assume-unchanged", "work.runbook")
        self.git("commit", "-qam2")
        place.reprise("resume", "work@prod", "--adopt", "--yes", status=75)
        self.assertEqual(self.recorded(), (self.git("rev-parse", "HEAD"), False))

        (place.directory / "uploaded").write_text("edited")
        self.run_in("prod", "work", "--yes", status=64)
        self.git("commit", "-qam3")
        place.write("untracked", ACT)
        self.run_in("prod", "untracked", status=64)
        (place.runbooks / "site.runbook").write_text("shell `true`\n")
        self.run_in("prod", "work", "--yes", status=64)
        self.assertEqual(self.acted(), [])

    def test_a_clean_submodule_is_committed(self):
        place = self.place
        self.configure("committed-only")
        (place.directory / "shared").mkdir()
        (place.directory / "shared/x.runbook").write_text("part x { step s { check `true` } }")
        place.write("work", "use x")
        for words in (["init", "-q"], ["add", "."], ["commit", "-qm1"]):
            self.git("-C", "../shared", *words)
        self.git("init", "-q")
        shared = str(place.directory / "shared")
        self.git("-c", "protocol.file.allow=always", "submodule", "-q", "add", shared, "parts")
        self.git("add", ".")
        self.git("commit", "-qm1")
        (place.runbooks / "parts/notes").touch()
        self.run_in("prod", "work")
        self.git("config", "submodule.parts.ignore", "all")
        (place.runbooks / "parts/x.runbook").write_text("part x { step s { check `:` } }")
        self.run_in("prod", "work", status=64)
