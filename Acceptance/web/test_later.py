"""`run --at` starts a run once, later, as docs/guide/later.md says.

RECORD=VERSION saves two queued runs of the current program as a fixture. It needs faketime.
"""

import json
import os
import re
import subprocess
import time
from datetime import datetime

import pytest
from configured import ACT, ASK, FROZEN
from saved_state import FIXTURES, load, save
from served import REPRISE, eventually
from test_pipeline import ASK as ASK_VERSION
from test_pipeline import STEPS, VERSION, Job, RemoteTest, deployed
from test_windows import window

STORED = FIXTURES / "deferred"
FAR = "2999-03-01T02:00:00Z"
# No server starts such a run, so a test can take its time before it starts a standby.
FOR_STANDBY = ("--queue", "--for=annex")


def ahead(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + seconds))


def seconds(text):
    return datetime.fromisoformat(text).timestamp()


class LaterTest(RemoteTest):
    def queue(self, runbook, *words, at=None, environment="prod"):
        """Without a time, it is due as soon as the command can queue it."""
        for lead in (2, 5, 30):
            said = self.run_in(
                environment, runbook, f"--at={at or ahead(lead)}", "--json", *words, status=None
            )
            if "has passed" not in said:
                break
        self.assertTrue(said.startswith("{"), said)
        return json.loads(said)

    def now(self, run):
        return next(now for now in self.place.runs() if now["run"] == run["run"])

    def standby(self):
        self.place.spawn(REPRISE, "standby", "--serves=annex")

    def history(self, run):
        return self.place.reprise("history", run["run"])

    def stays_stopped(self, run, why):
        """Returns once the receivers have heard why."""

        def told():
            texts = [message["text"] for message in self.chat.messages]
            return [text for text in texts if run["run"] in text and "stopped" in text]

        self.assertIn(why, eventually(told, 40)[0])
        self.assertNotIn("startsAt", self.ada.wait(run, "stopped"))


