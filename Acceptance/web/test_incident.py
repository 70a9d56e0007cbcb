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
    def inventory(self, *hosts):
        """Returns the lines that declare these local hosts as `web`."""
        rows = "".join(f"{host},local\n" for host in hosts)
        (self.place.runbooks / "hosts.txt").write_text("name,reprise_connection\n" + rows)
        return 'inventory "hosts.txt" hosts web where name != ""\n'

    def report(self):
        """The sections of the report by their headings."""
        head, *sections = self.place.reprise("report", "job").split("\n### ")
        parts = (section.partition("\n") for section in sections)
        return {"": head, **{heading: text.strip() for heading, _, text in parts}}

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

    def test_a_failed_check_follows_its_action_on_standard_error(self):
        self.place.write("job", f'step dump {{ run `echo rows` {HEALTH} no rollback "it reads" }}')
        self.place.reprise("run", "job", status=1)
        self.place.reprise("resume", "job", status=1)
        found = "dump ? disk: OK\ndump ? replication: BROKEN\n"
        self.assertEqual(self.place.reprise("logs", "job", "dump"), "rows\n")
        self.assertEqual(
            self.place.reprise("logs", "job", "dump", warnings=True), "rows\n" + found * 2
        )
        self.assertIn("dump ? replication: BROKEN", self.place.reprise("logs", "job"))

    def test_the_output_of_every_check_can_be_read(self):
        self.place.write("job", "step look { check `echo well` check `seq 30000; false` }")
        self.place.reprise("run", "job", status=1)
        log = self.place.reprise("logs", "job")
        self.assertNotIn("well", log)
        self.assertIn("bytes of this stream are kept]", log)
        self.assertIn("look ? well", self.place.reprise("logs", "job", "--checks"))
        self.assertEqual(self.place.reprise("logs", "job", "--json"), "")
        lines = self.place.reprise("logs", "job", "--json", "--checks").splitlines()
        self.assertEqual(
            [(row["answer"], row["text"][:4], "isCut" in row) for row in map(json.loads, lines)],
            [("holds", "well", False), ("doesNotHold", "1\n2\n", True)],
        )

    def test_the_log_of_a_step_that_a_rewind_has_removed_names_its_hosts(self):
        head = self.inventory("a", "b") + "step first on web { run `true` rollback `true` }\n"
        old = "step old on web { run `echo acted` check `echo sick; false` rollback `echo back` }"
        self.place.write("job", head + old)
        self.place.reprise("run", "job", status=1)
        self.place.write("job", head)
        self.place.reprise("resume", "job", "--rewind", "--yes")
        self.assertCountEqual(
            self.place.reprise("logs", "job", "old").splitlines(),
            [f"old@{host} {line}" for host in "ab" for line in ("| acted", "? sick", "| back")],
        )

    def test_the_report_opens_with_a_failure_that_a_resume_has_overcome(self):
        action = "run `test -e room || { echo 'orders is' full >&2; exit 3; }`"
        self.place.write("job", f'step schema "Migrate" {{ {action} no rollback "compatible" }}')
        self.place.reprise("run", "job", status=1)
        (self.place.runbooks / "room").touch()
        self.place.reprise("resume", "job")
        parts = self.report()
        self.assertEqual(list(parts)[1:4], ["What failed", "What people did", "What remains"])
        self.assertIn("**Of that, stopped**", parts[""])
        self.assertRegex(parts["What failed"], "Migrate.*exit status 3\n.*orders is full")
        self.assertIn("state now: done", parts["What failed"])
        self.assertIn("schema “Migrate”: retried, by ", parts["What people did"])
        self.assertEqual(parts["What remains"], "Nothing.")

    def test_the_report_says_what_a_failed_rollback_has_left(self):
        self.place.write(
            "job",
            self.inventory("a", "b")
            + """step silence { run `true` rollback `true` }
            step upgrade on web { run `true` rollback `test $host = a` }""",
        )
        self.place.reprise("run", "job")
        self.place.reprise("rollback", "job", "--yes", status=1)
        parts = self.report()
        self.assertRegex(parts["What people did"], r"\A.*: rollback started, by .*\Z")
        self.assertNotIn("Resumed", parts[""])
        self.assertEqual(
            parts["What remains"].splitlines(),
            [
                "- **Its rollback has failed**: upgrade (b)",
                "- **Not undone**: silence",
                "- **Not undone**: upgrade (b)",
                f"- **How to go on**: `reprise show {self.place.runs()[0]['run']}`",
            ],
        )

    def test_the_report_names_the_work_that_a_correction_has_kept(self):
        steps = """input port = 443
        step firewall { run `echo $port` rollback `true` }
        step reload { run `test $port = 8443` rollback anytime `true` }"""
        self.place.write("job", steps)
        self.place.reprise("run", "job", status=1)
        keep = ["--input=port=8443", "--adopt", "--accept=firewall", "--yes"]
        self.place.reprise("resume", "job", *keep)
        parts = self.report()
        for view in (parts["What people did"], self.place.reprise("history", "job")):
            self.assertIn("earlier work kept, not undone: firewall and reload, by ", view)
            self.assertIn("input corrected, by ", view)
        self.assertIn(
            "and not repeated**: firewall\n  - old value of $port: `443`\n- ", parts["What remains"]
        )
        self.assertIn("the earlier attempt was not undone**: reload", parts["What remains"])

    def test_the_report_credits_no_host_with_the_items_of_another(self):
        step = "step fill on web { run `test $host$table != by` rollback anytime `true` }"
        loops = f'rolling web by 1 {{ for table in ["x", "y"] {{ {step} }} }}'
        self.place.write("job", self.inventory("a", "b") + loops)
        self.place.reprise("run", "job", status=1)
        parts = {name: text.replace("\\", "") for name, text in self.report().items()}
        self.assertIn("❌ fill (b) [y]", parts["What failed"])
        self.assertIn("in place**: fill [x] and [y] (a); [x] (b)", parts["What remains"])
        self.assertIn("| fill [x] | b | ✅ done |", parts["What was done"])

    def test_a_correction_lists_all_that_it_has_changed(self):
        def write(word):
            steps = [f"step s{number} {{ check `echo {word}{number}` }}" for number in range(45)]
            twins = [f"step {name} {{ check `echo {word}` }}" for name in ("one", "two")]
            self.place.write("job", "\n".join([f"step healthy {{ {HEALTH} }}", *twins, *steps]))

        write("old")
        self.place.reprise("run", "job", status=1)
        write("new")
        self.place.reprise("resume", "job", "--adopt", "--yes", status=1)
        history = self.place.reprise("history", "job")
        self.assertEqual(history.count(" → "), 46)
        self.assertIn("one and two, check", history)
        self.assertIn("and 6 more: `reprise history ", self.report()["What people did"])

    def test_the_report_has_the_cause_of_the_last_of_many_failures(self):
        step = """step fill { run `test $item = 60 && echo rare || echo usual; test -e well`
          rollback anytime `true` }"""
        items = ", ".join(f'"{number}"' for number in range(1, 61))
        self.place.write("job", f"for item in [{items}] {{ on failure continue {step} }}")
        self.place.reprise("run", "job", status=1)
        self.assertIn("output: `rare`", self.report()["What failed"])

    def test_a_report_of_the_runbook_tells_the_same(self):
        self.place.write("job", f'report "{self.place.directory}/told.md"\n' + DEPLOY)
        self.place.reprise("run", "job", status=1)
        self.place.reprise("resume", "job", "--rewind", "--input", "pages=7", "--yes")
        told = (self.place.directory / "told.md").read_text()
        self.assertIn("no room for 4200", told)
        self.assertIn("42 → 7", told)

    def test_the_error_that_has_caused_a_rewind_stays_on_the_page(self):
        self.place.write("job", DEPLOY.replace("anytime", "").replace("$pages = 7", "-e fixed"))
        self.place.serve()
        ada = self.place.invite("ada")
        run = ada.wait(ada.start("job"), "failed")
        (self.place.runbooks / "fixed").touch()
        ada.decide(run, "rewind", task="prepare")
        ada.wait(run, "succeeded")
        for path in (
            f"/run/{run['run']}/log?step=start",
            f"/api/v1/runs/{run['run']}/output?task=start&attempt=all",
        ):
            self.assertIn("no room for 4200", ada.send("GET", path).text)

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
        parts = self.report()
        self.assertIn("healthy on web-2: left for later with --limit", parts["What people did"])
        self.assertIn("**Still failed**: healthy (web-2)", parts["What remains"])

    def test_a_host_that_a_limit_leaves_out_is_nowhere_called_retried(self):
        run = self.fail_at_the_second_of_five_hosts()
        screen = self.place.reprise("resume", run, "--limit", "web-3", status=75)
        self.assertRegex(screen, "healthy.*web-2.*: left for later with --limit")
        self.assertNotIn("retried", screen)
        decisions = json.loads(self.place.reprise("report", run, "--format=json"))["decisions"]
        self.assertEqual([(d["decision"], d["host"]) for d in decisions], [("deferred", "web-2")])
        self.place.serve()
        page = words(self.place.invite("ada").send("GET", f"/run/{run}"))
        self.assertIn("left for later healthy", page)
        self.assertNotIn("retried", page)

    def test_the_end_of_a_limit_is_no_detachment(self):
        run = self.fail_at_the_second_of_five_hosts()
        self.place.reprise("resume", run, "--limit", "web-3", status=75)
        for view in (self.report()["What happened"], self.place.reprise("history", run)):
            self.assertIn("stopped: the hosts outside --limit are pending", view)
            self.assertNotIn("stopped: detached", view)

    def test_the_table_of_tests_has_the_error_of_a_failed_check(self):
        self.place.write("job", f"step healthy {{ {HEALTH} }}")
        self.place.reprise("run", "job", status=1)
        self.assertRegex(self.report()["Tests"], r"❌[^⏎]*\| `?replication: BROKEN")

    def test_a_denied_question_waits_for_nobody(self):
        self.place.write("job", 'step sure { confirm "Drop the tables?" }')
        self.place.reprise("run", "job", status=75)
        self.place.reprise("approve", "job", "sure", "--deny")
        self.assertIn("| ❌ denied by ", self.report()["What was done"])
        self.place.reprise("resume", "job", status=75)
        self.assertIn("| ? waiting for a person |", self.report()["What was done"])

    def test_a_closed_run_has_no_open_question(self):
        self.place.write("job", 'step sure { confirm "Drop the tables?" }')
        self.place.reprise("run", "job", status=75)
        self.assertIn("\n? sure", self.place.reprise("show", "job"))
        self.place.reprise("close", "job")
        self.assertIn("\n· sure", self.place.reprise("show", "job"))
        self.assertNotIn("How to go on", self.place.reprise("report", "job"))

    def test_the_report_of_an_unfinished_run_says_how_to_go_on(self):
        run = self.fail_at_the_second_of_five_hosts()
        last = self.report()["What remains"].splitlines()[-1]
        self.assertEqual(last, f"- **How to go on**: `reprise show {run}`")

    def test_the_timeline_ends_with_a_partial_rollback(self):
        self.place.write(
            "job",
            f"""step migrate {{ run `true` no rollback "compatible" }}
            step install {{ run `true` rollback `true` }} step healthy {{ {HEALTH} }}""",
        )
        self.place.reprise("run", "job", status=1)
        self.place.reprise("rollback", "job", "--yes")
        self.assertRegex(self.report()["What happened"], r": run partly rolled back\Z")
        self.assertIn("run partly rolled back", self.place.reprise("history", "job"))
        self.place.serve()
        run, ada = self.place.runs()[0]["run"], self.place.invite("ada")
        for path in (f"/run/{run}/history", f"/api/v1/runs/{run}/history"):
            self.assertIn("run partly rolled back", ada.send("GET", path).text)

    def test_the_api_has_what_a_failed_check_has_printed_after_a_resume(self):
        self.place.write("job", "step healthy { check `seq 100; test -e fixed` }")
        self.place.reprise("run", "job", status=1)
        (self.place.runbooks / "fixed").touch()
        self.place.reprise("resume", "job")
        self.place.serve()
        path = f"/api/v1/runs/{self.place.runs()[0]['run']}/output?task=healthy&stream=check"
        printed = self.place.invite("ada").send("GET", path).text
        self.assertEqual(printed.split(), [str(n) for n in range(1, 101)])

    def test_the_table_counts_the_attempts_before_a_rewind(self):
        self.place.write("job", DEPLOY)
        self.place.reprise("run", "job", status=1)
        self.place.reprise("resume", "job", "--rewind", "--input", "pages=7", "--yes")
        table = self.report()["What was done"]
        self.assertRegex(table, r"\| prepare \|.*\| 1 \|\n\| start \|.*\| 2 \|\Z")

    def test_an_output_names_all_the_hosts_that_have_printed_it(self):
        self.place.write(
            "job",
            self.inventory("a", "b")
            + """step same on web { run `test -e $host.1 || { touch $host.1; echo full; false; }`
              retry 2 every 1ms rollback anytime `true` }
            step alike on web { run `test -e $host.2 || { touch $host.2; echo "no $host"; false; }`
              retry 2 every 1ms rollback anytime `true` }""".replace(
                "$host.", f"{self.place.directory}/$host."
            ),
        )
        self.place.reprise("run", "job")
        failed = self.report()["What failed"]
        self.assertIn("output (a and b): `full`", failed)
        self.assertRegex(failed, r"output \((a; similar on b\): `no a`|b; similar on a\): `no b`)")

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
