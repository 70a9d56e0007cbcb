"""Prints all facts about a member as one line of JSON. Changes nothing.

Standard input is the service's log.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from pathlib import Path

from reprise_patroni.access.member import Member
from reprise_patroni.access.network import split_address
from reprise_patroni.documents import lookup
from reprise_patroni.examine.configuration import add_configuration, add_installation
from reprise_patroni.examine.logs import latest_errors, logged_in_files, plain_lines, server_setting
from reprise_patroni.examine.network import add_network
from reprise_patroni.examine.progress import Progress
from reprise_patroni.examine.sessions import holders, titles
from reprise_patroni.examine.sql import SqlError, add_sql
from reprise_patroni.examine.status import add_dcs, add_rest
from reprise_patroni.examine.storage import add_directory, add_wal
from reprise_patroni.facts import Facts
from reprise_patroni.postgres.delay import apply_delay


def main(argv: list[str]) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("service", help="the facts from the service manager, as JSON")
    parser.add_argument("config")
    parser.add_argument("since", type=int, help="older log lines are ignored")
    parser.add_argument("--rest-port", type=int, default=0)
    parser.add_argument("--raft-port", type=int, default=0)
    parser.add_argument("--peers", nargs="*", default=[], help="addresses with the same REST port")
    parser.add_argument("--brief", action="store_true", help="only what the overview needs")
    options = parser.parse_args(argv)
    facts = Facts()
    if not facts.add_json(options.service):
        parser.error(f"invalid facts: {options.service}")
    log = sys.stdin.buffer.read().decode(errors="replace").splitlines()
    try:
        facts.add(examine(options, log))
        facts.inspected = True
    except Exception as error:
        # Patroni's own errors may quote its configuration.
        is_plain = isinstance(error, (OSError, ValueError, ImportError))
        facts.failure = str(error) if is_plain else type(error).__name__
    print(facts.to_json(), flush=True)
    # The DCS client's threads cannot be stopped.
    os._exit(0)


def examine(options: argparse.Namespace, log: list[str]) -> Facts:
    facts, path = Facts(), options.config
    try:
        member = Member.from_config(path)
    except (OSError, ValueError) as error:
        facts.config_error = str(error)
        return facts
    settings = member.settings
    if not settings.get("scope") or not lookup(settings, "postgresql.data_dir"):
        facts.config_error = f"{path}: `scope` or `postgresql.data_dir` is missing"
        return facts
    data = Path(lookup(settings, "postgresql.data_dir"))
    if not data.is_absolute():
        raise ValueError("a relative data_dir is not supported")
    environment = {**member.login(), "LC_ALL": "C"}
    api = member.api(options.rest_port)
    add_configuration(facts, settings)
    add_installation(facts, settings)
    progress = None if options.brief else Progress(environment)
    dcs = add_dcs(facts, member)
    add_rest(facts, api)
    add_directory(facts, data)
    # After the DCS, so that no position is older than the one that the leader has published there.
    if facts.postgres or facts.state == "running":
        add_server(facts, data, environment, progress)
    if options.brief:
        add_wal(facts, data, environment, scan=False)
        return facts
    add_network(
        facts, settings, dcs.members, site_addresses(facts.raft_partners, api.port, options)
    )
    leads = facts.state == "running" and facts.role != "replica"
    is_missing = not leads and facts.replication != "streaming"
    add_wal(facts, data, environment, scan=is_missing)
    if is_missing and not facts.apply_delay:
        try:
            facts.apply_delay = apply_delay(settings, dcs.dynamic, environment)
        except (OSError, ValueError, subprocess.SubprocessError) as error:
            facts.delay_error = type(error).__name__
    logs = [plain_lines(log), *logged_in_files(data, settings, environment, options.since)]
    facts.errors = tuple(error for lines in logs for error in latest_errors(lines))
    facts.loop = sum("waiting for leader to bootstrap" in line for lines in logs for line in lines)
    if any("shared memory" in error for error in facts.errors):
        facts.huge_pages = server_setting("huge_pages", settings, environment)
    return facts


def add_server(
    facts: Facts, data: Path, environment: dict[str, str], progress: Progress | None
) -> None:
    try:
        add_sql(facts, environment)
        if progress:
            progress.add_to(facts)
    except SqlError as error:
        facts.sql_error = str(error)
        if "too many clients" in facts.sql_error or "connection slots" in facts.sql_error:
            facts.connections_full = True
    if facts.connections_full:
        facts.connections = holders(titles(data))


def site_addresses(
    partners: tuple[str, ...], rest_port: int, options: argparse.Namespace
) -> list[str]:
    """Raft's partners and the peers that the caller names. The DCS may not list them."""
    addresses = [split_address(partner, 0) for partner in partners]
    endpoints = [(address, options.raft_port or port) for address, port in addresses]
    endpoints += [(address, rest_port) for address in options.peers]
    return [f"{address}:{port}" for address, port in endpoints]
