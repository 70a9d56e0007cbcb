"""What keeps clients, the other members or this diagnosis from using a member."""

from __future__ import annotations

import re

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts, value_for
from reprise_patroni.diagnosis.outlook import failover_of
from reprise_patroni.diagnosis.overview import ENGLISH
from reprise_patroni.diagnosis.ranking import Ranking
from reprise_patroni.diagnosis.rules import Rules, clauses
from reprise_patroni.diagnosis.states import OPEN_PORT, UNKNOWN
from reprise_patroni.diagnosis.unexplained import decision
from reprise_patroni.facts import Facts

RULES = Rules()
rule = RULES.add
LOGIN_ERROR = (
    r"password authentication failed|no password supplied|pg_hba.conf|role \S+ (does|is) not"
)


@rule(
    "End idle sessions with `pg_terminate_backend`, or restart the application that holds them. "
    "Then limit its pool. Raising `max_connections` needs a restart."
)
def connections_exhausted(m: MemberFacts, c: Cluster) -> object:
    return m.connections_full and f"max_connections is used up: {m.connections or m.sql_error}"


@rule(
    "End old transactions, drop stale prepared transactions and slots, then run `VACUUM` in that "
    "database. PostgreSQL refuses writes when 3 million are left (before version 14: 1 million).",
    explains=False,
)
def wraparound(m: MemberFacts, c: Cluster) -> object:
    return m.wraparound


@rule(
    "Make `postgresql.authentication.superuser` and `pg_hba` agree with the role. Patroni needs it too."
)
def superuser_login(m: MemberFacts, c: Cluster) -> object:
    return re.search(LOGIN_ERROR, m.sql_error) and m.sql_error


def is_loopback(address: str) -> bool:
    return address.startswith(("127.", "localhost:", "[::1]", "0.0.0.0:"))


@rule("Set `connect_address` to the address under which the other members reach this host.")
def bad_connect_address(m: MemberFacts, c: Cluster) -> object:
    pairs = c.each(lambda o: (o.rest_address, o.sql_address) * (o is not m))
    others = [address for pair in pairs for address in pair if address]
    is_remote = not all(map(is_loopback, others))
    own = [address for address in (m.rest_address, m.sql_address) if address]
    wrong = [a for a in own if a in others or (is_remote and is_loopback(a))]
    if not wrong:
        return False
    names = [o.member_name for o in c.members if o.get(Facts.scope) or o.gaps]
    return names.count(m.member_name) < 2 and f"it advertises {' and '.join(wrong)}"


def cut_off(reasons: dict[str, str], what: str) -> object:
    closed = {host: reason for host, reason in reasons.items() if reason}
    return closed and f"{', '.join(closed)} can't connect to {what}: {min(closed.values())}"


@rule(OPEN_PORT + " Until then a switchover fails, and an election may promote the wrong member.")
def rest_unreachable(m: MemberFacts, c: Cluster) -> object:
    reasons = {o.name: value_for(m.member_name, o.rest_closed) for o in c.where(Facts.rest_closed)}
    is_up = m.get(Facts.state) or (m.container == "running" and m.postgres)
    answers = is_up and not patroni_unresponsive(m, c)
    return answers and cut_off(reasons, f"its REST API at {m.rest_address}")


@rule(OPEN_PORT + " Until then they can't follow this member.", explains=False)
def postgres_unreachable(m: MemberFacts, c: Cluster) -> object:
    # The others are `leader-unreachable`.
    sources = c.where(lambda other: other.sql_closed and (other.serves or not m.leads))
    reasons = {other.name: value_for(m.member_name, other.sql_closed) for other in sources}
    return m.sql and cut_off(reasons, f"its PostgreSQL at {m.sql_address}")


@rule(
    "Find out with `ps` whether the process is stopped or swapped out. If PostgreSQL there is a "
    "second primary, deal with that first. Then restart Patroni."
)
def patroni_unresponsive(m: MemberFacts, c: Cluster) -> object:
    is_silent = m.container in ("running", "paused") and "timed out" in m.rest_error
    is_filtered = "timed out" in value_for(m.member_name, m.rest_closed)
    # The API waits for PostgreSQL.
    may_wait = m.postgres and re.search("timeout|no answer", m.sql_error)
    is_stuck = is_silent and not is_filtered and not may_wait
    return is_stuck and "Patroni runs, but its REST API does not answer"


@rule("Fix any other cause on this member first, then start Patroni.")
def patroni_stopped(m: MemberFacts, c: Cluster) -> object:
    error = m.get(lambda m: m.logged(r"CRITICAL|^[\w.]+(Error|Exception)"))
    return m.is_stopped and clauses("Patroni is not running", error)


@rule(
    "Renew the certificate of `restapi`, or correct what the message names. Then reload Patroni.",
    explains=False,
)
def rest_tls(m: MemberFacts, c: Cluster) -> object:
    is_patroni = m.postgres and not m.is_stopped
    return is_patroni and m.rest_error.startswith("SSL") and f"REST API: {m.rest_error}"


@rule(UNKNOWN, cause="unknown")
def sql_unreadable(m: MemberFacts, c: Cluster) -> object:
    is_named = m.get(Facts.connections_full) or superuser_login(m, c)
    is_open = (m.sql_error or not m.sql) and not is_named
    may_serve = m.get(lambda m: m.serves) is not False
    runs = m.postgres and m.postmaster != "stopping"
    return may_serve and is_open and runs and "it can't be checked by SQL"


@rule("Remove the obstacle on at least one of them.", explains=False)
def no_failover_candidate(m: MemberFacts, c: Cluster) -> object:
    failover = failover_of(c)
    obstacle = failover.obstacles.get(m.name, "nofailover")
    has_no_heir = c.leaders and failover.is_known and not c.with_gaps and not failover.candidates
    return has_no_heir and m.serves and obstacle != "nofailover" and ENGLISH[obstacle]


@rule(
    "Fix the other causes, and above all bring the former leader back. Force a failover with "
    "`patronictl failover` only if it is certainly down, and you accept the loss.",
    explains=False,
)
def no_leader(m: MemberFacts, c: Cluster) -> object:
    has_no_primary = c.all(lambda m: not (m.is_examined and m.is_primary))
    if c.promoted or c.with_gaps or not (c.is_leaderless and has_no_primary and m in c.databases):
        return False
    if m.is_stopped:
        return Ranking(c).about(m)
    obstacle = ENGLISH[failover_of(c).obstacles.get(m.name, "eligible")]
    return clauses(obstacle + decision(m), Ranking(c).about(m))