class Queued(LaterTest):
    def test_it_is_listed_and_only_cancel_takes_it_off_the_queue(self):
        self.place.write("work", ACT)
        self.serve()
        ci = self.token("ci", "--role=start,operate")
        self.remote(ci, "run", "work", "--environment=prod", f"--at={FAR}").exits()
        run = self.latest()
        name = run["run"]
        self.assertEqual((run["reason"], seconds(run["startsAt"])), ("queued", seconds(FAR)))
        self.remote(ci, "runs", TZ="UTC").exits().says("queued for 2999-03-01 02:00")
        self.assertRegex(self.ada.send("GET", "/").text, rf"(?s){name}.*queued|queued.*{name}")
        self.assertIn("2999-03-01 02:00", self.ada.send("GET", f"/run/{name}").text)

        for command, status in (("resume", 64), ("rollback", 64), ("stop", 75)):
            self.remote(ci, command, name).exits(status).says(f"reprise cancel {name}")
            self.ada.decide(self.ada.api(f"/runs/{name}"), command, 409)
        self.assertEqual((self.acted(), self.now(run)), ([], run))

        self.remote(ci, "cancel", name).exits()
        self.assertNotIn("startsAt", self.ada.wait(run, "cancelled"))
        self.assertEqual(self.acted(), [])
        self.remote(ci, "resume", name).exits()
        self.assertEqual(self.acted(), ["ci prod"])

    def test_it_survives_a_killed_server_and_edits_but_reads_its_secret_then(self):
        place = self.place
        action = 'echo "$version $host $word" >> HERE/acted'.replace("HERE", str(place.runbooks))
        place.write(
            "work",
            f"""{VERSION} inventory "hosts.csv" hosts web where name != ""
            secret word from file "word"
            step act on web {{ run `{action}` rollback `true` }}""",
        )
        (place.runbooks / "hosts.csv").write_text("name,reprise_connection\na,local\n")
        (place.runbooks / "word").write_text("earlier")
        self.serve()
        run = self.queue("work", "--input=version=1", at=ahead(6))
        self.kill_server()
        place.write("work", ACT)
        (place.runbooks / "hosts.csv").write_text("name,reprise_connection\nb,local\n")
        (place.runbooks / "word").write_text("later")
        self.serve()
        self.ada.wait(run, "succeeded")
        self.assertEqual(self.acted(), ["1 a later"])
        began = (place.runbooks / "acted").stat().st_mtime
        self.assertGreaterEqual(began, seconds(run["startsAt"]))

    def test_a_cancelled_run_does_not_start_at_its_time(self):
        self.place.write("work", ACT)
        self.place.write("other", ACT)
        cancelled = self.queue("work")
        self.place.reprise("cancel", cancelled["run"])
        other = self.queue("other", environment="staging")
        self.serve()
        self.ada.wait(other, "succeeded")
        self.assertEqual(self.now(cancelled)["state"], "cancelled")
        self.assertEqual([line.split()[1] for line in self.acted()], ["staging"])

    def test_the_api_takes_only_a_time_with_an_offset_or_the_window(self):
        self.place.write("work", ACT)
        self.serve()
        for at in ("02:00", "2999-03-01 02:00", "soon"):
            self.start("work", at=at, status=400)
        self.assertEqual(self.place.runs(), [])
        run = self.start("work", at="2999-03-01T03:00+01:00")
        self.assertEqual(seconds(run["startsAt"]), seconds(FAR))
        self.ada.wait(self.start("work", "staging", at="window"), "succeeded")
        self.assertEqual(self.acted(), ["ada staging"])

    def test_window_is_the_next_opening(self):
        self.place.write("work", ACT)
        day = ahead(10 * 86400)[:10]
        self.configure(window(2, 3), f"window = 02:00-03:00\nfreeze = 2000-01-01 to {day}")
        opening = re.search(r"window = (\d\d:\d\d)", self.file.read_text())[1]
        due = self.queue("work", at="window")["startsAt"]
        self.assertEqual(due[11:19], opening + ":00")
        self.assertAlmostEqual(seconds(due), time.time() + 7200, delta=600)
        due = self.queue("work", at="window", environment="staging")["startsAt"]
        self.assertEqual(seconds(due), seconds(day + "T02:00Z") + 86400)
        self.assertIn("--environment", self.place.reprise("run", "work", "--at=window", status=64))

    def test_a_mistake_is_refused_now(self):
        self.place.write("work", "input n: int = 1 step a { check `test $n` }")
        self.place.write("typed", "secret word from prompt step a { check `test $word` }")
        self.configure("freeze = 2999-01-01 to 2999-12-31: audit", FROZEN)
        self.assertIn("audit", self.run_in("prod", "work", f"--at={FAR}", status=76))
        self.run_in("staging", "work", "--at=window", status=76)
        self.run_in("prod", "work", "--at=02:00", "--input=n=one", status=64)
        self.run_in("prod", "work", "--at=02:00", "--yes", status=64)
        self.assertIn("prompt", self.run_in("prod", "typed", "--at=02:00", status=64))
        self.assertEqual(self.place.runs(), [])
        # It does not matter that the environment is closed now.
        self.queue("work", at=FAR, environment="staging")


