"""Through a server, commands behave as they do locally, whatever happens to the connection."""

import difflib
import getpass
import hashlib
import json
import random
import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from remote import Desk, Relay, RemoteTest, Terminal, commands, gate, printed
from served import REPRISE, Place, eventually

DEPLOY = """input version = 1
step fetch { run `echo "fetched $version"; echo "$version" > staged` rollback `rm staged` }
step start { run `test "$version" != 1 || { echo "version 1 is broken" >&2; exit 3; }`
  rollback anytime `true` }
step publish { run `cp staged published` rollback `rm published` }"""
SLOW = f"""step first {{ run `echo first >> acted; {gate("one")}` rollback anytime `true` }}
step second {{ run `echo second >> acted` rollback `true` }}"""
THREE_PARTS = "\n".join(
    f"""step {name} {{ run `echo {name} >> acted; seq -f '{name} %g' 300; {gate(name)}`
      rollback `true` }}"""
    for name in ("one", "two", "three")
)
ASK = 'step go { confirm "Go?" }\nstep act { run `echo act >> acted` rollback `true` }'

# What differs between any two runs.
VARYING = {
    r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?|\b\d\d:\d\d(:\d\d(\.\d+)?)?": "TIME",
    r"\b\d+(\.\d+)?m?s\b( ago)?|\b\d:\d\d\b|just now": "DURATION",
    r'"(tag|directoryID)": ?"\w+"': r'"\1":ID',
    r"\bprocess \d+": "process N",
    r'"(process|pid|time|\w*[mM]illiseconds|\w*[sS]econds|duration|freeBytes)": ?[\d.]+': r'"\1":N',
    r"\b[0-9a-f]{8,64}\b": "HASH",
    # A column is as wide as its longest duration.
    r" *DURATION *": " DURATION ",
    # A remote start has a key, so that it happens once. The key makes the id and its column longer.
    r'"startKey": ?"HASH-HASH",': "",
    r"(?m)^run +runbook": "run  runbook",
    r"(RUN\d --\w+ migrate)  +": r"\1  ",
}


class Incident:
    """Goes through an incident at a desk, and keeps what each command has shown."""

    def __init__(self, place, desk):
        self.place, self.desk, self.shown = place, desk, []
        place.write("deploy", DEPLOY)
        place.write("slow", SLOW)

    def keep(self, words, done):
        self.shown.append(
            f"$ {' '.join(words)}\n{done.stdout}[standard error]\n{done.stderr}[{done.returncode}]"
        )
        return done.stdout + done.stderr

    def type(self, line, status=0):
        words = line.split() if isinstance(line, str) else line
        done = self.desk.call(*words)
        assert done.returncode == status, (words, done.stdout, done.stderr)
        return self.keep(words, done)

    def play(self):
        for line in ("runs", "list", "list --json", "list incident", "plan incident"):
            self.type(line)
        self.type("plan deploy --json")
        self.type("run incidnt", 64)
        self.type("run incident --input tiket=1", 64)
        self.type("run incident --input ticket=INC-7 --reason outage", 75)
        self.type("show incident")
        waiting = self.desk.start("resume", "incident", "--wait-for-answers")
        waiting.shows("reprise approve")
        self.type("approve incident go --comment agreed")
        self.keep(waiting.words, waiting.finish(1))
        self.type("logs incident restart")
        self.type(printed(self.type("resume incident", 75), r"resume \w+ --accept"))
        self.type("note incident solved")
        self.type("rollback incident --dry-run")
        self.type("rollback incident --yes")

        self.type("run deploy --json", 1)
        choices = self.type("resume deploy --input version=2", 75)
        self.type([*printed(choices, "resume"), "--yes"])
        self.type("resume deploy")

        running = self.desk.start("run", "slow")
        eventually((self.place.runbooks / "acted").exists)
        self.type("stop slow")
        self.keep(running.words, running.finish(75))
        self.type("cancel slow --yes")
        self.type("close slow --yes")

        for form in ("", " --json"):
            for line in ("runs", "show incident", "history incident", "logs deploy", "show slow"):
                self.type(line + form)
        self.type("show nothing", 64)
        self.type("history deploy --events")
        self.type("report incident")
        self.type("report deploy --format json")
        self.type("report deploy --format html -o report.html")
        self.shown.append((self.desk.directory / "report.html").read_text())
        for name in ("migrated", "prepared", "published", "acted"):
            file = self.place.runbooks / name
            self.shown.append(f"{name}: {file.exists() and file.read_text()}")
        runs = [run["run"] for run in self.place.runs()]
        return [self.normalized(text, runs) for text in self.shown]

    def normalized(self, text, runs):
        text = text.replace(str(self.place.directory), "DIRECTORY")
        for number, run in enumerate(runs):
            text = re.sub(rf"\b{run}\b", f"RUN{number}", text)
        for pattern, name in VARYING.items():
            text = re.sub(pattern, name, text)
        return text


