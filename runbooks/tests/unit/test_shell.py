"""The shell functions that need no Docker."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from reprise_patroni.facts import Facts

LIB = Path(__file__).resolve().parents[2] / "lib"
CRITICAL = "10:00 CRITICAL: system ID mismatch, " + "é" * 300 + "\n"
REQUEST = "10:01 WARNING: Exception happened during processing of request from a:1\n"
TRACEBACK = '10:01 WARNING: Traceback (most recent call last):\n  File "api.py"\n'
RESET = TRACEBACK + "ConnectionResetError: [Errno 104] Connection reset by peer\n\n"


def shell(code, text="", *arguments):
    return subprocess.run(
        ["sh", "-euc", ". ./host.sh; . ./logs.sh; " + code, "sh", *arguments],
        cwd=LIB,
        input=text,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )


class Shell(unittest.TestCase):
    def test_a_critical_line_is_quoted_whole(self):
        log = CRITICAL + "FATAL: later\na\nb\n"
        self.assertEqual(shell("worst_line", log).stdout, CRITICAL)
        self.assertEqual(shell("last_lines 2", log).stdout, CRITICAL + "…\na\nb\n")
        self.assertEqual(shell("last_lines 9", log).stdout, log)

    def test_only_health_check_tracebacks_are_dropped(self):
        kept = CRITICAL + TRACEBACK + "KeyError: 'role'\n"
        log = REQUEST * 2 + RESET * 2 + kept + REQUEST + RESET
        self.assertEqual(shell("without_noise", log).stdout, kept)

    def test_set_aside_follows_no_link_of_the_service_account(self):
        base = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (base / "data").mkdir()
        (base / "data/..hidden").touch()
        (base / "raft").symlink_to("data")
        code = 'stash_dir=$1/stash reprise_run=r; chown -h 999 "$1/raft" || :; '
        refused = shell(code + 'set_aside "$1/raft"', "", base)
        self.assertEqual(refused.returncode, 1)
        self.assertTrue((base / "data/..hidden").exists())
        shell(code + 'set_aside "$1/data"', "", base).check_returncode()
        self.assertEqual(list((base / "data").iterdir()), [])
        self.assertEqual(len(list(base.glob("stash/failed-r/data-*/..hidden"))), 1)

    def test_a_clone_needs_room_for_the_leader(self):
        base = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (base / "data").mkdir()
        code = 'base=$1 stash_dir=$1/stash; clone_fits "$2"'
        for size, status in [(1024, 0), (10**15, 1), (0, 2)]:
            sizes = f"leader\t{size}\nreplica\t0"
            self.assertEqual(shell(code, "", base, sizes).returncode, status)

    def test_a_rollback_spares_a_clone_that_leads(self):
        code = """. ./patroni.sh; base=; running() { :; }; client() { echo "$in_recovery"; }
            stop_patroni() { echo stopped; }; set_aside() { echo moved; }; withdraw_clone"""
        for in_recovery, expected in (("t", (0, "stopped\nmoved\n")), ("f", (1, ""))):
            command = ["sh", "-euc", f"in_recovery={in_recovery}; {code}"]
            done = subprocess.run(command, cwd=LIB, capture_output=True, text=True)
            self.assertEqual((done.returncode, done.stdout), expected)

    def test_a_client_that_could_not_run_is_no_proof_that_nobody_writes(self):
        code = """. ./patroni.sh; running() { :; }; client() { echo "$said"; return "$status"; }
            nobody_writes"""
        self.assertEqual(shell(f"status=2 said='/run:5432 - no response'; {code}").returncode, 0)
        for status in (1, 2, 124, 125, 126):
            self.assertEqual(shell(f"status={status} said=; {code}").returncode, 1)

    def test_the_host_names_only_facts(self):
        base = self.enterContext(tempfile.TemporaryDirectory())
        code = """base=$1 replace_data=false; . ../patroni/lib/facts.sh
            systemctl() { echo active; }; current_log() { cat; }; postgres_runs() { :; }
            . ./host_facts.sh"""
        facts = Facts()
        self.assertTrue(facts.add_json(shell(code, 'FATAL: "a\\"\tb\n', base).stdout))
        self.assertEqual((facts.complaint, facts.postgres), ('FATAL: "a\\" b', True))
