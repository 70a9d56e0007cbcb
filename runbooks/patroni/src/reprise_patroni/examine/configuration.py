"""What a member's configuration asks for, and whether the installation provides it."""

from __future__ import annotations

import glob
import os
import re
import shutil
import subprocess

from reprise_patroni import releases
from reprise_patroni.documents import Json, is_true, lookup, section
from reprise_patroni.facts import Facts


def add_configuration(facts: Facts, settings: Json) -> None:
    bootstrap = section(settings.get("bootstrap"))
    raft = section(settings.get("raft"))
    postgresql = section(settings.get("postgresql"))
    options = [section(option) for option in bootstrap.get("initdb") or []]
    wanted = [str(option["locale"]) for option in options if "locale" in option]
    # Alpine's C library has no such program, and accepts any name.
    can_list = wanted and shutil.which("locale")
    known = subprocess.check_output(["locale", "-a"], text=True) if can_list else " ".join(wanted)
    facts.scope = str(settings.get("scope", ""))
    facts.namespace = str(settings.get("namespace", "/service/"))
    facts.bootstrap = "usable" if bootstrap else "empty" if "bootstrap" in settings else "absent"
    facts.bootstrap_nested = any("bootstrap" in section(value) for value in settings.values())
    tags = releases.obeyed_tags(settings.get("tags"), releases.installed())
    facts.nofailover = forbids_failover(tags)
    if re.fullmatch(r"\d{1,9}", priority := str(tags.get("failover_priority"))):
        facts.priority = int(priority)
    facts.nostream = is_true(tags.get("nostream"))
    wal_directory = f"{postgresql.get('data_dir')}/pg_wal"
    facts.waldir_in_data = wal_directory in str(postgresql.get("basebackup"))
    facts.raft_self = str(raft.get("self_addr", ""))
    facts.raft_data_dir = str(raft.get("data_dir", ""))
    facts.raft_partners = tuple(str(peer) for peer in raft.get("partner_addrs") or [])
    facts.raft_journal = bool(raft.get("data_dir") and glob.glob(f"{raft['data_dir']}/*"))
    facts.locale = " ".join(wanted)
    facts.locale_known = all(
        name.lower().replace("-", "") in known.lower().replace("-", "").split() for name in wanted
    )


def forbids_failover(tags: Json) -> bool:
    """As in Patroni, `nofailover` wins over `failover_priority`."""
    if tags.get("nofailover") is not None:
        return bool(tags["nofailover"])
    return re.fullmatch(r"0|-\d+", str(tags.get("failover_priority"))) is not None


def add_installation(facts: Facts, settings: Json) -> None:
    facts.member_name = str(settings.get("name", ""))
    facts.version = releases.installed()
    name = lookup(settings, "postgresql.bin_name.pg_ctl") or "pg_ctl"
    # Without bin_dir it depends on the service's PATH, which a stopped unit does not show.
    directory = lookup(settings, "postgresql.bin_dir")
    if directory and not shutil.which(name, path=directory):
        facts.missing_program = os.path.join(directory, name)
    device = lookup(settings, "watchdog.device") or "/dev/watchdog"
    is_required = lookup(settings, "watchdog.mode") in ("require", "required")
    if is_required and not os.access(device, os.W_OK):
        facts.watchdog_missing = device