class Times(LaterTest):
    def setUp(self):
        super().setUp()
        self.place.write("work", ACT)

    def test_a_time_is_on_the_clock_of_the_caller(self):
        self.place.environment["TZ"] = "America/New_York"
        self.serve()
        for at, due, shown in (
            ("2999-03-01 02:00", "2999-03-01T01:00Z", "2999-03-01 02:00 UTC+1"),
            ("2999-07-01 02:00", "2999-07-01T00:00Z", "2999-07-01 02:00 UTC+2"),
            ("2999-03-01T02:00-03:30", "2999-03-01T05:30Z", "2999-03-01 06:30 UTC+1"),
        ):
            words = ["run", "work", "--environment=prod", "--at", at]
            self.remote(self.ada.token, *words, TZ="Europe/Paris").exits().says(shown)
            self.assertEqual(seconds(self.latest()["startsAt"]), seconds(due))

    def test_a_time_without_a_date_is_the_next_one(self):
        self.place.environment["TZ"] = "UTC"
        for hours, expected in ((1, 1), (-1, 23)):
            due = self.queue("work", at=ahead(hours * 3600)[11:16])["startsAt"]
            self.assertAlmostEqual(seconds(due), time.time() + expected * 3600, delta=600)

    def test_a_time_that_is_not_one_instant_ahead_is_refused(self):
        self.place.environment["TZ"] = "Europe/Paris"
        for at, why in (
            ("2999-03-31 02:30", "does not exist"),
            ("2999-10-27 02:30", "comes twice"),
            ("2001-01-01 02:00", "has passed"),
            *((at, "--at") for at in ("", "soon", "2", "25:00", "02:60", "2999-02-30 02:00")),
        ):
            self.assertIn(why, self.run_in("prod", "work", "--at", at, status=64), at)
        self.assertEqual(self.place.runs(), [])
        due = self.queue("work", at="2999-10-27T02:30+01:00")["startsAt"]
        self.assertEqual(seconds(due), seconds("2999-10-27T01:30Z"))


class Beforehand(LaterTest):
    def answer(self, way, guest, run, answer):
        name = run["run"]
        if way == "command":
            words = ["approve", name, "go"] + ["--deny"] * (answer == "no")
            self.remote(guest.token, *words).process.wait(40)
            return
        fields = {"task": "go", "answer": answer, "seen": guest.api(f"/runs/{name}")["revision"]}
        if way == "page":
            guest.submit(f"/run/{name}/answer", f"/run/{name}", **fields)
        else:
            guest.send("POST", f"/api/v1/runs/{name}/answer", json.dumps(fields))

    def test_the_run_takes_an_answer_from_the_command_the_page_and_the_api(self):
        self.serve()
        runs = {}
        for way in ("command", "page", "api"):
            for answer in ("yes", "no"):
                name = f"{way}-{answer}"
                action = f"step act {{ run `echo {name} >> acted` rollback `true` }}"
                self.place.write(name, 'step go { confirm "Go?" }' + action)
                run = runs[way, answer] = self.queue(name, *FOR_STANDBY)
                self.answer(way, self.ada, run, answer)
        self.assertEqual(self.acted(), [])
        self.standby()
        for (_, answer), run in runs.items():
            self.ada.wait(run, lambda now: "startsAt" not in now and "." not in now["revision"])
            word, taken = ("approved", "confirmed") if answer == "yes" else ("denied", "denied")
            self.assertRegex(
                self.history(run),
                rf"(?s)\d\d:\d\d:\d\d +go +{word} beforehand, by ada.* go +{taken}, by ada",
            )
        self.assertEqual(sorted(self.acted()), ["api-yes", "command-yes", "page-yes"])

    def test_receivers_are_not_asked_a_question_that_has_its_answer(self):
        self.place.write("work", ASK)
        self.place.reprise("approve", self.queue("work")["run"], "go")
        self.serve()
        self.heard("done")
        self.assertEqual([m["text"] for m in self.chat.messages if "❓" in m["text"]], [])

    def test_the_same_people_may_answer_as_otherwise(self):
        self.place.write("work", 'step go { confirm "Go?" by another }' + ACT)
        self.serve()
        run = self.start("work", at=FAR)
        operator = self.place.invite("eve", "--role=start,operate")
        for way in ("command", "page", "api"):
            for guest in (self.ada, operator):
                self.answer(way, guest, run, "yes")
        self.assertNotIn("beforehand", self.history(run))
        self.answer("page", self.place.invite("bob", "--role=approve"), run, "yes")
        self.assertIn("Approved by bob", self.place.reprise("show", run["run"]))

    def test_only_a_question_that_is_known_already_can_be_answered(self):
        self.place.write(
            "work",
            f"""{VERSION} input tenants = ["a", "b"]
            {ASK_VERSION}
            step find {{ output leader from `echo a` }}
            step switch {{ confirm "Leave $leader?" }}
            for tenant in tenants {{ step each {{ confirm "Next?" }} }}""",
        )
        self.serve()
        name = self.queue("work", "--input=version=7", at=FAR)["run"]
        shown = self.place.reprise("show", name)
        self.assertIn("Release 7?", shown)
        self.assertRegex(shown, "will have to answer then: .*switch.*each")
        for step in ("switch", "each"):
            self.assertIn("beforehand", self.place.reprise("approve", name, step, status=64))
        self.assertEqual([q["task"] for q in self.ada.api(f"/runs/{name}")["questions"]], ["go"])

    def test_it_asks_again_if_a_file_to_upload_has_changed(self):
        source, target = self.place.runbooks / "app.conf", self.place.directory / "app.conf"
        source.write_text("approved\n")
        self.place.write(
            "push", f'step go {{ confirm "Push?" }} step put {{ upload "app.conf" to "{target}" }}'
        )
        run = self.queue("push")
        self.place.reprise("approve", run["run"], "go")
        source.write_text("pulled later\n")
        self.serve()
        self.ada.wait(run, lambda now: "startsAt" not in now and now["questions"])
        self.heard("Push?")
        self.assertFalse(target.exists())

    def test_it_asks_again_after_a_cancellation_or_a_failure(self):
        self.place.write("work", ASK)
        self.place.write("gated", "step gate { check `test -e open` }" + ASK)
        cancelled, failed = self.queue("work"), self.queue("gated")
        for run in (cancelled, failed):
            self.place.reprise("approve", run["run"], "go")
        self.place.reprise("cancel", cancelled["run"])
        self.serve()
        self.ada.wait(failed, "failed")
        self.touch("open")
        for run in (cancelled, failed):
            self.assertIn("Go?", self.place.reprise("resume", run["run"], status=75))
        self.assertEqual(self.acted(), [])


