"""A job deploys with `run --key --wait`, as docs/guide/pipeline.md says."""

import json
import re
import signal
import subprocess
import tempfile
from pathlib import Path

import yaml
from configured import FROZEN, ConfiguredTest
from peers import Host
from remote import end_commands
from served import REPRISE, ROOT, eventually

# The step `work` lasts while the file `hold` exists, and fails if the file `broken` does.
STEPS = """
step work {
  run `echo "work $version" >> acted; while test -e hold; do sleep 0.1; done; test ! -e broken`
  rollback `echo "undo $version" >> acted`
}
step finish { run `echo "finish $version" >> acted` rollback `true` }"""
VERSION = 'input version = "0"\n'
ASK = 'step go { confirm "Release $version?" }'


def deployed(*versions):
    return [f"{step} {version}" for version in versions for step in ("work", "finish")]


class Job:
    """A command in the background, with its output in files."""

    def __init__(self, test, command, environment, directory=None):
        own = Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.files = [own / "output", own / "errors"]
        with self.files[0].open("w") as output, self.files[1].open("w") as errors:
            self.process = subprocess.Popen(
                command,
                cwd=directory or own,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=errors,
            )
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)

    @property
    def text(self):
        return "".join(file.read_text() for file in self.files)

    def objects(self):
        return [json.loads(line) for line in self.files[0].read_text().splitlines()]

    def says(self, words):
        eventually(lambda: words in self.text or self.process.poll() is not None, 40)
        assert words in self.text, self.text
        return self

    def exits(self, status=0):
        eventually(lambda: self.process.poll() is not None, 40)
        assert self.process.returncode == status, (self.process.returncode, self.text)
        return self

    def end(self, number):
        self.process.send_signal(number)
        self.process.wait(40)


class RemoteTest(ConfiguredTest):
    """Commands reach the server from a directory without runbooks, state or configuration."""

    def setUp(self):
        super().setUp()
        self.addCleanup(end_commands, self.place)

    def token(self, name, *options):
        return self.place.reprise("invite", name, "--token", *options).strip()

    def job(self, token, *command, **variables):
        environment = {**self.place.environment, "REPRISE_SERVER": self.place.url}
        del environment["REPRISE_CONFIG"]
        environment.update(REPRISE_TOKEN=token, **variables)
        return Job(self, command, environment)

    def remote(self, token, *words, **variables):
        return self.job(token, REPRISE, *words, **variables)

    def touch(self, name):
        (self.place.runbooks / name).touch()

    def remove(self, name):
        (self.place.runbooks / name).unlink()

    def states(self):
        return [run["state"] for run in self.place.runs()]

    def latest(self):
        return self.place.runs()[0]


class PipelineTest(RemoteTest):
    def setUp(self):
        super().setUp()
        self.place.write("release", VERSION + STEPS)
        self.serve()
        self.ci = self.token("ci", "--runbook=release", "--role=start,operate", "--expires=90d")

    def deploy(self, build, *more, version=None, token=None, environment="prod"):
        words = ["run", "release", "--environment", environment]
        words += ["--input", f"version={version or build}", "--key", str(build), "--wait"]
        return self.remote(token or self.ci, *words, *more)

    def held(self, build, *more, **options):
        """A job whose run is in the step `work`, and stays there."""
        self.touch("hold")
        job = self.deploy(build, *more, **options)
        eventually(lambda: f"work {build}" in self.acted(), 40)
        return job

    def question(self):
        eventually(self.place.runs)
        return self.asked(self.latest())


