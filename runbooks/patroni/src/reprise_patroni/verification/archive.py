"""The latest backup of a running cluster, and how far the archive must lead from it."""

from __future__ import annotations

import re
from typing import NamedTuple

from reprise_patroni.documents import Json
from reprise_patroni.postgres import backrest
from reprise_patroni.refusal import require
from reprise_patroni.replacement.restoring import leads_to


class Segments(NamedTuple):
    """Names and positions of WAL files of one size."""

    size: int

    def start(self, name: str) -> int:
        return (int(name[8:16], 16) << 32) + int(name[16:24], 16) * self.size

    def floor(self, position: int) -> int:
        return position - position % self.size

    def suffix(self, position: int) -> str:
        """The name of the segment at that position, without its timeline."""
        return f"{position >> 32:08X}{(position & 0xFFFFFFFF) // self.size:08X}"

    def usable_end(self, newest: str, timeline: int, forks: dict[int, int]) -> int:
        """Where the archive ends on the way to that timeline, if it has no gap."""
        own, end = int(newest[:8], 16), self.start(newest) + self.size
        require(
            own <= timeline,
            f"the archive has the timeline {own}, but the cluster is on {timeline}: a restore would"
            " follow the wrong one. Find the server that has archived it",
        )
        if own == timeline:
            return end
        return min(end, self.floor(forks.get(own, max(forks.values(), default=0))))

    def recovered_end(self, log: str) -> int:
        """PostgreSQL asks for a segment only once it has read all before it."""
        names = re.findall(r'restored log file "([0-9A-F]{24})" from archive', log)
        return max((self.start(name) + self.size for name in names), default=0)


class Backup(NamedTuple):
    # What `pgbackrest info` says about it.
    details: Json
    # pgBackRest, with the options that select the stanza and the repository.
    command: list[str]
    forks: dict[int, int]

    def newest_segment(self) -> str:
        archives = backrest.info(self.command)["archive"]
        found = [one["max"] for one in archives if one["database"] == self.details["database"]]
        require(any(found), "the archive is empty")
        return str(found[0])


def latest_backup(command: list[str], system: str, timeline: int, repository: int) -> Backup:
    """The newest one from which the cluster's present timeline can be reached."""
    command = command + [f"--repo={repository}"] * bool(repository)
    stanza, found = backrest.info(command), []
    databases = [db for db in backrest.current_databases(stanza) if str(db["system-id"]) == system]
    require(databases, f"the stanza {stanza['name']} belongs to another database than the cluster")
    command = [word for word in command if not word.startswith("--repo=")]
    for database in databases:
        histories = backrest.histories(command, database)
        key = {name: database[name] for name in ("id", "repo-key")}
        forks = histories.get(timeline, {}).get("forks", {})
        for backup in stanza["backup"]:
            if backup["database"] == key and leads_to(backup, timeline, histories):
                found.append(Backup(backup, [*command, f"--repo={key['repo-key']}"], forks))
    require(stanza["backup"], f"the stanza {stanza['name']} has no backup")
    require(
        found,
        f"no backup leads to the cluster's timeline {timeline}, or the archive lacks"
        f" {timeline:08X}.history: take a new backup",
    )
    latest = max(found, key=lambda one: one.details["timestamp"]["stop"])
    selected = backrest.info(latest.command, f"--set={latest.details['label']}")
    return latest._replace(details=selected["backup"][0])