class NotStarted(LaterTest):
    def test_an_environment_that_was_closed_meanwhile_holds_it_up(self):
        self.place.write("work", ASK)
        run = self.queue("work")
        self.place.reprise("approve", run["run"], "go")
        self.configure(FROZEN)
        self.serve()
        self.stays_stopped(run, "audit")
        self.configure()
        self.place.reprise("resume", run["run"], status=75)
        self.assertEqual(self.acted(), [])
        self.place.reprise("resume", run["run"], "--approve=go")
        self.assertEqual(len(self.acted()), 1)

    def test_it_does_not_start_for_a_guest_who_was_removed(self):
        self.place.write("work", ASK)
        run = self.queue("work")
        self.place.environment["REPRISE_TOKEN"] = self.token("bob")
        self.place.reprise("approve", run["run"], "go")
        del self.place.environment["REPRISE_TOKEN"]
        self.place.reprise("invite", "bob", "--remove")
        self.serve()
        self.stays_stopped(run, "bob")
        self.assertEqual(self.acted(), [])

    def test_a_newer_run_of_the_runbook_holds_it_up(self):
        self.place.write("release", VERSION + STEPS)
        run = self.queue("release", "--input=version=1")
        self.run_in("prod", "release", "--input=version=2")
        newer = self.latest()["run"]
        self.serve()
        self.stays_stopped(run, "later runs")
        self.assertIn(newer, self.place.reprise("resume", run["run"], status=75))
        self.assertEqual(self.acted(), deployed(2))
        self.place.reprise("resume", run["run"], "--override=later-runs")
        self.assertEqual(self.acted(), deployed(2, 1))

    def test_another_runbook_with_the_same_lock_only_delays_it(self):
        for name in ("release", "backup"):
            self.place.write(name, VERSION + 'lock "app"' + ASK_VERSION + STEPS)
        run = self.queue("release", "--input=version=1")
        self.place.reprise("approve", run["run"], "go")
        self.run_in("prod", "backup", "--input=version=2", "--yes")
        self.touch("hold")
        self.place.spawn(REPRISE, "run", "backup", "--environment=prod", "--yes")
        eventually(lambda: "work 0" in self.acted())
        standby = Job(self, [REPRISE, "standby"], self.place.environment, self.place.directory)
        standby.says(f"run {run['run']} of release@prod: queued")
        self.remove("hold")
        eventually(
            lambda: self.now(run).get("reason") != "queued" and "process" not in self.now(run)
        )
        self.assertEqual(self.acted(), deployed(2, 0, 1))

    def test_runs_of_one_runbook_that_are_due_together_start_in_their_order(self):
        self.place.write("release", VERSION + STEPS)
        runs = [self.queue("release", f"--input=version={version}") for version in (1, 2, 3)]
        eventually(lambda: time.time() > seconds(runs[-1]["startsAt"]))
        self.serve()
        for run in runs:
            self.ada.wait(run, lambda now: "startsAt" not in now and "." not in now["revision"])
        self.assertEqual(self.acted(), deployed(1, 2, 3))


