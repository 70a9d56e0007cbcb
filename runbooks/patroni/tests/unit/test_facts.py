"""A misspelled fact is noticed: in Python by mypy, in shell and SQL by these tests."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from reprise_patroni.diagnosis.cluster import read_cluster
from reprise_patroni.examine import consumers
from reprise_patroni.examine.sql import QUERY
from reprise_patroni.facts import Facts

PATRONI = Path(__file__).resolve().parents[2]
ROOT = PATRONI.parents[1]
MYPY = shutil.which("mypy", path=f"{ROOT}/.build/lint/bin:{os.environ['PATH']}")
# A member in which Python does not start.
STAND_INS = r"""
    patroni_python=python3
    discover() { test -n "$patroni_manager" || { echo 'no "Patroni"' >&2; return 2; }; }
    container_property() { case $1 in *Mounts*) echo '"/a b",' ;; *Count*) echo 2 ;; *) echo running ;; esac; }
    unit_property() { echo 0; }; patroni_runs() { return 1; }; service_log() { :; }
    inspecting() { return 2; }; command() { return 1; }
"""


class Definition(unittest.TestCase):
    def test_only_collected_facts_are_sent(self):
        facts = Facts()
        facts.role, facts.forks = "replica", ("1 5",)
        self.assertEqual(json.loads(facts.to_json()), {"role": "replica", "forks": ["1 5"]})
        received = Facts()
        self.assertTrue(received.add_json(facts.to_json()))
        self.assertEqual(vars(received), vars(facts))

    def test_an_invalid_fact_is_not_dropped_silently(self):
        for invalid in ({"rol": "primary"}, {"name": "pg2"}, {"role": 1}, {"role": ["primary"]}):
            seen = "pg1\t" + json.dumps({**invalid, "state": "running"})
            (member,) = read_cluster({"pg1": ""}, seen).members
            self.assertTrue(member.malformed, invalid)
            self.assertEqual(
                (member.name, member.get(Facts.role), member.state), ("pg1", None, "running")
            )

    def test_every_recording_is_valid(self):
        for file in PATRONI.parent.glob("**/unit/facts/**/*.tsv"):
            for line in file.read_text().splitlines():
                self.assertTrue(Facts().add_json(line.partition("\t")[2] or "{}"), file)


class Collectors(unittest.TestCase):
    @unittest.skipUnless(MYPY or os.environ.get("REPRISE_NO_SKIPS"), "make lint installs mypy")
    def test_a_misspelled_fact_fails_mypy(self):
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        package = shutil.copytree(PATRONI / "src/reprise_patroni", home / "reprise_patroni")
        mistakes = {
            "examine/storage.py": ("facts.disk_paused =", "facts.disk_pased =", "disk_pased"),
            "diagnosis/faults/replication.py": (
                "m.replay_paused and",
                "m.replay_pased and",
                "replay_pased",
            ),
            "diagnosis/states.py": ('== "unreadable"', '== "unredable"', "unredable"),
        }
        for name, (right, wrong, _) in mistakes.items():
            (package / name).write_text((package / name).read_text().replace(right, wrong))
        command = [MYPY, f"--config-file={ROOT}/.mypy.ini", *(package / name for name in mistakes)]
        done = subprocess.run(command, cwd=home, capture_output=True, text=True, timeout=300)
        for name, (_, _, word) in mistakes.items():
            self.assertRegex(done.stdout, rf"{name}:\d+: error: .*{word}")
        self.assertIn("Found 3 errors", done.stdout)

    def test_the_query_names_only_facts(self):
        names = re.findall(r"(?m)^  '(\w+)',", QUERY + consumers.QUERY)
        self.assertGreater(len(names), 5)
        self.assertEqual([name for name in names if name not in Facts.__annotations__], [])

    def from_shell(self, variables):
        code = f". ./facts.sh; {STAND_INS} {variables}; member_facts"
        text = subprocess.check_output(["sh", "-euc", code], cwd=PATRONI / "lib", text=True)
        facts = Facts()
        self.assertTrue(facts.add_json(text), text)
        return facts

    def test_the_shell_names_only_facts(self):
        facts = self.from_shell("patroni_manager=docker")
        self.assertEqual((facts.restarts, facts.mounts, facts.inspected), (2, ("/a b",), False))
        facts = self.from_shell("patroni_manager=systemd config_error=missing")
        self.assertEqual((facts.container, facts.config_error), ("exited", "missing"))
        self.assertEqual(self.from_shell("patroni_manager=").failure, 'no "Patroni"')
