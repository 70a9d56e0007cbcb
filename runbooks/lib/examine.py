"""Prints all facts about a member as one line of JSON. Changes nothing.

Standard input is the service's log.
"""

from __future__ import annotations

import argparse
import contextlib
import glob
import importlib
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from access import effective_settings, lookup, postgres_environment
from errors import latest_errors, lines_since, postgres_logs
from member import Json, RestApi, dcs_facts, is_open, rest_facts, section, split_address
from storage import apply_delay, directory_facts, wal_facts

DCS_DEFAULTS = {"ttl": 30, "loop_wait": 10, "retry_timeout": 10}
QUERY = r"""
WITH wal AS (
  SELECT NOT pg_is_in_recovery() AS writes, current_setting('synchronous_standby_names') AS standbys,
    CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END AS lsn)
SELECT json_strip_nulls(json_build_object(
  'position', lsn - '0/0',
  'replication', (SELECT status FROM pg_stat_wal_receiver WHERE status = 'streaming'),
  'replay_paused', CASE WHEN NOT writes THEN pg_is_wal_replay_paused() END,
  'read_only', writes AND current_setting('default_transaction_read_only')::bool,
  'awaits_standby', writes AND standbys <> '' AND
    (SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
      < coalesce(substring(standbys FROM '(\d+) *\(')::int, 1),
  -- Patroni's crash recovery leaves .ready files even if nothing is archived.
  'unarchived', CASE WHEN current_setting('archive_mode') = 'off' THEN 0 END,
  'archive_failed',
    (SELECT last_failed_time > coalesce(last_archived_time, '-infinity') FROM pg_stat_archiver),
  'lagging', (SELECT json_agg(application_name) FROM pg_stat_replication
    WHERE lsn - replay_lsn > 16 * 2^20 AND replay_lag > '1 minute'),
  'slots', (
    SELECT json_agg(format('slot %s retains %s', slot_name, pg_size_pretty(lsn - restart_lsn)))
    FROM pg_replication_slots WHERE lsn - restart_lsn > greatest(32 * 2^20, CASE WHEN active
      THEN :free ELSE least(:free / 10, pg_size_bytes(current_setting('max_wal_size'))) END))))
FROM wal
"""


def sql_facts(environment: dict[str, str], free: int) -> Json:
    command = ["psql", "-XAtqw", "-vON_ERROR_STOP=1", f"-vfree={free}"]
    environment = {**environment, "PGOPTIONS": "-c search_path=pg_catalog"}
    try:
        done = subprocess.run(
            command, input=QUERY, env=environment, capture_output=True, text=True, timeout=15
        )
        if done.returncode:
            return {"sql_error": done.stderr[:300] or "psql failed"}
        return section(json.loads(done.stdout))
    except (OSError, ValueError, subprocess.SubprocessError) as error:
        return {"sql_error": str(error)}


def dcs_details(dcs: Any, cluster: Any) -> Json:
    facts = {
        "dcs_members": [member.name for member in cluster.members],
        "dcs_position": getattr(cluster, "status", cluster).last_lsn or 0,
        "dcs_timeline": cluster.timeline,
        "dynamic": cluster.config.data if cluster.config else {},
    }
    if type(dcs).__name__ == "Etcd3":
        # A full etcd still answers reads.
        try:
            response = dcs._client.call_rpc("/maintenance/alarm", {"action": "GET"})
            facts["dcs_alarms"] = [alarm.get("alarm") for alarm in response.get("alarms", [])]
        except Exception as error:
            facts["alarms_error"] = type(error).__name__
    if cluster.leader and cluster.leader.conn_url:
        target = cluster.leader.conn_kwargs()
        if not is_open(target["host"], int(target["port"])):
            facts["leader_closed"] = f"{target['host']}:{target['port']}"
    return facts


def configuration_facts(settings: Json) -> Json:
    bootstrap = section(settings.get("bootstrap"))
    raft = section(settings.get("raft"))
    postgresql = section(settings.get("postgresql"))
    options = [section(option) for option in bootstrap.get("initdb") or []]
    wanted = [str(option["locale"]) for option in options if "locale" in option]
    # Alpine's C library has no such program, and accepts any name.
    can_list = wanted and shutil.which("locale")
    known = subprocess.check_output(["locale", "-a"], text=True) if can_list else " ".join(wanted)
    unusable = "empty" if "bootstrap" in settings else "absent"
    return {
        "scope": str(settings.get("scope", "")),
        "namespace": str(settings.get("namespace", "/service/")),
        "bootstrap": "usable" if bootstrap else unusable,
        "bootstrap_nested": any("bootstrap" in section(v) for v in settings.values()),
        "nofailover": bool(section(settings.get("tags")).get("nofailover")),
        "waldir_in_data": f"{postgresql.get('data_dir')}/pg_wal"
        in str(postgresql.get("basebackup")),
        "raft_self": str(raft.get("self_addr", "")),
        "raft_data_dir": str(raft.get("data_dir", "")),
        "raft_partners": [str(peer) for peer in raft.get("partner_addrs") or []],
        "raft_journal": bool(raft.get("data_dir") and glob.glob(f"{raft['data_dir']}/*")),
        "locale": " ".join(wanted),
        "locale_known": all(
            name.lower().replace("-", "") in known.lower().replace("-", "").split()
            for name in wanted
        ),
    }