class SameScreens(RemoteTest):
    def test_a_whole_incident(self):
        local = Place(self)
        for place in (local, self.place):
            place.serve()
        laptop = self.laptop(getpass.getuser())
        # With a token, a person is known by their name alone, as they are through a server.
        token = local.invite(getpass.getuser()).token
        desk = Desk(self, local.directory, {**local.environment, "REPRISE_TOKEN": token})
        desk.environment.pop("SUDO_USER", None)
        with ThreadPoolExecutor() as pool:
            here, there = pool.map(
                Incident.play, [Incident(local, desk), Incident(self.place, laptop)]
            )
        lines = ["\n".join(shown).splitlines() for shown in (here, there)]
        difference = "\n".join(difflib.unified_diff(*lines, "local", "remote", lineterm=""))
        self.assertFalse(difference, "\n" + difference)
        self.assertEqual([file.name for file in laptop.directory.iterdir()], ["report.html"])
        self.assertFalse((self.place.directory / "report.html").exists())
        self.assert_no_command_is_left()


class Connections(RemoteTest):
    def setUp(self):
        super().setUp()
        self.place.write("parts", THREE_PARTS)
        self.place.write("slow", SLOW)
        self.place.serve()
        self.relay = Relay(self, self.place.url)
        self.ada = self.laptop("ada", through=self.relay)

    def assert_each_event_came_once(self, running):
        events = running.finish().stdout.splitlines()
        self.assertEqual(self.lines("acted"), ["one", "two", "three"])
        self.assertEqual([run["state"] for run in self.place.runs()], ["succeeded"])
        history = self.place.reprise("history", "--events", "--json").splitlines()
        self.assertEqual(list(map(json.loads, events)), list(map(json.loads, history)))

    def test_a_cut_and_a_restart_lose_and_repeat_nothing(self):
        running = self.ada.start("run", "parts", "--json")
        eventually(lambda: self.lines("acted"))
        following = self.ada.start("logs", "parts", "--follow")
        following.shows("one 300")

        self.relay.cut()
        self.open("one")
        eventually(lambda: "two" in self.lines("acted"))
        for command in (running, following):
            command.shows("is lost")
        self.relay.is_cut = False
        following.shows("two 300")

        self.place.server.kill()
        self.place.server.wait()
        self.open("two")
        eventually(lambda: "three" in self.lines("acted"))
        self.place.serve(port=urlsplit(self.place.url).port)
        following.shows("three 300")
        self.open("three")

        self.assert_each_event_came_once(running)
        self.assertEqual(
            re.findall(r"\| (\w+ \d+)$", following.finish().stdout, re.MULTILINE),
            [f"{name} {number}" for name in ("one", "two", "three") for number in range(1, 301)],
        )
        self.assert_no_command_is_left()

    def test_a_start_whose_response_is_lost_starts_one_run(self):
        for name in ("one", "two", "three"):
            self.open(name)
        self.relay.loses_responses = True
        running = self.ada.start("run", "parts", "--json")
        eventually(lambda: len(self.relay.starts()) > 1 and self.lines("acted")[2:])
        self.relay.loses_responses = False
        self.assert_each_event_came_once(running)
        self.assert_no_command_is_left()

    def test_ctrl_c_detaches(self):
        terminal = Terminal(self.ada, "run", "slow")
        eventually(lambda: self.lines("acted"))
        terminal.type("\x03")
        resume = printed(terminal.finish(75), "resume")
        self.assert_no_command_is_left()
        self.open("one")
        self.assertEqual(self.lines("acted"), ["first"])
        self.ada.reprise(*resume)
        self.assertEqual(self.lines("acted"), ["first", "second"])

    def test_the_run_goes_on_after_ctrl_c_without_operate(self):
        running = self.laptop("bob", "--role=start").start("run", "slow")
        eventually(lambda: self.lines("acted"))
        running.process.send_signal(signal.SIGINT)
        self.assertIn("goes on", running.finish(75).stderr)
        self.open("one")
        self.assert_no_command_is_left()
        self.assertEqual(self.latest()["state"], "succeeded")
        self.assertEqual(self.lines("acted"), ["first", "second"])