@pytest.mark.usefixtures("postgres")
class TwoServers(LaterTest):
    def test_it_starts_once(self):
        self.place.write("work", ACT)
        self.serve()
        self.serve()
        run = self.queue("work")
        self.ada.wait(run, "succeeded")
        self.assertEqual(len(self.acted()), 1)
        events = self.place.reprise("history", run["run"], "--events", "--json")
        self.assertEqual(events.count('"ownerTook"'), 2)


class Stored(LaterTest):
    def setUp(self):
        super().setUp()
        (self.place.directory / "state").mkdir(mode=0o700)
        state = f"state = {self.database}\n" if self.database else ""
        self.file.write_text(state + "[environment prod]\n")

    def record(self, version):
        place = self.place
        # The runs outlive this directory and any chat, so they use neither.
        body = f'{VERSION} secret chat from env "CHAT" notify "$chat" {ASK_VERSION}'
        options = {"cwd": place.directory, "check": True}
        for name, at in (("late", "2020-01-02T02:00Z"), ("far", FAR)):
            place.write(name, body)
            for words in (
                ["run", name, "--environment=prod", f"--input=version={name}", f"--at={at}"],
                ["approve", name, "go", "--comment=the change is reviewed"],
            ):
                command = ["faketime", "2020-01-01 12:00", REPRISE, *words]
                subprocess.run(command, env={**place.environment, "CHAT": "unused"}, **options)
        (place.directory / "state/people").touch()
        STORED.mkdir(exist_ok=True)
        save(place, self.database, STORED / version)

    def test_it_opens_whole(self):
        if version := os.environ.get("RECORD"):
            self.record(version)
        files = list(STORED.glob("*.pgsql" if self.database else "*.sqlite"))
        self.assertTrue(files)
        for file in files:
            self.setUp()
            place = self.place
            place.environment["CHAT"] = self.chat.url
            load(place, self.database, file)
            far, late = place.runs()
            self.assertEqual(seconds(far["startsAt"]), seconds(FAR))
            self.assertEqual(seconds(late["startsAt"]), seconds("2020-01-02T02:00Z"))
            self.assertRegex(self.history(far), "approved beforehand.*the change is reviewed")
            self.serve()
            self.stays_stopped(late, "could not start at 2020-01-02")
            self.assertEqual(self.now(far), far)
            self.assertIn("Approved beforehand", self.ada.send("GET", f"/run/{far['run']}").text)
            self.assertIn("Release late?", place.reprise("resume", late["run"], status=75))
            place.reprise("resume", late["run"], "--approve=go")
            self.assertEqual(self.now(late)["state"], "succeeded")
            self.kill_server()


@pytest.mark.usefixtures("postgres")
class StoredInPostgres(Stored):
    pass
