"""The programs that a host starts for one further step. They are most of what a step costs."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from served import REPRISE, Place

STEPS = 6
RUN = 'run `echo new > FILE` no rollback "a test"'
WRITE = 'write "FILE" { content "new\\n" }'


@unittest.skipUnless(shutil.which("strace"), "needs strace")
class Programs(unittest.TestCase):
    def expect_at_most(self, limit, body):
        # Backups in /tmp would need protection from its cleanup, which those in a home do not.
        home = self.enterContext(tempfile.TemporaryDirectory(dir=Path.home()))
        place = Place(self, XDG_STATE_HOME=home)
        directory = place.directory / "etc"
        directory.mkdir(0o755)
        files = [directory / f"f{number}" for number in range(STEPS)]
        for file in files:
            file.write_text("old\n")
        steps = [f"step {file.name} {{ {body.replace('FILE', str(file))} }}" for file in files]
        place.write("work", "\n".join(steps))
        trace = "strace -ff -ttt -qq -z -o trace -e signal=none -e trace=%process".split()
        engine = place.spawn(*trace, REPRISE, "run", "work", stderr=subprocess.DEVNULL)
        self.assertEqual(engine.wait(300), 0)
        self.assertEqual({file.read_text() for file in files}, {"new\n"})
        started = programs_by_step(place.directory)
        self.assertEqual(len(started), STEPS)
        # On a busy machine, a wrapper may have to sleep until the output is copied.
        fewest = min(started[1:-1], key=len)
        self.assertLessEqual(len(fewest), limit, fewest)
        if "write" in body:
            place.reprise("rollback", "work", "--yes")
            self.assertEqual({file.read_text() for file in directory.iterdir()}, {"old\n"})

    def test_a_silent_step(self):
        self.expect_at_most(2, RUN)

    def test_a_step_that_prints(self):
        self.expect_at_most(3, RUN.replace("echo", "echo done; echo"))

    def test_a_step_with_a_check(self):
        self.expect_at_most(4, RUN + " check `test -s FILE`")

    def test_a_write(self):
        self.expect_at_most(14, WRITE)

    def test_a_line(self):
        self.expect_at_most(24, 'write "FILE" { line "new" matching "old" }')

    @unittest.skipUnless(os.getuid() == 0 and shutil.which("sudo"), "needs root and sudo")
    def test_a_write_through_sudo(self):
        self.expect_at_most(19, 'as "root" ' + WRITE)


def programs_by_step(directory):
    """What the runner and its descendants execute, from each action's start to the next one's.

    The loop is left out: it answers status requests, whose number depends on the time that a step takes.
    """
    traces = {file.suffix[1:]: file.read_text() for file in directory.glob("trace.*")}
    children = {
        pid: re.findall(r"(?m)^\S+ (?:v?fork|clone3?)\(.* = (\d+)$", text)
        for pid, text in traces.items()
    }
    wrappers = [
        pid for pid in traces if any('["mkfifo"' in traces.get(c, "") for c in children[pid])
    ]

    def calls(pids):
        """In the order of the forks."""
        for pid in pids:
            yield from re.findall(r'(?m)^\S+ execve\("([^"]*)", (.*)', traces.get(pid, ""))
            yield from calls(children.get(pid, []))

    steps = []
    for program, arguments in calls(sorted(wrappers, key=traces.get)):
        if program.endswith("/setsid") and '.c"' in arguments:
            steps.append([])
        if steps:
            steps[-1].append(Path(program).name)
    return steps
