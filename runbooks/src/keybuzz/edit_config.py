"""edit-config CAUSE LOCALE NETWORK RAFT_DIR: prints patroni.yml without one fault.

The text is edited, so that comments and layout survive. The same change is made to the
parsed document, and the edit is refused unless the two agree.
"""

from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Any

import yaml

BOOTSTRAP = """\
bootstrap:
  dcs:
    ttl: 30
    loop_wait: 10
    retry_timeout: 10
    maximum_lag_on_failover: 1048576
    postgresql:
      use_pg_rewind: true
      use_slots: true
  initdb:
    - encoding: UTF8
    - locale: {locale}
    - data-checksums
"""
PG_HBA = """\
  pg_hba:
    - local all all trust
    - host replication {user} {network} scram-sha-256
    - host all all {network} scram-sha-256
"""
REFUSAL = "cette configuration ne se corrige pas sans changer autre chose : la corriger à la main"


def parse(text: str) -> Any:
    try:
        return yaml.safe_load(text)
    except yaml.YAMLError as error:
        # The error's own text quotes the line, which may hold a password.
        mark = getattr(error, "problem_mark", None)
        where = f" ligne {mark.line + 1}" if mark else ""
        sys.exit(f"patroni.yml : erreur YAML{where}")


class Edit:
    """A configuration's text, and the document that it must parse to."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.expected: dict[str, Any] = parse(text)

    def substitute(self, section: str, pattern: str, replacement: str) -> None:
        """Replaces the first match within one top-level section."""
        self.text = re.sub(
            rf"(?ms)^{section}:.*?(?=^[^\s#-]|\Z)",
            lambda found: re.sub("(?m)" + pattern, replacement, found[0], count=1),
            self.text,
            count=1,
        )

    def set_value(self, section: str, key: str, value: str) -> None:
        pattern = rf"^([ -]+{key}:\s*)[^\s#]+"
        self.substitute(section, pattern, r"\g<1>" + value.replace("\\", r"\\"))

    def remove_waldir(self) -> None:
        options = self.expected["postgresql"].get("basebackup")
        if "waldir" not in str(options):
            return
        self.substitute("postgresql", r"^[ -]+waldir:.*\n?", "")
        if isinstance(options, dict):
            del options["waldir"]
        else:
            options[:] = [option for option in options if "waldir" not in option]
        if not options:
            self.substitute("postgresql", r"^ +basebackup:.*\n", "")
            del self.expected["postgresql"]["basebackup"]

    def allow_failover(self) -> None:
        self.set_value("tags", "nofailover", "false")
        self.expected["tags"]["nofailover"] = False

    def set_locale(self, locale: str) -> None:
        self.set_value("bootstrap", "locale", locale)
        for option in self.expected["bootstrap"]["initdb"]:
            if isinstance(option, dict) and "locale" in option:
                option["locale"] = locale

    def move_raft(self, directory: str) -> None:
        self.set_value("raft", "data_dir", directory)
        self.expected["raft"]["data_dir"] = directory

    def restore_bootstrap(self, locale: str, network: str) -> None:
        if self.expected.get("bootstrap"):
            return
        for parent in self.expected.values():
            if isinstance(parent, dict) and "bootstrap" in parent:
                self.unindent_bootstrap(parent)
                return
        added = BOOTSTRAP.format(locale=locale)
        postgresql = self.expected["postgresql"]
        if "pg_hba" not in postgresql:
            user = postgresql["authentication"]["replication"]["username"]
            added += PG_HBA.format(user=user, network=network)
        self.expected.update(parse(added))
        rest = re.sub(
            r"(?m)^bootstrap:[^\n#]*(#.*)?\n?",
            lambda found: found[1] + "\n" if found[1] else "",
            self.text,
        )
        newline = "\r\n" if "\r\n" in rest else "\n"
        self.text = rest.rstrip("\r\n") + ("\n\n" + added).replace("\n", newline)

    def unindent_bootstrap(self, parent: dict[str, Any]) -> None:
        self.text = re.sub(
            r"(?m)^( +)bootstrap:.*\n(?:\1 .*\n?| *\r?\n| *#.*\n)*",
            lambda found: re.sub("(?m)^" + found[1], "", found[0]),
            self.text,
            count=1,
        )
        self.expected["bootstrap"] = parent.pop("bootstrap")


def without_fault(text: str, cause: str, locale: str, network: str, raft: str) -> str:
    edit = Edit(text)
    try:
        if cause == "replicas-cannot-clone":
            edit.remove_waldir()
        elif cause == "nofailover":
            edit.allow_failover()
        elif cause == "bad-locale":
            edit.set_locale(locale)
        elif cause == "raft-in-container-layer":
            edit.move_raft(raft)
        elif "bootstrap" in cause:
            edit.restore_bootstrap(locale, network)
    except (KeyError, TypeError, AttributeError):
        sys.exit(REFUSAL)
    if parse(edit.text) != edit.expected:
        sys.exit(REFUSAL)
    return edit.text


def main(argv: list[str]) -> None:
    try:
        text = Path("/etc/patroni/patroni.yml").read_bytes().decode()
    except (OSError, UnicodeDecodeError) as error:
        sys.exit(f"patroni.yml : {error}")
    sys.stdout.buffer.write(without_fault(text, *argv).encode())
