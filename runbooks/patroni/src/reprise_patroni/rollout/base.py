"""What the steps of a switchover, restart or update share. Each subclass is a program.

Arguments: CONFIG SURVEY COMMAND [ARGUMENT...]
SURVEY has a line "HOST ROLE JSON" for each host, from `identify` at the start of the run.
The exit status is 1 for a refusal, and 2 if something can't be read.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
from urllib.parse import urlsplit

from reprise_patroni.access.dcs import ask_dcs
from reprise_patroni.access.member import Member
from reprise_patroni.documents import Json, lookup, section
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.topology import Leaderless, Topology

UNREADABLE = (OSError, ValueError, http.client.HTTPException, subprocess.SubprocessError)
INTERRUPTED = """
    SELECT 'Transactions older than a minute will be aborted: ' || count(*) || '.'
    FROM pg_stat_activity WHERE backend_type = 'client backend'
      AND xact_start < now() - interval '1 minute' HAVING count(*) > 0"""
LOGICAL_SLOTS = "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'"


def dotted(version: int) -> str:
    return f"{version // 10000}.{version % 10000}"


def numbered(version: str) -> int:
    match = re.fullmatch(r"([1-9][0-9])\.([0-9]{1,3})", version)
    if not match:
        raise Refusal(f"expected a version such as 16.4, not {version!r}")
    return int(match[1]) * 10000 + int(match[2])


def with_state_of_dcs(reason: str, config: str) -> str:
    """Patroni answers from a cache, so it shows a lost quorum only as a leader that steps down."""
    _, error = ask_dcs(Member.from_config(config).settings, lambda *_: True)
    return f"the DCS can't be read, so {reason}: {error}" if error else reason


class Rollout:
    """Each public method is a command. It runs on one member, and may ask the others."""

    def __init__(self, member: Member, survey: str) -> None:
        self.member = member
        rows = [line.split(None, 2) for line in survey.splitlines() if line]
        self.hosts: dict[str, Json] = {host: json.loads(facts) for host, _, facts in rows}
        self.surveyed = {facts["name"]: facts for facts in self.hosts.values() if "name" in facts}

    @classmethod
    def run(cls, argv: list[str]) -> None:
        path, survey, command, *arguments = argv
        # Lets `finally` undo a temporary change.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        status = 0
        try:
            commands = cls(Member.from_config(path), survey)
            print(getattr(commands, command)(*arguments) or "", end="", flush=True)
        except Exception as error:
            status = 1 if isinstance(error, Refusal) else 2
            reason = str(error) if status == 1 else f"{type(error).__name__}: {error}"
            if isinstance(error, Leaderless):
                reason = with_state_of_dcs(reason, path)
            print(reason, file=sys.stderr)
        # The DCS client's threads cannot be stopped, and may crash an orderly exit.
        os._exit(status)

    def settled(self) -> None:
        """Replication is as good as at the start of the run."""
        cluster = self._read()
        leader, me = cluster.leader, cluster.member(self._name())
        if not me.runs:
            raise Refusal(f"{me.name} is {me.state}")
        for name, facts in self.surveyed.items():
            if facts["follows"] and name != leader.name:
                if not cluster.streams(cluster.member(name)):
                    raise Refusal(f"{name} does not stream")
        if cluster.is_synchronous and any(f["synchronous"] for f in self.surveyed.values()):
            able = [member for member in cluster.replicas if cluster.can_be_synchronous(member)]
            if able and not any(member.is_synchronous for member in able):
                raise Refusal("there is no synchronous standby yet")

    def cautions(self, successor: str) -> str:
        """What a switchover costs besides the pause."""
        cluster, notes = self._read(), []
        if successor and cluster.is_asynchronous(successor):
            notes.append("Every replica is made synchronous until the switchover is done.")
        if cluster.leader.name == self._name():
            with contextlib.suppress(*UNREADABLE):
                notes.append(self._output("psql", "-XAtwc", INTERRUPTED))
                slots = set(self._output("psql", "-XAtwc", LOGICAL_SLOTS).split())
                if lost := sorted(slots - section(cluster.config.get("slots")).keys()):
                    notes.append(f"Patroni does not move the logical slots {', '.join(lost)}.")
        return " ".join(filter(None, notes))

    def may_change(self, strategy: str) -> None:
        cluster = self._read()
        cluster.require_unpaused()
        if cluster.leader.name == self._name() and not self._is_in_place(strategy):
            raise Refusal(f"{cluster.leader.name} is the leader now")

    def _is_in_place(self, strategy: str) -> bool:
        return "in-place" in strategy.split() and bool(self.surveyed[self._name()]["leads"])

    def server_program(self) -> str:
        name = str(lookup(self.member.settings, "postgresql.bin_name.postgres") or "postgres")
        path = shutil.which(name, path=self.member.login()["PATH"])
        if not path:
            raise ValueError(f"{name} is neither in postgresql.bin_dir nor in Patroni's PATH")
        return os.path.realpath(path)

    def _installed(self) -> int:
        return numbered(self._output(self.server_program(), "--version").split()[2])

    def _read(self) -> Topology:
        listing, statuses = self._get("/cluster"), {}
        # The leader first: otherwise what it writes meanwhile would count as lag.
        for entry in sorted(listing["members"], key=lambda e: "leader" not in e["role"]):
            url = urlsplit(entry.get("api_url") or "")
            api = self.member.api(url.port or 0)
            statuses[entry["name"]] = api.get("/patroni", url.hostname or "")
        return Topology(listing, self._get("/config"), statuses)

    def _name(self) -> str:
        reported = lookup(self._get("/patroni"), "patroni.name")
        return str(reported or self.member.settings.get("name") or os.uname().nodename)

    def _get(self, path: str) -> Json:
        status, text = self.member.api().request("GET", path)
        if status != 200:
            raise ValueError(f"GET {path}: status {status}; is the DCS reachable?")
        return section(json.loads(text))

    def _change(self, method: str, path: str, body: Json) -> tuple[int, str]:
        print(method, path, json.dumps(body), flush=True)
        status, text = self.member.api().request(method, path, json.dumps(body))
        if status >= 300 and status != 503:
            raise Refusal(f"Patroni refused: {text}")
        return status, text

    def _output(self, *command: str) -> str:
        environment = self.member.login()
        return subprocess.check_output(command, env=environment, text=True, timeout=30).strip()
