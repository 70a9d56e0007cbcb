"""How the code reaches the place where it runs."""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PATRONI = Path(__file__).resolve().parents[2]
RUNBOOKS = PATRONI.parent
PASSES_SOURCE = re.compile(
    r"""python[\w.]*["}]*(\s+-\w+)*\s+(-[A-Za-z]*c\b|-\s|<<)  # python3 -c, python3 -
    | shell\s+\w+\s+from\s+file\s+"[^"]*\.py"
    | \#!.*\bpython[\d.]*$""",
    re.VERBOSE | re.MULTILINE,
)


class Runbooks(unittest.TestCase):
    def test_none_passes_python_source(self):
        files = [*RUNBOOKS.rglob("*.runbook"), *RUNBOOKS.rglob("*.sh")]
        self.assertGreater(len(files), 50)
        self.assertEqual([f for f in files if PASSES_SOURCE.search(f.read_text())], [])

    def test_the_usual_ways_are_recognized(self):
        for code in (
            'python3 -c "$code"',
            '"$patroni_python" -B -Ic "$code"',
            "python3 - <<END",
            'shell code from file "lib/code.py"',
            "  #!/usr/bin/env python3\n",
        ):
            self.assertRegex(code, PASSES_SOURCE)


class Programs(unittest.TestCase):
    def test_outside_patroni_the_standard_library_is_enough(self):
        site = [RUNBOOKS / "src", PATRONI / "src", "verdict", "db", "192.0.2.1", ""]
        for arguments, expected in (
            ([PATRONI / "src", "diagnose", "pg1"], "causes:host-unreachable"),
            (site, "cause : host-unreachable"),
        ):
            # -S leaves out the installed packages.
            command = [sys.executable, "-BIS", *arguments]
            printed = subprocess.check_output(command, input="", text=True)
            self.assertIn(expected, printed)


class Containers(unittest.TestCase):
    """This machine stands in for the container."""

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("first", "second"):
            (self.home / name).mkdir()
        (self.home / "second/word").write_text("brought")
        (self.home / "first/__main__.py").write_text(
            "import sys\n"
            "print(open(sys.argv[1] + '/word').read(), sys.argv[2:], sys.stdin.read())\n"
            "print(sys.argv[0])\n"
            "sys.exit(3)\n"
        )
        (self.home / "first").chmod(0o555)

    def with_code(self, runner='"$@"', second="second"):
        code = f""". ./container.sh; runner() {{ {runner}; }}
            with_code "$1/first $1/{second}" runner "$2" 'a b' ''"""
        command = ["sh", "-euc", code, "sh", self.home, sys.executable]
        return subprocess.run(
            command, cwd=PATRONI / "lib", input="log", capture_output=True, text=True, timeout=60
        )

    def test_arguments_input_and_status_pass_and_nothing_stays(self):
        done = self.with_code()
        said, copy = done.stdout.splitlines()
        self.assertEqual((done.returncode, said, done.stderr), (3, "brought ['a b', ''] log", ""))
        self.assertFalse(Path(copy.removesuffix(f"{self.home}/first")).exists())

    def test_code_that_does_not_arrive_is_told_from_a_program_that_fails(self):
        self.assertEqual(self.with_code(second="missing").returncode, 125)
        self.assertEqual(self.with_code('head -c 100 | "$@"').returncode, 125)
        full = self.with_code('trap "" XFSZ; ulimit -f 1; "$@"')
        self.assertEqual(full.returncode, 125)
        self.assertIn("no room", full.stderr)
