"""Whether replication advances. One sample can't tell: a failing WAL receiver streams for an instant."""

from __future__ import annotations

import contextlib
import json
import time
from typing import NamedTuple

from reprise_patroni.examine.sql import SqlError, query
from reprise_patroni.facts import Facts

INTERVAL = 0.5
# How long something may stand still before it counts as stalled.
PATIENCE = 6
# The keys are the fields of Sample.
SAMPLE = """
SELECT json_build_object(
  'position', CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
    ELSE pg_current_wal_flush_lsn() END - '0/0',
  'received', CASE WHEN pg_is_in_recovery() THEN coalesce(pg_last_wal_receive_lsn() - '0/0', 0) ELSE 0 END,
  'receiver', coalesce((SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming'), 0),
  'startup', coalesce((SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'), ''),
  'flushed', coalesce((SELECT json_object_agg(application_name, flush_lsn - '0/0')
    FROM pg_stat_replication WHERE flush_lsn IS NOT NULL AND NOT EXISTS (
      SELECT FROM pg_replication_slots WHERE active_pid = pid AND slot_type = 'logical')), '{}'),
  'commits', array(SELECT format('%s %s', pid, query_start) FROM pg_stat_activity
    WHERE wait_event = 'SyncRep' ORDER BY query_start LIMIT 20))
"""


class Sample(NamedTuple):
    position: int
    received: int
    # The process of a WAL receiver that streams, or 0.
    receiver: int
    # What the startup process waits for.
    startup: str
    # By standby.
    flushed: dict[str, int]
    # Those that wait for a synchronous standby.
    commits: list[str]


def judge(facts: Facts, samples: list[Sample]) -> bool:
    """Sets the facts that follow from two or more samples. Returns whether another could change them."""
    first, previous, last = samples[0], samples[-2], samples[-1]
    streams = bool(last.receiver) and last.receiver == previous.receiver
    if streams or facts.replication == "streaming":
        facts.replication = "streaming" if streams else ""
    facts.advances = last.position > first.position
    facts.awaits_delay = last.startup == "RecoveryApplyDelay"
    is_held = facts.awaits_delay or facts.replay_paused
    is_stalled = streams and not is_held and not facts.advances and first.received > last.position
    facts.replay_stalled = (last.startup or "nothing") if is_stalled else ""
    facts.stalled_standbys = tuple(
        name for name, at in last.flushed.items() if first.flushed.get(name) == at < first.position
    )
    facts.commits_hang = bool(set(first.commits) & set(last.commits)) and not facts.awaits_standby
    is_starting = bool(last.receiver) and not streams
    return is_starting or is_stalled or bool(facts.stalled_standbys) or facts.commits_hang


class Progress:
    """Takes the first sample at once, so that other work can fill the first interval."""

    def __init__(self, environment: dict[str, str]) -> None:
        self.environment = environment
        self.samples: list[Sample] = []
        self.due = 0.0
        # If the server does not answer, the next query says why.
        with contextlib.suppress(SqlError):
            self._sample()

    def _sample(self) -> None:
        time.sleep(max(0, self.due - time.monotonic()))
        try:
            self.samples.append(Sample(**json.loads(query(SAMPLE, self.environment))))
        except (ValueError, TypeError):
            raise SqlError("psql printed an unexpected result") from None
        self.due = time.monotonic() + INTERVAL

    def add_to(self, facts: Facts) -> None:
        deadline = time.monotonic() + PATIENCE
        self._sample()
        while len(self.samples) < 2 or (judge(facts, self.samples) and time.monotonic() < deadline):
            self._sample()
