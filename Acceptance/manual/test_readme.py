"""Every `reprise` command of the README works in the order given, and prints what is shown."""

import re
import shlex
import shutil
import signal
import subprocess
import unittest

from fleet import Desk
from served import REPRISE, ROOT, Client, eventually, free_port, is_listening

README = (ROOT / "README.md").read_text()


def commands():
    """The arguments of each command, inline or not, and the output that a transcript shows."""
    for found in re.finditer(r"(\$ )?\breprise ([^`\n]+)(?(1)\n([^$`]*))", README):
        yield shlex.split(found[2], comments=True), found[3] or "…"


def pattern(shown):
    """An ellipsis stands for anything; a run's id, a time or a duration for any other."""
    variable = {
        "…": ".*",
        r"\d\d:\d\d:\d\d": r"\d\d:\d\d:\d\d",
        r"[\d.]+m?s": r"\d[\w.:]*",
        r"(?=[a-z]*\d)\w{4}": r"\w{4}",
    }

    def translate(word):
        kinds = (other for kind, other in variable.items() if re.fullmatch(kind, word))
        return next(kinds, re.escape(word))

    return r"(?s)\A" + r"\s*".join(map(translate, re.findall(r"…|[^\s…]+", shown))) + r"\s*\Z"


class Readme(unittest.TestCase):
    def test_a_reader_follows_it_from_top_to_bottom(self):
        self.commands, self.program = commands(), REPRISE
        self.desk = Desk(self)
        shutil.copytree(ROOT / "runbooks", self.desk.runbooks, dirs_exist_ok=True)
        self.interrupt_hello()
        self.check_the_options()
        self.desk = Desk(self)
        self.write_a_first_runbook()
        # It needs Podman, so Acceptance/containers runs it.
        self.take("test notice --image")
        self.install()
        self.serve()
        self.follow("doctor")
        self.assertEqual(list(self.commands), [], "these commands are not tested")

    def interrupt_hello(self):
        def notes():
            return "".join(note.read_text() for note in self.desk.directory.glob("reprise-hello-*"))

        words, _ = self.take("run hello")
        # In a background job it would inherit an ignored SIGINT.
        engine = self.desk.spawn("env", "--default-signal=INT", self.program, *words)
        eventually(lambda: "1" in notes())
        engine.send_signal(signal.SIGINT)
        self.assertEqual(engine.wait(90), 75)
        for command in ("resume", "history", "logs"):
            self.follow(command)
        self.assertEqual(notes(), "")

    def check_the_options(self):
        """They may run only in the lab. `main_job/test_options.py` rehearses them."""
        names = ("reinstall", "bootstrap-config", "downgrade")
        for name in names:
            self.assertEqual(self.take("run")[0], ["run", name])
        (_, in_lab, *options), _ = self.take("run")
        self.assertIn(in_lab, names)
        self.assertEqual(options, ["--state", "/root/state"])
        self.desk.reprise("check", *names, "--inventory=runbooks/servers.tsv")

    def write_a_first_runbook(self):
        # The inventory's columns and the login options stand in for the reader's ~/.ssh.
        hosts = self.desk.add_hosts("web-1", "web-2", "web-3")
        login = self.desk.login
        runbook = re.search(r"(?s)```runbook\n(.*?)```", README)[1]
        (self.desk.runbooks / "notice.runbook").write_text(runbook)

        def announced():
            files = (host.home / "reprise-notice" for host in hosts)
            return [file.read_text().split()[0] for file in files if file.exists()]

        self.follow("plan notice", *login)
        self.assertEqual(announced(), [])
        self.follow("run notice", *login)
        self.assertEqual(announced(), ["web-1", "web-2", "web-3"])
        self.follow("rollback notice")
        self.assertEqual(announced(), [])

        hosts[1].disconnect()
        self.follow("run notice", *login, status=69)
        self.follow("resume notice")
        self.assertEqual(announced(), ["web-1", "web-3"])

    def install(self):
        """From here on the program has built-in runbooks, added as `make release` does."""
        self.program = shutil.copy(REPRISE, self.desk.directory / "bin/reprise")
        subprocess.run([ROOT / ".ci/add-runbooks", self.program, ROOT / "runbooks"], check=True)
        self.follow("list --copy")
        self.desk.reprise("check", "notice", "shipped/hello")

    def serve(self):
        words, _ = self.take("serve")
        # The default port may be in use.
        port = free_port()
        self.desk.spawn(self.program, *words, f"--listen=127.0.0.1:{port}")
        eventually(lambda: is_listening(port))
        token = self.desk.reprise("invite", "reader", "--token").strip()
        runs = Client(f"http://127.0.0.1:{port}", token).items("/runs")
        self.assertEqual([run["state"] for run in runs], ["succeeded", "rolledBack"])

    def take(self, start):
        """The next command. Naming its start keeps an edit of the README from running another."""
        words, shown = next(self.commands)
        self.assertEqual(words[: len(start.split())], start.split())
        return words, shown

    def follow(self, start, *options, status=0):
        words, shown = self.take(start)
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "encoding": "utf-8"}
        place = {"cwd": self.desk.directory, "env": self.desk.environment}
        command = [self.program, *words, *options]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, timeout=120, **streams, **place)
        self.assertEqual(done.returncode, status, done.stdout)
        self.assertRegex(done.stdout, pattern(shown))
