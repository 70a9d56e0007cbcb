"""The state of the cluster as a whole.

Each rule holds by itself. Where one state is needed, as for the first site's remedy, the first decides.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts, value_for
from reprise_patroni.diagnosis.rules import Finding, Rule, Rules, clauses
from reprise_patroni.facts import Facts

STATES = Rules()
rule = STATES.add
UNKNOWN = (
    "If a member is starting or an election is in progress, diagnose again. "
    "Otherwise read Patroni's and PostgreSQL's logs."
)
unknown = rule(UNKNOWN, cause="unknown")
RESUME = "Find out who paused the cluster and why, then run `patronictl resume`."
OPEN_PORT = "Check the firewall, and `listen` and `connect_address` in the configuration."
CHOWN = "Make Patroni's user the owner of the data directory and its contents."
BOOTSTRAP = "For a new cluster, add a top-level `bootstrap` section and restart Patroni."


def state_of(cluster: Cluster) -> Finding:
    undecided = {
        m.name: "its state could not be established" for m in cluster.missing or cluster.members
    }
    return next(STATES.findings(cluster), Finding("undecided", "unknown", UNKNOWN, undecided))


def hearsay(m: MemberFacts, c: Cluster) -> list[str]:
    """What the other members know of a host."""
    name = c.name_in_dcs(m)
    sources = c.where(
        lambda one: name and value_for(name, one.unflushed) and name not in one.stalled_standbys
    )
    is_open = c.where(lambda one: name in one.dcs_members and not value_for(name, one.sql_closed))
    return [
        *[f"the DCS lists it as {'the leader' if name in c.holders else 'a member'}"] * bool(name),
        *(f"{one.name} reaches its PostgreSQL's port" for one in is_open[:1]),
        *(f"it streams from {one.name}" for one in sources if is_open),
    ]


def ownership(m: MemberFacts) -> str:
    return f"the data directory belongs to {m.owner}, not to {m.service_owner}"


# First, whatever cannot be read or does not add up: no remedy may rest on a guess.


@unknown
def malformed_facts(m: MemberFacts, c: Cluster) -> object:
    return m.malformed and "its facts are malformed"


@rule("Check the host, SSH and sudo.")
def host_unreachable(m: MemberFacts, c: Cluster) -> object:
    return not m.is_reached and "; ".join(["no facts could be collected", *hearsay(m, c)])


@rule(
    "Start Docker, if Patroni runs in it. A host that is no member does not belong in the inventory."
)
def docker_down(m: MemberFacts, c: Cluster) -> object:
    return m.docker == "down" and "Docker does not respond"


@rule("Stop the clients and back up each leader: each may have writes of its own. Then keep one.")
def several_leaders(m: MemberFacts, c: Cluster) -> object:
    return len(c.leaders) > 1 and m.leads and f"it runs as {m.get(Facts.role) or 'a leader'}"


@rule(RESUME)
def paused(m: MemberFacts, c: Cluster) -> object:
    is_affected = not (c.leaders and m.shows(lambda m: m.serves))
    return c.is_paused and is_affected and "maintenance mode: Patroni starts and promotes nothing"


@rule("Create the container.")
def container_missing(m: MemberFacts, c: Cluster) -> object:
    is_expected = c.is_blank and c.all(lambda m: m.docker)
    return is_expected and m.container == "absent" and "there is no container"


@rule(
    "Check the installation, or set the inputs `unit`, `container` and `config`.", cause="unknown"
)
def not_inspected(m: MemberFacts, c: Cluster) -> object:
    is_reached = m.docker not in ("", "down") and not m.malformed
    return (
        is_reached and not m.inspected and f"Patroni could not be inspected: {m.get(Facts.failure)}"
    )


@rule("Fix the configuration file, then start or reload Patroni.")
def config_unreadable(m: MemberFacts, c: Cluster) -> object:
    return m.config_error


@unknown
def facts_missing(m: MemberFacts, c: Cluster) -> object:
    return m.gaps and "these facts could not be established: " + ", ".join(m.gaps[:8])


@unknown
def rest_unreadable(m: MemberFacts, c: Cluster) -> object:
    return m.rest_error and (m.rest_error != "down" or m.postgres) and f"REST API: {m.rest_error}"


@unknown
def dcs_unreadable(m: MemberFacts, c: Cluster) -> object:
    # With most members stopped Raft has no quorum, and starting them is the remedy.
    running = c.where(lambda m: m.container == "running")
    explained = not c.leaders and 2 * len(running) <= len(c.members)
    return m.scope and c.has_no_dcs and not (c.is_blank or explained) and "the DCS can't be read"


@unknown
def leaders_disagree(m: MemberFacts, c: Cluster) -> object:
    if not (c.leaders or c.is_leaderless):
        return False
    leader = c.leaders[0].member_name if c.leaders else ""
    text = f"the leader is {m.dcs_leader or 'nobody'} in the DCS, {leader or 'nobody'} by REST"
    is_elsewhere = c.unexamined and not c.leaders and not c.lock_holder
    return (
        m.dcs_read and m.dcs_leader != leader and len(c.leaders) < 2 and not is_elsewhere and text
    )


@unknown
def serves_without_postgres(m: MemberFacts, c: Cluster) -> object:
    return m.serves and not m.postgres and "Patroni reports a PostgreSQL that has no process"


@unknown
def streams_without_leader(m: MemberFacts, c: Cluster) -> object:
    streams = c.lacks_leader and not c.lock_holder and m.replication == "streaming"
    return streams and "it streams, but the inventory has no leader"


@rule("List the members of one cluster only, or fix `scope` and `namespace`.", cause="unknown")
def several_clusters(m: MemberFacts, c: Cluster) -> object:
    scopes = {(m.namespace.strip("/"), m.scope) for m in c.members if m.is_examined}
    return len(scopes) > 1 and m.is_examined and f"it belongs to {m.scope} in {m.namespace}"


# A cluster with a leader.


@rule(
    "Bring the source back, or correct `standby_cluster`. Promote this cluster only if the source is "
    "certainly down: it may have later writes.",
    cause="standby-source-lost",
)
def standby_without_source(m: MemberFacts, c: Cluster) -> object:
    is_idle = m.leads and m.role == "standby_leader" and m.replication != "streaming"
    is_idle = is_idle and not m.follows_archive and not m.awaits_delay
    error = m.logged("primary server|WAL stream|timeline|system identifier")
    return is_idle and clauses("the standby leader does not stream from its source", error)


@rule("None needed.")
def healthy(m: MemberFacts, c: Cluster) -> object:
    return c.leaders and not c.missing and f"{m.role}, {m.replication or m.state}"


@rule(OPEN_PORT, cause="port-closed")
def member_cut_off(m: MemberFacts, c: Cluster) -> object:
    return not c.is_blank and m.state and " ".join(c.closed_ports([m]))


@rule("Remove `waldir` from `postgresql.basebackup`.")
def replicas_cannot_clone(m: MemberFacts, c: Cluster) -> object:
    return c.leaders and not m.serves and m.waldir_in_data and "waldir is in the data directory"


@unknown
def degraded(m: MemberFacts, c: Cluster) -> object:
    return c.leaders and not m.serves and "it does not stream"


# No leader, but there may be a database to lose.


@unknown
def data_unreadable(m: MemberFacts, c: Cluster) -> object:
    return m.data == "unreadable" and f"Patroni's user can't read {m.data_dir}"


@rule("Keep the empty members stopped until this one leads: they could create a new database.")
def database_unknown_to_dcs(m: MemberFacts, c: Cluster) -> object:
    is_at_risk = not c.initialize.isdigit() and c.where(lambda m: m.data != "database")
    is_affected = c.lacks_leader and is_at_risk and m in c.databases
    return is_affected and "the DCS does not confirm its database"


@rule("Decide which database is the real one, and move the others aside.")
def several_databases(m: MemberFacts, c: Cluster) -> object:
    differ = not c.initialize.isdigit() and len({m.identifier for m in c.databases}) > 1
    return c.is_leaderless and differ and m in c.databases and f"system ID {m.identifier}"


@rule("Remove the tag from the most advanced member, and reload Patroni there.")
def nofailover(m: MemberFacts, c: Cluster) -> object:
    return (
        c.is_leaderless and c.all(lambda m: m.nofailover) and "every member has the tag nofailover"
    )


@unknown
def database_without_leader(m: MemberFacts, c: Cluster) -> object:
    is_comparable = (
        c.initialize.isdigit() or len(c.databases) < 2 or all(one.identifier for one in c.databases)
    )
    return c.is_leaderless and is_comparable and m in c.databases and "there is no leader"


# No database: why the cluster does not bootstrap.


def bootstrap_rule(remedy: str, cause: str = "") -> Callable[[Rule], Rule]:
    """Such a rule applies only if no member can have a database."""

    def register(test: Rule) -> Rule:
        return rule(remedy, cause)(wraps(test)(lambda m, c: c.awaits_bootstrap and test(m, c)))

    return register


@bootstrap_rule("Install the locale, or change it in `bootstrap.initdb`.")
def bad_locale(m: MemberFacts, c: Cluster) -> object:
    return c.all(lambda m: not m.locale_known) and f"the locale {m.locale} is not installed"


@bootstrap_rule(CHOWN)
def data_owner(m: MemberFacts, c: Cluster) -> object:
    return c.all(lambda m: m.has_foreign_data) and ownership(m)


@bootstrap_rule(OPEN_PORT)
def port_closed(m: MemberFacts, c: Cluster) -> object:
    return " ".join(c.closed_ports([m]))


def cannot_bootstrap(c: Cluster) -> bool:
    return c.all(lambda m: m.bootstrap != "usable")


@bootstrap_rule(BOOTSTRAP)
def misindented_bootstrap(m: MemberFacts, c: Cluster) -> object:
    return cannot_bootstrap(c) and m.bootstrap_nested and "`bootstrap` is inside another section"


@bootstrap_rule(BOOTSTRAP)
def empty_bootstrap(m: MemberFacts, c: Cluster) -> object:
    is_empty = m.bootstrap == "empty" and not m.bootstrap_nested
    return cannot_bootstrap(c) and is_empty and "`bootstrap` is empty"


@bootstrap_rule(BOOTSTRAP)
def no_bootstrap_section(m: MemberFacts, c: Cluster) -> object:
    is_absent = c.all(lambda m: m.bootstrap == "absent" and not m.bootstrap_nested)
    return is_absent and "there is no `bootstrap` section"


@bootstrap_rule("List every member in the `raft` section.")
def raft_section(m: MemberFacts, c: Cluster) -> object:
    return m in c.misconfigured_raft() and "`raft` does not match the inventory"


@bootstrap_rule("Put `raft.data_dir` on a volume.")
def raft_in_container_layer(m: MemberFacts, c: Cluster) -> object:
    is_mounted = any(f"{m.raft_data_dir}/".startswith(f"{mount}/") for mount in m.mounts)
    is_affected = m.docker == "up" and m.raft_self and not is_mounted
    return is_affected and f"{m.raft_data_dir or 'raft.data_dir'} is not on a volume"


@bootstrap_rule(
    "Check for an unmounted volume, or restore a backup. To give up all data and start with an "
    "empty database, run `patronictl remove`."
)
def stale_initialize_key(m: MemberFacts, c: Cluster) -> object:
    return (
        c.initialize.isdigit() and f"no data on disk, but the DCS expects database {c.initialize}"
    )


@bootstrap_rule("If no bootstrap or restore is running, remove the cluster from the DCS.")
def initdb_killed(m: MemberFacts, c: Cluster) -> object:
    return c.initialize == "initializing" and "a bootstrap has started and not finished"


@bootstrap_rule(UNKNOWN, cause="unknown")
def no_known_cause(m: MemberFacts, c: Cluster) -> object:
    return "there is no database"