class Waiting(PipelineTest):
    def test_it_waits_for_the_lock_of_another_runbook(self):
        self.place.write("release", VERSION + 'lock "app"' + STEPS)
        self.place.write("backup", VERSION + 'lock "app"' + STEPS)
        self.touch("hold")
        self.start("backup")
        eventually(self.acted)
        self.remote(self.ci, "run", "release", "--environment=prod").exits(76)
        job = self.deploy(1).says('Waiting, because the lock "app@prod"')
        self.assertEqual(self.acted(), ["work 0"])
        self.remove("hold")
        job.exits()
        self.assertEqual(self.acted(), deployed(0, 1))
        self.assertEqual(self.not_started(), [])

    def test_builds_that_wait_for_an_overlap_deploy_in_their_order(self):
        jobs = [self.held(1)]
        jobs += [self.deploy(build).says("Waiting") for build in (2, 3, 4)]
        jobs[1].says(self.latest()["run"])
        self.assertEqual(self.acted(), ["work 1"])
        self.remove("hold")
        for job in jobs:
            job.exits()
        self.assertEqual(self.acted(), deployed(1, 2, 3, 4))

    def test_it_waits_for_an_approval(self):
        self.place.write("release", VERSION + ASK + STEPS)
        job = self.deploy(1).says("Release 1?")
        run = self.question()["run"]
        self.remote(self.ci, "approve", run, "go").exits(77)
        self.assertEqual(self.acted(), [])
        self.remote(self.ada.token, "approve", run, "go").exits()
        job.exits()
        self.assertEqual(self.acted(), deployed(1))

    def test_an_older_build_that_waits_for_its_approval_never_follows_a_newer_one(self):
        self.place.write("release", VERSION + ASK + STEPS)
        older = self.deploy(1).says("Release 1?")
        first = self.question()
        newer = self.deploy(2)
        eventually(lambda: "Waiting" in newer.text or "Release 2?" in newer.text)
        if "Release 2?" in newer.text:
            self.ada.decide(self.question(), "answer", task="go", answer="yes")
            newer.exits()
        self.remote(self.ada.token, "approve", first["run"], "go").process.wait(40)
        older.process.wait(40)
        self.assertNotEqual(self.acted(), deployed(2, 1))

    def test_a_closed_environment_exits_unless_the_job_waits_for_its_window(self):
        self.configure(FROZEN)
        self.deploy(1).exits(76)
        self.assertEqual((self.acted(), self.states()), ([], []))
        self.configure()
        self.deploy(1, "--at=window").exits()
        self.assertEqual(self.acted(), deployed(1))

    def test_a_cancelled_job_takes_its_run_off_the_queue(self):
        self.deploy(1, "--at=2999-03-01T02:00Z").says("started, by").end(signal.SIGTERM)
        self.assertEqual(self.states(), ["cancelled"])

    def test_a_job_that_ends_while_it_waits_starts_nothing(self):
        first = self.held(1)
        self.deploy(2).says("Waiting").end(signal.SIGKILL)
        self.deploy(3).says("Waiting").end(signal.SIGTERM)
        last = self.deploy(4).says("Waiting")
        self.remove("hold")
        first.exits()
        last.exits()
        self.assertEqual(self.acted(), deployed(1, 4))
        self.assertEqual(self.states(), ["succeeded"] * 2)

    def test_json_stays_one_object_on_each_line(self):
        first = self.held(1, "--json")
        again = self.deploy(1, "--json").says("before")
        waiting = self.deploy(2, "--json").says("Waiting")
        self.remove("hold")
        for job in (first, again, waiting):
            numbers = [event["sequence"] for event in job.exits().objects()]
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))
            self.assertIn("runEnded", [event["event"] for event in job.objects()])
        self.assertEqual(again.objects(), first.objects())