def closed_ports(partners: list[str], api: RestApi, options: argparse.Namespace) -> list[str]:
    addresses = [split_address(partner, 0) for partner in partners]
    endpoints = [(address, options.raft_port or port) for address, port in addresses]
    endpoints += [(address, api.port) for address in options.peers]
    return [f"{address}:{port}" for address, port in endpoints if not is_open(address, port)]


def installation_facts(settings: Json) -> Json:
    facts = {
        "member_name": str(settings.get("name", "")),
        "version": importlib.import_module("patroni.version").__version__,
    }
    name = lookup(settings, "postgresql.bin_name.pg_ctl") or "pg_ctl"
    # Without bin_dir it depends on the service's PATH, which a stopped unit does not show.
    directory = lookup(settings, "postgresql.bin_dir")
    if directory and not shutil.which(name, path=directory):
        facts["missing_program"] = os.path.join(directory, name)
    device = lookup(settings, "watchdog.device") or "/dev/watchdog"
    is_required = lookup(settings, "watchdog.mode") in ("require", "required")
    if is_required and not os.access(device, os.W_OK):
        facts["watchdog_missing"] = device
    return facts


def examine(options: argparse.Namespace, log: list[str]) -> Json:
    path = options.config
    try:
        settings = effective_settings(path)
    except (OSError, ValueError) as error:
        return {"config_error": str(error)}
    if not settings.get("scope") or not lookup(settings, "postgresql.data_dir"):
        return {"config_error": f"{path}: `scope` or `postgresql.data_dir` is missing"}
    data = Path(lookup(settings, "postgresql.data_dir"))
    if not data.is_absolute():
        raise ValueError("a relative data_dir is not supported")
    environment = {**postgres_environment(settings), "LC_ALL": "C"}
    api = RestApi(settings, options.rest_port)
    facts = {
        **configuration_facts(settings),
        **installation_facts(settings),
        **dcs_facts({**DCS_DEFAULTS, **settings}, dcs_details),
        **rest_facts(api),
        **directory_facts(data),
    }
    # It may hold passwords, so it is no fact.
    dynamic = facts.pop("dynamic", {})
    facts["closed"] = closed_ports(facts["raft_partners"], api, options)
    if facts["postgres"] or facts["state"] == "running":
        facts.update(sql_facts(environment, facts["disk_free"]))
    leads = facts["state"] == "running" and facts["role"] != "replica"
    is_missing = not leads and facts["replication"] != "streaming"
    facts.update(wal_facts(data, environment, is_missing))
    if is_missing:
        # patroni/repair asks again before a clone, and then needs an answer.
        with contextlib.suppress(OSError, ValueError, subprocess.SubprocessError):
            facts["apply_delay"] = apply_delay(settings, dynamic, environment)
    if "forks" not in facts:
        facts["position"] = 0
    files = postgres_logs(data, lookup(settings, "postgresql.config_dir") or str(data), environment)
    if directory := lookup(settings, "log.dir"):
        files.insert(0, Path(directory, "patroni.log"))
    log += [line for file in files for line in lines_since(file, options.since)]
    loop = sum("waiting for leader to bootstrap" in line for line in log)
    return {**facts, "errors": latest_errors(log), "loop": loop}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("config")
    parser.add_argument("since", type=int, help="older log lines are ignored")
    parser.add_argument("--rest-port", type=int, default=0)
    parser.add_argument("--raft-port", type=int, default=0)
    parser.add_argument("--peers", nargs="*", default=[], help="addresses with the same REST port")
    options = parser.parse_args()
    log = sys.stdin.buffer.read().decode(errors="replace").splitlines()
    try:
        facts = {**examine(options, log), "inspected": True}
    except Exception as error:
        # Patroni's own errors may quote its configuration.
        is_plain = isinstance(error, (OSError, ValueError))
        facts = {"failure": str(error) if is_plain else type(error).__name__}
    print(json.dumps(facts), flush=True)
    # The DCS client's threads cannot be stopped.
    os._exit(0)