class AtATerminal(RemoteTest):
    def setUp(self):
        super().setUp()
        self.place.serve()
        self.ada = self.laptop("ada")

    def test_a_typed_yes_answers(self):
        self.place.write("ask", ASK)
        terminal = Terminal(self.ada, "run", "ask")
        terminal.shows("[y/n]")
        terminal.type("y\n")
        terminal.finish()
        self.assertEqual(self.lines("acted"), ["act"])
        self.assertIn("confirmed, by ada", self.place.reprise("history", "ask"))

    def test_a_line_typed_ahead_does_not_answer(self):
        wait = f"step wait {{ run `echo wait >> acted; {gate('one')}` rollback `true` }}\n"
        self.place.write("ask", wait + ASK)
        terminal = Terminal(self.ada, "run", "ask")
        eventually(lambda: self.lines("acted"))
        terminal.type("y\n")
        self.open("one")
        terminal.shows("[y/n]")
        terminal.type("n\n")
        self.assertIn("denied", terminal.finish(75))
        self.assertNotIn("act", self.lines("acted"))

    def ask_for_a_secret(self):
        step = 'step use { run `printf %s "$word" | sha256sum > used` rollback `true` }'
        self.place.write("secret", "secret word from prompt\n" + step)
        terminal = Terminal(self.ada, "run", "secret")
        terminal.shows("word")
        self.assertFalse(terminal.echoes)
        return terminal

    def test_a_secret_is_neither_shown_nor_stored(self):
        terminal = self.ask_for_a_secret()
        terminal.type("open-sesame\n")
        self.assertNotIn("sesame", terminal.finish())
        self.assertTrue(terminal.echoes)
        self.assertEqual(self.lines("used"), [hashlib.sha256(b"open-sesame").hexdigest() + "  -"])
        self.assert_no_command_is_left()
        for file in filter(lambda file: file.is_file(), self.place.directory.rglob("*")):
            self.assertNotIn(b"sesame", file.read_bytes(), file)

    def test_ctrl_c_at_a_secret_restores_the_echo(self):
        terminal = self.ask_for_a_secret()
        terminal.type("\x03")
        self.assertNotEqual(terminal.process.wait(30), 0)
        self.assertTrue(terminal.echoes)
        self.assertEqual(self.lines("used"), [])
        self.assert_no_command_is_left()

    def test_a_correction_is_one_command(self):
        self.place.write("deploy", DEPLOY)
        self.ada.reprise("run", "deploy", status=1)
        terminal = Terminal(self.ada, "resume", "deploy", "--input=version=3")
        terminal.shows("Choose 1 to")
        terminal.type("1\n")
        terminal.finish()
        self.assertEqual(self.lines("published"), ["3"])


class FilesAndPipes(RemoteTest):
    def setUp(self):
        super().setUp()
        self.place.serve()
        self.ada = self.laptop("ada")

    def test_a_file_of_inputs_is_the_laptops(self):
        self.place.write("deploy", DEPLOY)
        theirs = self.place.directory / "values.json"
        theirs.write_text('{"version": 666}')
        self.assertNotEqual(self.ada.call("run", "deploy", "--input=@values.json").returncode, 0)
        self.assertEqual(self.place.runs(), [])
        (self.ada.directory / "values.json").write_text('{"version": 7}')
        for words in (["--input", "@values.json"], ["--input=@values.json"]):
            self.ada.reprise("run", "deploy", *words)
            self.assertEqual(self.lines("published"), ["7"])

    def test_large_binary_output_arrives_unchanged(self):
        content = random.Random(1).randbytes(21 << 20)
        (self.place.runbooks / "content").write_bytes(content)
        self.place.write("dump", 'step dump { run `cat content` no rollback "it reads" }')
        self.place.reprise("run", "dump")
        reader = self.ada.spawn(REPRISE, "logs", "dump", "dump", stdout=subprocess.PIPE)
        received = reader.communicate(timeout=120)[0]
        self.assertEqual((reader.returncode, len(received)), (0, len(content)))
        self.assertTrue(received == content)
        self.assert_no_command_is_left()

    def test_a_closed_pipe_ends_the_command_on_the_server(self):
        code = "while test -e talk.runbook; do echo more; sleep 0.05; done"
        self.place.write("talk", f"step talk {{ run `echo >> acted; {code}` rollback `true` }}")
        run = self.place.spawn(REPRISE, "run", "talk")
        eventually(lambda: self.lines("acted"))
        line = '"$0" logs talk talk --follow | head -1'
        shell = self.ada.spawn(
            "bash", "-o", "pipefail", "-c", line, REPRISE, stdout=subprocess.PIPE
        )
        self.assertEqual((shell.communicate(timeout=60)[0], shell.returncode), (b"more\n", 0))
        eventually(lambda: commands(self.place) == [run.pid], 30)
        (self.place.runbooks / "talk.runbook").unlink()
        self.assertEqual(run.wait(60), 0)
