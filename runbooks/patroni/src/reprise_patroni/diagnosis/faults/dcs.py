"""The DCS, and the members' access to it."""

from __future__ import annotations

import re

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.rules import Rule, Rules
from reprise_patroni.diagnosis.states import RESUME
from reprise_patroni.facts import Facts

RULES = Rules()
rule = RULES.add
# The first pattern that matches the client's error decides.
ERRORS = {
    # Patroni itself can't start, which says nothing about the DCS.
    "patroni": "psycopg",
    "dcs-driver-missing": "Can not find suitable configuration|No module named",
    "dcs-wrong-api": "/v2.*404",
    "dcs-login-refused": r"(?i)authentication failed|(?<!] )permission ?denied|user name is empty"
    "|ACL not found|password not set",
    "dcs-tls": "SSL|(?i:certificate)",
    "dcs-unreachable": r"^$|(?i:refused|timed? ?out|no route|unreachable|no answer|not responding"
    r"|no leader|deadline|getaddrinfo|resolve|no more machines|unavailable)",
    "dcs-error": "",
}
REMEDIES = {
    "dcs-wrong-api": "Rename the section `etcd` to `etcd3`, and restart Patroni. "
    "This etcd does not serve API v2.",
    "dcs-login-refused": "Fix the DCS's user and password in Patroni's configuration, "
    "or that user's permissions.",
    "dcs-tls": "Check `protocol`, `cacert`, `cert` and `key` in the DCS's section, "
    "and the certificates' dates.",
    "dcs-driver-missing": "Check the name of the DCS's section, "
    "and install its client, as with `patroni[etcd3]`.",
    "dcs-error": "Run `patronictl list` there, and check the DCS's section, "
    "above all `protocol` and the port.",
}


def failure(m: MemberFacts, cause: str) -> object:
    found = next(name for name, text in ERRORS.items() if re.search(text, m.dcs_error))
    text = ": ".join(filter(None, ["the DCS can't be read from here", m.dcs_error]))
    return m.scope and not m.dcs_read and found == cause and text


@rule(
    "Check the network path to the DCS, and then its quorum. Do not restart or promote running "
    "members: they recover by themselves. Raft needs Patroni to run on a majority of its nodes."
)
def dcs_unreachable(m: MemberFacts, c: Cluster) -> object:
    text, nodes = failure(m, "dcs-unreachable"), ", ".join(m.get(Facts.dcs_closed) or ())
    return text and f"{text}" + f"; etcd at {nodes}" * bool(nodes)


def failure_rule(cause: str) -> Rule:
    return lambda m, c: failure(m, cause)


for cause, remedy in REMEDIES.items():
    rule(remedy, cause)(failure_rule(cause))


@rule(
    "Check etcd there and its log, the route and the address. The next loss may stop all writes.",
    explains=False,
)
def dcs_degraded(m: MemberFacts, c: Cluster) -> object:
    return m.dcs_read and m.dcs_closed and f"can't use etcd at {', '.join(m.dcs_closed)}"


@rule(
    "Run `etcdctl compact REVISION`, `etcdctl defrag --cluster` and `etcdctl alarm disarm`. "
    "Then enable etcd's auto-compaction."
)
def dcs_full(m: MemberFacts, c: Cluster) -> object:
    return "NOSPACE" in m.dcs_alarms and "etcd has raised NOSPACE and rejects writes"


@rule("Run `etcdctl alarm list`.", cause="unknown", explains=False)
def alarms_unreadable(m: MemberFacts, c: Cluster) -> object:
    return c.all(lambda m: m.alarms_error) and f"etcd's alarms can't be read: {m.alarms_error}"


@rule("Correct it with `patronictl edit-config` before any Patroni restarts.", explains=False)
def dynamic_configuration_invalid(m: MemberFacts, c: Cluster) -> object:
    return m.dynamic_error and f"Patroni can't apply the dynamic configuration: {m.dynamic_error}"


@rule(RESUME)
def paused(m: MemberFacts, c: Cluster) -> object:
    return c.is_paused and m.scope and "maintenance mode: Patroni starts and promotes nothing"


@rule("Add these members to the inventory.", explains=False)
def inventory_incomplete(m: MemberFacts, c: Cluster) -> object:
    names = {m.member_name for m in c.members if m.member_name}
    others = sorted(set(m.dcs_members) - names)
    # A member that took another's name leaves its old key in the DCS until that expires.
    return len(names) == len(c.members) and others and f"the DCS also lists {', '.join(others)}"


@rule("Read Patroni's log there: its main loop is stuck, or it can't write to the DCS.")
def missing_from_dcs(m: MemberFacts, c: Cluster) -> object:
    is_missing = m.dcs_members and m.member_name not in m.dcs_members and not m.dcs_alarms
    return is_missing and m.state == "running" and "Patroni runs, but the DCS does not list it"
