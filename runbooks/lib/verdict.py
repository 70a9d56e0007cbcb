#!/usr/bin/env python3
"""Names the cause of a Patroni outage from facts alone.

The variable `seen` holds lines HOST<tab>JSON from host_facts.sh and member.py. A rule is
a function of the cluster; the first one in this file that returns a finding decides.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

# Remedies, as the runbooks test them: none, rejoin members, options of the report.
NOTHING, REJOIN, REINSTALL, REPAIR = "aucun", "membres", "A", "B A"


@dataclass
class Member:
    name: str
    address: str
    malformed: bool = False
    # From the host.
    docker: str = ""
    container: str = ""
    restarts: int = 0
    mounts: list[str] = field(default_factory=list)
    unit: str = ""
    owner: str = ""
    postgres: bool = False
    data: str = ""
    identifier: str = ""
    disk_paused: bool = False
    raft_journal: bool = False
    loop: int = 0
    complaint: str = ""
    # From the configuration.
    inspected: bool = False
    config_error: str = ""
    member_name: str = ""
    version: str = ""
    scope: str = ""
    namespace: str = ""
    bootstrap: str = ""
    bootstrap_nested: bool = False
    nofailover: bool = False
    waldir_in_data: bool = False
    locale: str = ""
    locale_known: bool = True
    raft_self: str = ""
    raft_data_dir: str = ""
    raft_partners: list[str] = field(default_factory=list)
    closed: list[str] = field(default_factory=list)
    # From the REST API.
    rest_error: str = ""
    role: str = ""
    state: str = ""
    replication: str = ""
    unlocked: bool = False
    rest_paused: bool = False
    # From the DCS.
    dcs_read: bool = False
    dcs_leader: str = ""
    dcs_paused: bool = False
    initialize: str = ""

    def add_facts(self, text: str) -> None:
        try:
            facts = json.loads(text).items()
        except (ValueError, AttributeError, RecursionError):
            self.malformed = True
            return
        for key, value in facts:
            if key not in vars(self) or key in ("name", "address", "malformed"):
                continue
            if type(value) is not type(getattr(self, key)):
                self.malformed = True
            elif isinstance(value, list):
                setattr(self, key, [str(item) for item in value])
            else:
                setattr(self, key, value)

    @property
    def leads(self) -> bool:
        roles = ("primary", "master", "standby_leader")
        return self.role in roles and self.state == "running"

    @property
    def serves(self) -> bool:
        return self.leads or self.replication == "streaming"

    @property
    def status(self) -> str:
        return f"{self.role} {self.replication or self.state}" if self.state else "muet"


class Cluster:
    def __init__(self, members: list[Member]) -> None:
        self.members = members
        self.leaders = self.where(lambda m: m.leads)
        self.missing = self.where(lambda m: not m.serves)
        self.databases = self.where(lambda m: m.data == "database")
        self.dcs_readers = self.where(lambda m: m.dcs_read)
        self.initialize = min((m.initialize for m in self.dcs_readers), default="")
        self.is_blank = not self.databases and self.all(lambda m: not m.postgres)
        # The copy on a stopped member's disk may be stale: it is the last resort.
        self.is_paused = any(
            m.rest_paused or (m.dcs_paused if self.dcs_readers else m.disk_paused) for m in members
        )

    def where(self, test: Callable[[Member], object]) -> list[Member]:
        return [member for member in self.members if test(member)]

    def all(self, test: Callable[[Member], object]) -> bool:
        return all(map(test, self.members))

    def each(self, fact: Callable[[Member], object]) -> str:
        """The value that all members share, or else that of each."""
        values = {m.name: in_french(fact(m)) for m in self.members}
        if len(set(values.values())) == 1:
            return values.popitem()[1]
        return ", ".join(f"{name} {value}" for name, value in values.items())

    def closed_ports(self, targets: list[Member]) -> str:
        # The ports of a container in a restart loop come and go.
        steady = {m.address for m in targets if m.container == "running" and not m.restarts}
        ports = sorted({port for m in self.members for port in m.closed})
        return " ".join(
            f"{port} (depuis {names(m for m in self.members if port in m.closed)})"
            for port in ports
            if port.rpartition(":")[0] in steady
        )

    def misconfigured_raft(self) -> list[Member]:
        everyone = {m.raft_self for m in self.members}
        return self.where(
            lambda m: (
                not m.raft_self.startswith(m.address + ":")
                or everyone - {m.raft_self, *m.raft_partners}
            )
        )

    def describe_missing(self) -> str:
        return ", ".join(
            f"{m.name} (container {m.container}, {m.status}"
            + (f", {m.complaint})" if m.complaint else ")")
            for m in self.missing
        )


@dataclass
class Finding:
    cause: str
    remedies: str
    text: str


RULES: list[Callable[[Cluster], Finding | None]] = []


def rule(function: Callable[[Cluster], Finding | None]) -> None:
    RULES.append(function)


def unknown(reason: str) -> Finding:
    return Finding("unknown", NOTHING, reason)


def names(members: Iterable[Member]) -> str:
    return " ".join(member.name for member in members)


def in_french(value: object) -> str:
    words = {
        "": "-",
        "True": "oui",
        "False": "non",
        "usable": "utilisable",
        "empty": "vide",
        "none": "vides",
        "partial": "incomplètes",
        "database": "base",
    }
    return words.get(str(value), str(value))


# First, whatever cannot be read or does not add up: no remedy may rest on a guess.


@rule
def malformed_facts(c: Cluster) -> Finding | None:
    if found := c.where(lambda m: m.malformed):
        return unknown(f"la réponse de {names(found)} ne se lit pas")
    return None


@rule
def host_unreachable(c: Cluster) -> Finding | None:
    if found := c.where(lambda m: not m.docker):
        text = f"sans réponse : {names(found)} ; Leader : {names(c.leaders) or 'aucun'}"
        return Finding("host-unreachable", NOTHING, text)
    return None


@rule
def docker_down(c: Cluster) -> Finding | None:
    if found := c.where(lambda m: m.docker == "down"):
        text = f"Docker ne répond pas sur {names(found)}"
        return Finding("docker-down", NOTHING, text)
    return None


@rule
def several_leaders(c: Cluster) -> Finding | None:
    if len(c.leaders) < 2:
        return None
    return Finding(
        "several-leaders",
        NOTHING,
        f"plusieurs Leaders : {names(c.leaders)} ; décider lequel garder, arrêter l'autre",
    )


@rule
def paused(c: Cluster) -> Finding | None:
    if not c.is_paused or (c.leaders and not c.missing):
        return None
    return Finding(
        "paused",
        NOTHING,
        "le cluster est en maintenance (pause) : Patroni ne démarre ni ne clone aucun "
        "membre. Demander pourquoi, puis patronictl resume. "
        f"Il manque {c.describe_missing() or 'un Leader'}",
    )


@rule
def container_missing(c: Cluster) -> Finding | None:
    if c.is_blank and (found := c.where(lambda m: m.container == "absent")):
        text = f"pas de container patroni sur {names(found)}"
        return Finding("container-missing", REINSTALL, text)
    return None


@rule
def not_inspected(c: Cluster) -> Finding | None:
    if found := c.where(lambda m: not m.inspected):
        return unknown(f"Patroni n'a pas pu être interrogé sur {names(found)}")
    return None


@rule
def config_unreadable(c: Cluster) -> Finding | None:
    if c.all(lambda m: not m.config_error):
        return None
    text = "patroni.yml ne se lit pas : " + c.each(lambda m: m.config_error or "lisible")
    if c.is_blank:
        return Finding("config-unreadable", REINSTALL, text)
    text += ". Le corriger à la main, puis reprise run correct"
    return Finding("config-unreadable", NOTHING, text)


@rule
def rest_unreadable(c: Cluster) -> Finding | None:
    for m in c.members:
        if m.rest_error and (m.postgres or m.rest_error != "down"):
            where = ", où PostgreSQL tourne" if m.postgres else ""
            return unknown(f"l'API REST ne se lit pas sur {m.name}{where} ({m.rest_error})")
    return None


@rule
def dcs_unreadable(c: Cluster) -> Finding | None:
    # With most members stopped Raft has no quorum, and starting them is the remedy.
    running = c.where(lambda m: m.container == "running")
    explained = not c.leaders and 2 * len(running) <= len(c.members)
    if c.dcs_readers or c.is_blank or explained:
        return None
    closed = c.closed_ports(c.members) or "aucun"
    return unknown(f"l'état RAFT ne se lit depuis aucun membre ; ports fermés : {closed}")


@rule
def sources_disagree(c: Cluster) -> Finding | None:
    leader = c.leaders[0].member_name if c.leaders else ""
    for m in c.dcs_readers:
        if m.dcs_leader != leader:
            return unknown(
                f"Leader selon RAFT sur {m.name} : {m.dcs_leader or 'aucun'}, selon "
                f"l'API REST : {leader or 'aucun'}. Une élection est peut-être en "
                "cours : refaire le diagnostic"
            )
    if found := c.where(lambda m: m.serves and not m.postgres):
        return unknown(f"Patroni dit servir sur {names(found)}, sans processus PostgreSQL")
    if not c.leaders and (found := c.where(lambda m: m.serves)):
        return unknown(f"streaming sur {names(found)}, sans Leader dans l'inventaire")
    if len({(m.namespace.strip("/"), m.scope) for m in c.members}) > 1:
        return unknown("plusieurs clusters : " + c.each(lambda m: m.namespace + m.scope))
    return None


# A cluster with a leader.


@rule
def standby_without_source(c: Cluster) -> Finding | None:
    for m in c.leaders:
        if m.role == "standby_leader" and not m.replication:
            return unknown(f"le Standby Leader {m.name} ne reçoit rien de sa source")
    return None


@rule
def healthy(c: Cluster) -> Finding | None:
    if not c.leaders or c.missing:
        return None
    role = "Standby Leader" if c.leaders[0].role == "standby_leader" else "Leader"
    text = f"le cluster est sain : 1 {role}, {len(c.members) - 1} Replicas en streaming"
    return Finding("aucune", NOTHING, text + pause_note(c))


@rule
def member_cut_off(c: Cluster) -> Finding | None:
    if not c.is_blank and (closed := c.closed_ports(c.where(lambda m: m.state))):
        return Finding("port-closed", NOTHING, f"fermés : {closed}")
    return None


@rule
def replicas_cannot_clone(c: Cluster) -> Finding | None:
    if not c.leaders or not any(m.waldir_in_data for m in c.missing):
        return None
    return Finding(
        "replicas-cannot-clone",
        REJOIN,
        f"le Leader {names(c.leaders)} sert, mais postgresql: basebackup: waldir: de "
        "patroni.yml nomme pg_wal dans le répertoire que pg_basebackup remplit : aucun "
        f"Replica ne peut se cloner. Manquent : {c.describe_missing()}",
    )


@rule
def degraded(c: Cluster) -> Finding | None:
    if not c.leaders:
        return None
    text = f"le Leader {names(c.leaders)} sert, il manque {c.describe_missing()}"
    return Finding("degraded", REJOIN, text)


# No leader, but there may be a database to lose.


@rule
def database_unknown_to_raft(c: Cluster) -> Finding | None:
    if c.initialize.isdigit() or not 0 < len(c.databases) < len(c.members):
        return None
    return Finding(
        "database-unknown-to-raft",
        NOTHING,
        f"RAFT ne dit pas connaître la base de {names(c.databases)}, un membre vide "
        "pourrait en initialiser une neuve. À la main : ôter bootstrap: de patroni.yml "
        "sur les autres membres, redémarrer Patroni partout, et remettre la section "
        f"quand {names(c.databases)} est Leader",
    )


@rule
def several_databases(c: Cluster) -> Finding | None:
    if c.initialize.isdigit() or len({m.identifier for m in c.databases}) < 2:
        return None
    return Finding(
        "several-databases",
        NOTHING,
        "RAFT ne dit pas laquelle de ces bases est celle du cluster : "
        f"{c.each(lambda m: m.identifier)} ; décider, et mettre les autres de côté "
        "à la main",
    )


@rule
def nofailover(c: Cluster) -> Finding | None:
    if not c.all(lambda m: m.nofailover):
        return None
    text = "tous les membres portent le tag nofailover : aucun ne peut devenir Leader"
    return Finding("nofailover", REJOIN if c.databases else REPAIR, text)


@rule
def database_without_leader(c: Cluster) -> Finding | None:
    if not c.databases:
        return None
    return Finding(
        "database-without-leader",
        REJOIN,
        f"une base est sur le disque de {names(c.databases)}, sans Leader : "
        f"redémarrer, ne rien déplacer. {c.describe_missing()}",
    )


# No database: why the cluster does not bootstrap.


@rule
def bad_locale(c: Cluster) -> Finding | None:
    if c.where(lambda m: m.locale_known):
        return None
    wanted = c.each(lambda m: m.locale)
    text = f"initdb demande la locale {wanted}, que l'image ne contient pas"
    return Finding("bad-locale", REPAIR, text)


@rule
def data_owned_by_root(c: Cluster) -> Finding | None:
    if c.where(lambda m: m.owner == "999:999"):
        return None
    return Finding(
        "data-owned-by-root",
        REPAIR,
        f"le répertoire des données appartient à {c.each(lambda m: m.owner)}, "
        "pas à 999:999 : initdb est refusé",
    )


@rule
def port_closed(c: Cluster) -> Finding | None:
    if closed := c.closed_ports(c.members):
        return Finding("port-closed", NOTHING, f"fermés : {closed}")
    return None


@rule
def no_bootstrap_section(c: Cluster) -> Finding | None:
    if c.where(lambda m: m.bootstrap == "usable"):
        return None
    cause = "no-bootstrap-section"
    if c.where(lambda m: m.bootstrap_nested):
        cause = "misindented-bootstrap"
    elif c.where(lambda m: m.bootstrap == "empty"):
        cause = "empty-bootstrap"
    return Finding(
        cause,
        REPAIR,
        "patroni.yml n'a pas de section bootstrap: utilisable au premier niveau, "
        "aucun membre ne peut donc initialiser le cluster",
    )


@rule
def raft_section(c: Cluster) -> Finding | None:
    if found := c.misconfigured_raft():
        text = f"la section raft: ne nomme pas les membres : {names(found)}"
        return Finding("raft-section", REINSTALL, text)
    return None


@rule
def raft_in_container_layer(c: Cluster) -> Finding | None:
    if found := c.where(lambda m: m.raft_data_dir.rstrip("/") not in m.mounts):
        return Finding(
            "raft-in-container-layer",
            REPAIR,
            "le répertoire RAFT est dans la couche du container et survit à tout "
            f"nettoyage du volume : {names(found)}",
        )
    return None


@rule
def raft_journal_kept(c: Cluster) -> Finding | None:
    if not c.initialize.isdigit():
        return None
    return Finding(
        "raft-journal-kept",
        REPAIR,
        f"RAFT garde la clé initialize d'un cluster dont les données ont disparu ({c.initialize})",
    )


@rule
def initdb_killed(c: Cluster) -> Finding | None:
    if c.initialize != "initializing":
        return None
    text = "un initdb a été tué en cours de route : la clé initialize est là, vide"
    return Finding("initdb-killed", REPAIR, text)


def judge(cluster: Cluster) -> Finding:
    for apply in RULES:
        if finding := apply(cluster):
            return finding
    return unknown(
        "aucune des causes connues, et pas de base sur les disques : lire les pièces. "
        "Pour réinstaller quand même : reprise run reinstall"
    )


def pause_note(cluster: Cluster) -> str:
    return ", en maintenance (pause)" if cluster.is_paused else ""


def insufficient(finding: Finding) -> str:
    """Patroni 3.3.0 and 4.1.0 bootstrap alike, so a faulty file stays faulty."""
    if finding.remedies == REJOIN:
        return "A, B et C : ils arrêteraient tout le cluster"
    if "bootstrap" in finding.cause or finding.cause in ("nofailover", "bad-locale"):
        return "C et le nettoyage de l'étape 1 : ils gardent patroni.yml"
    return "B et C" if finding.remedies == REINSTALL else "-"


def render(c: Cluster, script_version: str) -> str:
    finding, each = judge(c), c.each
    wrong, closed = names(c.misconfigured_raft()), c.closed_ports(c.members)
    raft = f"à revoir sur {wrong}" if wrong else f"correcte, {len(c.members)} nœuds"
    lines = {
        "cause": finding.cause,
        "constat": finding.text,
        "remèdes": finding.remedies,
        "ne suffirait pas": insufficient(finding),
        "cluster": f"{each(lambda m: m.scope)} dans {each(lambda m: m.namespace)} "
        f"({c.initialize}){pause_note(c)}",
        "membres": f"{each(lambda m: m.status)}, "
        f"unlocked {each(lambda m: m.unlocked)}, initialize {c.initialize}",
        "containers": f"{each(lambda m: m.container)}, redémarrages "
        f"{each(lambda m: m.restarts)}, unité systemd {each(lambda m: m.unit)}",
        "configuration": f"bootstrap {each(lambda m: m.bootstrap)}, nofailover "
        f"{each(lambda m: m.nofailover)}, locale {each(lambda m: m.locale)}",
        "RAFT": f"{raft}, répertoire {each(lambda m: m.raft_data_dir)}, "
        f"journal : {each(lambda m: m.raft_journal)}",
        "volumes": f"données {each(lambda m: m.data)}, "
        f"propriétaire {each(lambda m: m.owner)}, "
        f"PostgreSQL {each(lambda m: 'tourne' if m.postgres else 'arrêté')}",
        "ports": f"fermés : {closed}" if closed else "ouverts",
        # A member that serves has recovered from whatever it logged.
        "journaux": f"lignes de la boucle {each(lambda m: m.loop)}, "
        f"plainte : {each(lambda m: '' if m.serves else m.complaint)}",
        "versions": f"Patroni {each(lambda m: m.version)}, script d'installation {script_version}",
    }
    # One line each, so that no text from a host can pose as a cause or a remedy.
    return "".join(f"{k} : {' '.join(v.splitlines())}\n" for k, v in lines.items())


def main() -> None:
    addresses = os.environ["db_addresses"].split()
    members = {
        name: Member(name, addresses[index]) for index, name in enumerate(os.environ["db"].split())
    }
    for line in os.environ["seen"].split("\n"):
        name, _, facts = line.partition("\t")
        if name in members and facts.strip():
            members[name].add_facts(facts)
    text = render(Cluster(list(members.values())), os.environ["script_version"])
    sys.stdout.buffer.write(text.encode(errors="replace"))


if __name__ == "__main__":
    main()
