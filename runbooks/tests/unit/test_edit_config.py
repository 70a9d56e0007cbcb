"""Each fault is planted in the lab's patroni.yml, and the edit must restore the file."""

import re
import textwrap
import unittest
from pathlib import Path

import yaml

from keybuzz import edit_config

SITE = Path(__file__).resolve().parents[3] / "lab/site/db/opt/keybuzz"
GOOD = (
    (SITE / "patroni/config/patroni.yml")
    .read_text()
    .replace("@PARTNERS@", "    - peer:7000")
    .replace("@", "")
)
BOOTSTRAP = re.search(r"(?ms)^bootstrap:.*?(?=^postgresql:)", GOOD)[0]
RAFT = "/opt/keybuzz/postgres/raft"


def fix(text, cause):
    return edit_config.without_fault(text, cause, "en_US.UTF-8", "10.0.0.0/16", RAFT)


class Edits(unittest.TestCase):
    def test_only_the_fault_changes(self):
        for cause, right, wrong in [
            ("nofailover", "nofailover: false", "nofailover: true"),
            ("bad-locale", "en_US", "fr_FR"),
            ("raft-in-container-layer", RAFT, "/tmp/raft"),
            ("misindented-bootstrap", BOOTSTRAP, textwrap.indent(BOOTSTRAP, "  ")),
            ("replicas-cannot-clone", "  pgpass", "  basebackup:\n    waldir: /w\n  pgpass"),
            ("replicas-cannot-clone", "  pgpass", "  basebackup:\n  - waldir: /w\n  pgpass"),
        ]:
            for newline in ("\n", "\r\n"):
                with self.subTest(cause=cause, newline=newline):
                    good = GOOD.replace("\n", newline)
                    broken = GOOD.replace(right, wrong).replace("\n", newline)
                    self.assertNotEqual(broken, good)
                    self.assertEqual(fix(broken, cause), good)
                    self.assertEqual(fix(good, cause), good)

    def test_a_new_section_admits_the_replication_user(self):
        for rest in ("", "bootstrap:\n"):
            fixed = fix(GOOD.replace(BOOTSTRAP, rest), "no-bootstrap-section")
            self.assertTrue(fixed.startswith(GOOD.replace(BOOTSTRAP, "")))
            self.assertIn(
                "host replication kb_repl 10.0.0.0/16 scram-sha-256",
                yaml.safe_load(fixed)["bootstrap"]["pg_hba"],
            )

    def test_what_cannot_be_edited_is_refused(self):
        for text in ("tags: {nofailover: true}\n", "", "- a\n"):
            with self.assertRaisesRegex(SystemExit, "à la main"):
                fix(text, "nofailover")
