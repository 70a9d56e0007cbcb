"""The README's runbook and `console` transcripts do what it says."""

import re
import shlex
import shutil
import signal

from peers import Host
from served import REPRISE, ROOT, Place, ServedTest, eventually

README = (ROOT / "README.md").read_text()


def fences(kind):
    return re.findall(rf"(?s)```{kind}\n(.*?)```", README)


def transcript(number):
    """The arguments of each command, and the output that is shown below it."""
    commands = re.findall(r"\$ reprise (.*)\n([^$]*)", fences("console")[number])
    return [(shlex.split(line, comments=True), shown) for line, shown in commands]


class Readme(ServedTest):
    def follow(self, command, *options, status=0):
        """In the output, "…" stands for anything, and a run's id for any other."""
        words, shown = command
        pieces = (re.escape(piece.strip()) for piece in shown.split("…"))
        pattern = re.sub(r"\b(?=[a-z]*\d)\w{4}\b", r"\\w{4}", ".*".join(pieces))
        said = self.place.reprise(*words, *options, status=status)
        self.assertRegex(said, rf"(?s)\A{pattern}\s*\Z")

    def test_hello_is_interrupted_and_counts_once(self):
        place = self.place
        place.environment["TMPDIR"] = str(place.directory)
        shutil.copy(ROOT / "runbooks/hello.runbook", place.runbooks)
        (words, _), resume, logs = transcript(0)

        def notes():
            return "".join(note.read_text() for note in place.directory.glob("reprise-hello-*"))

        engine = place.spawn(REPRISE, *words)
        eventually(lambda: "1" in notes())
        engine.send_signal(signal.SIGINT)
        self.assertNotEqual(engine.wait(90), 0)
        eventually(lambda: "8" in notes())
        self.follow(resume)
        self.follow(logs)
        self.assertEqual(notes(), "")

    def test_the_runbook_is_rolled_back_and_finishes_without_a_dead_host(self):
        # A place for each host gives it a home of its own.
        hosts = [Host(Place(self), f"web-{n}") for n in (1, 2, 3)]
        homes = [host.place.directory for host in hosts]
        known = self.place.directory / "known"
        known.write_text("".join((home / "known").read_text() for home in homes))
        login = [f"--known-hosts={known}", *(f"--identity={host.key}" for host in hosts)]
        # The columns stand in for the reader's ~/.ssh/config.
        rows = "".join(f"{host.name},127.0.0.1,{host.port}\n" for host in hosts)
        (self.place.runbooks / "hosts.txt").write_text("name,address,port\n" + rows)
        (self.place.runbooks / "notice.runbook").write_text(fences("runbook")[0])

        def announced():
            files = (home / "reprise-notice" for home in homes)
            return [file.read_text().split()[0] for file in files if file.exists()]

        plan, run, rollback = transcript(1)
        self.follow(plan, *login)
        self.assertEqual(announced(), [])
        self.follow(run, *login)
        self.assertEqual(announced(), ["web-1", "web-2", "web-3"])
        self.follow(rollback)
        self.assertEqual(announced(), [])

        hosts[1].signal(signal.SIGKILL)
        run, resume = transcript(2)
        self.follow(run, *login, status=69)
        self.follow(resume)
        self.assertEqual(announced(), ["web-1", "web-3"])
