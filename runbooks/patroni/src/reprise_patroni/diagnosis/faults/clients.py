"""What applications and other readers experience, however content Patroni is.

These causes fail a diagnosis, but are no part of the cluster's verdict.
"""

from __future__ import annotations

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.consumers import current_errors
from reprise_patroni.diagnosis.rules import Rules

RULES = Rules()
rule = RULES.add


@rule(
    "Ending the blocker rolls its work back, so ask its owner first. Then end it with "
    "`pg_terminate_backend`; a prepared transaction needs `COMMIT PREPARED` or `ROLLBACK PREPARED`.",
    explains=False,
)
def clients_blocked(m: MemberFacts, c: Cluster) -> object:
    return "; ".join(m.blockers)


@rule("If this client should get in, correct what the message names.", explains=False)
def clients_refused(m: MemberFacts, c: Cluster) -> object:
    errors = current_errors(m, c, "refused")
    return errors and "; ".join([errors, *m.limits_reached])


@rule("Find the reader in PostgreSQL's log, and correct what the message names.", explains=False)
def readers_cut_off(m: MemberFacts, c: Cluster) -> object:
    return current_errors(m, c, "cut-off")


@rule("Find the clients and their statements in PostgreSQL's log.", explains=False)
def statements_fail(m: MemberFacts, c: Cluster) -> object:
    return current_errors(m, c, "failed", "timed-out")


@rule(
    "Its consumer has lost changes: it needs a new slot and a new copy of the data.", explains=False
)
def slot_lost(m: MemberFacts, c: Cluster) -> object:
    own = [one.slot_name for one in c.members if m.lost_slots]
    names = ", ".join(name for name in m.lost_slots if name not in own)
    return m.leads and names and f"the WAL of slot {names} has been removed"