class Retries(PipelineTest):
    def test_a_retry_follows_the_run_and_then_reports_it(self):
        self.place.write("release", VERSION + "step look { check `true` }" + STEPS)
        first = self.held(1)
        second = self.deploy(1).says("▶ work")
        self.remove("hold")
        for job in (first.exits(), second.exits(), self.deploy(1).exits()):
            self.assertRegex(job.text, r"(?s)✓ look.*✓ work.*✓ finish.* done")
        self.assertEqual((self.acted(), self.states()), (deployed(1), ["succeeded"]))

    def test_a_failed_step_is_not_repeated_until_somebody_resumes_it(self):
        self.touch("broken")
        self.deploy(1).exits(1)
        self.remove("broken")
        run = self.latest()["run"]
        self.deploy(1).exits(1).says(f"reprise resume {run}")
        self.assertEqual(self.acted(), ["work 1"])
        self.remote(self.ada.token, "resume", run).exits()
        self.deploy(1).exits()
        self.assertEqual(self.acted(), ["work 1", *deployed(1)])

    def test_a_step_in_doubt_is_not_repeated(self):
        action = 'echo $version >> acted; kill -KILL "$PPID"'
        self.place.write("release", VERSION + f"step migrate {{ run `{action}` rollback `true` }}")
        status = self.deploy(1).process.wait(40)
        self.assertNotEqual(status, 0)
        self.deploy(1).exits(status).says(f"reprise resume {self.latest()['run']}")
        self.assertEqual(self.acted(), ["1"])

    def test_a_cancelled_job_detaches_and_its_retry_resumes(self):
        self.held(1).end(signal.SIGTERM)
        self.ada.wait(self.latest(), "stopped")
        self.remove("hold")
        self.assertEqual(self.acted(), ["work 1"])
        events = self.deploy(1, "--json").exits().objects()
        self.assertEqual((self.acted(), self.states()), (deployed(1), ["succeeded"]))
        self.assertEqual([e["sequence"] for e in events], list(range(1, len(events) + 1)))

    def test_the_retry_of_an_older_build_does_not_follow_a_newer_one(self):
        self.held(1).end(signal.SIGTERM)
        self.ada.wait(self.latest(), "stopped")
        self.remove("hold")
        words = ["run", "release", "--environment=prod", "--input=version=2"]
        eventually(lambda: self.remote(self.ci, *words).process.wait(40) == 0)
        self.assertNotEqual(self.deploy(1).process.wait(40), 0)
        self.assertEqual(self.acted(), ["work 1", *deployed(2)])

    def test_a_retry_resumes_a_run_that_has_lost_its_process(self):
        job = self.held(1)
        self.place.end_runs()
        self.assertNotEqual(job.process.wait(40), 0)
        self.remove("hold")
        self.deploy(1).exits()
        self.assertEqual((self.acted(), self.states()), (deployed(1), ["succeeded"]))

    def test_a_retry_resumes_a_run_that_has_lost_a_host(self):
        host = Host(self.place, "a")
        (self.place.runbooks / "site.runbook").write_text(
            'inventory "hosts.ini" hosts web where name != ""'
        )
        action = f"echo act >> {self.place.runbooks}/acted"
        self.place.write("release", f"step act on web {{ run `{action}` rollback `true` }}")
        host.signal(signal.SIGKILL)
        login = ("--identity=key", "--known-hosts=known", "--reconnect-for=1s")
        self.run_in("prod", "release", "--key=1", "--wait", *login, status=69)
        host.start()
        self.run_in("prod", "release", "--key=1", "--wait", *login)
        self.assertEqual((self.acted(), self.states()), (["act"], ["succeeded"]))

    def test_the_run_of_a_killed_job_goes_on(self):
        self.held(1).end(signal.SIGKILL)
        self.remove("hold")
        self.ada.wait(self.latest(), "succeeded")
        self.deploy(1).exits()
        self.assertEqual((self.acted(), self.states()), (deployed(1), ["succeeded"]))

    def test_a_retry_does_not_overrule_a_stop(self):
        job = self.held(1)
        run = self.latest()["run"]
        self.remote(self.ada.token, "stop", run).exits()
        job.exits(75)
        self.remove("hold")
        self.deploy(1).exits(75).says(f"reprise resume {run}")
        self.assertEqual((self.acted(), self.states()), (["work 1"], ["stopped"]))

    def test_a_retry_does_not_overrule_a_denial(self):
        self.place.write("release", VERSION + ASK + STEPS)
        job = self.deploy(1)
        self.ada.decide(self.question(), "answer", task="go", answer="no")
        status = job.process.wait(40)
        self.assertNotEqual(status, 0)
        self.deploy(1).exits(status)
        self.assertEqual(self.acted(), [])

    def test_a_retry_does_not_pass_after_a_failed_run_was_rolled_back(self):
        self.place.write("release", VERSION + STEPS + "step verify { check `false` }")
        self.deploy(1).exits(1)
        self.remote(self.ada.token, "rollback", self.latest()["run"]).exits()
        self.assertNotEqual(self.deploy(1).process.wait(40), 0)
        self.assertEqual(self.acted(), [*deployed(1), "undo 1"])

    def test_simultaneous_jobs_with_one_key_start_one_run(self):
        for job in [self.deploy(1) for _ in range(3)]:
            job.exits()
        self.assertEqual((self.acted(), self.states()), (deployed(1), ["succeeded"]))

    def test_a_key_refuses_other_inputs_hosts_or_steps(self):
        (self.place.runbooks / "site.runbook").write_text(
            'inventory "hosts.csv" hosts web where name != ""'
        )
        (self.place.runbooks / "hosts.csv").write_text(
            "name,reprise_connection\na,local\nb,local\n"
        )
        self.place.write("release", VERSION + "step look on web { check `true` }" + STEPS)
        self.deploy(1).exits()
        run = self.latest()["run"]
        self.deploy(1, version=2).exits(64).says(run)
        self.deploy(1, "--limit=a").exits(64).says(run)
        self.deploy(1, "--skip=finish").exits(64).says(run)
        self.deploy("", version=2).exits(64).says("--key")
        self.assertEqual(self.acted(), deployed(1))

    def test_a_key_belongs_to_one_token_runbook_and_environment(self):
        self.place.write("other", VERSION + STEPS)
        self.deploy(1).exits()
        self.deploy(1, environment="staging").exits()
        self.deploy(1, token=self.ada.token).exits()
        words = ["run", "other", "--environment=prod", "--input=version=1", "--key=1"]
        self.remote(self.ada.token, *words).exits()
        self.assertEqual(self.acted(), deployed(1) * 4)

    def test_a_key_lasts_until_its_run_is_archived(self):
        self.deploy(1).exits()
        self.deploy(2).exits()
        archive = ["archive", "--older-than=1s", "--to=archive"]
        eventually(lambda: self.place.reprise(*archive) and len(self.states()) == 1)
        self.deploy(1).exits()
        self.assertEqual(self.acted(), deployed(1, 2, 1))


class Examples(PipelineTest):
    # A tag may contain text that means something to a shell.
    TAG = "v1$(echo);x"

    def example(self, index):
        guide = (ROOT / "docs/guide/pipeline.md").read_text()
        return yaml.safe_load(re.findall(r"```yaml\n(.*?)```", guide, re.DOTALL)[index])

    def cancel_and_retry(self, script, variables):
        """Only the server's address differs from the guide."""
        programs = self.place.directory / "bin"
        programs.mkdir()
        (programs / "reprise").symlink_to(Path(REPRISE).resolve())
        self.assertIn("REPRISE_SERVER", variables)
        variables["REPRISE_SERVER"] = self.place.url
        variables["PATH"] = f"{programs}:{self.place.environment['PATH']}"
        token = variables.pop("REPRISE_TOKEN")
        self.touch("hold")
        job = self.job(token, "bash", "-ec", script, **variables)
        eventually(self.acted, 40)
        job.end(signal.SIGTERM)
        self.ada.wait(self.latest(), "stopped")
        self.remove("hold")
        self.job(token, "bash", "-ec", script, **variables).exits()
        self.assertEqual((self.acted(), self.states()), (deployed(self.TAG), ["succeeded"]))

    def test_github_actions(self):
        (step,) = self.example(0)["jobs"]["deploy"]["steps"]
        known = {
            "secrets.REPRISE_TOKEN": self.ci,
            "github.ref_name": self.TAG,
            "github.run_id": "4711",
        }
        variables = {
            name: re.sub(r"\$\{\{ (\S+) \}\}", lambda found: known[found[1]], value)
            for name, value in step["env"].items()
        }
        self.cancel_and_retry(step["run"], variables)

    def test_gitlab_ci(self):
        job = self.example(1)["deploy"]
        given = {"REPRISE_TOKEN": self.ci, "CI_COMMIT_TAG": self.TAG, "CI_PIPELINE_ID": "4711"}
        self.cancel_and_retry("\n".join(job["script"]), {**job["variables"], **given})


class WithoutServer(RemoteTest):
    def deploy(self, build):
        words = ["run", "release", f"--input=version={build}", f"--key={build}", "--wait"]
        return Job(self, [REPRISE, *words], self.place.environment, self.place.directory)

    def test_it_waits_and_resumes_as_through_a_server(self):
        self.place.write("release", VERSION + 'lock "app"' + STEPS)
        self.touch("hold")
        first = self.deploy(1)
        eventually(self.acted)
        second = self.deploy(2).says("Waiting")
        first.end(signal.SIGTERM)
        self.remove("hold")
        self.deploy(1).exits()
        second.exits()
        self.deploy(1).exits()
        self.assertEqual(self.acted(), deployed(1, 2))
