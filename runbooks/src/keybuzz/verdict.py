"""The diagnosis in French, with the causes and remedies that the site's runbooks test."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from keybuzz.french import FAULT_TEXTS, OVERVIEW
from reprise_patroni.diagnosis.causes import FAULTS
from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts, cluster_of_run, names
from reprise_patroni.diagnosis.overview import overview, wrapped
from reprise_patroni.diagnosis.ranking import Ranking
from reprise_patroni.diagnosis.rules import Finding
from reprise_patroni.diagnosis.states import state_of
from reprise_patroni.facts import Facts

# Remedies, as the runbooks test them: none, rejoin members, options of the report.
NOTHING, REJOIN, REINSTALL, REPAIR = "aucun", "membres", "A", "B A"


class Verdict(NamedTuple):
    cause: str
    remedies: str
    text: str


def in_french(value: object) -> str:
    words = {
        "": "-",
        "None": "-",
        "True": "oui",
        "False": "non",
        "usable": "utilisable",
        "empty": "vide",
        "none": "vides",
        "partial": "incomplètes",
        "database": "base",
    }
    return words.get(str(value), str(value))


def of_each(c: Cluster, fact: Callable[[MemberFacts], object]) -> str:
    """The value that all members share, or else that of each."""
    values = {m.name: in_french(m.get(fact)) for m in c.members}
    if len(set(values.values())) == 1:
        return values.popitem()[1]
    return ", ".join(f"{name} {value}" for name, value in values.items())


def status(m: MemberFacts) -> str:
    return (
        f"{m.get(Facts.role)} {m.get(Facts.replication) or m.state}"
        if m.get(Facts.state)
        else "muet"
    )


def initialize_key(c: Cluster) -> str:
    return c.get(lambda c: c.initialize) or ""


def yaml_error(m: MemberFacts) -> str:
    found = re.search(r"invalid YAML at line (\d+)", m.config_error)
    return f"erreur YAML ligne {found[1]}" if found else m.config_error or "lisible"


def describe(c: Cluster, finding: Finding) -> str:
    found = c.where(lambda m: m.name in finding.evidence)
    first, hosts, each = found[0], names(found), partial(of_each, c)
    leaders, databases = names(c.leaders), names(c.databases)
    leader = c.leaders[0] if c.leaders else MemberFacts("", "")
    missing = ", ".join(
        f"{m.name} (container {in_french(m.get(Facts.container))}, {status(m)}"
        + (f", {m.complaint})" if m.get(Facts.complaint) else ")")
        for m in c.missing
    )
    no_bootstrap = (
        "patroni.yml n'a pas de section bootstrap: utilisable au premier niveau, "
        "aucun membre ne peut donc initialiser le cluster"
    )
    return {
        "malformed_facts": f"la réponse de {hosts} ne se lit pas",
        "facts_missing": f"des faits manquent sur {hosts}",
        "undecided": f"l'état de {hosts} n'a pu être établi",
        "host_unreachable": f"sans réponse : {hosts} ; Leader : {leaders or 'aucun'}",
        "docker_down": f"Docker ne répond pas sur {hosts}",
        "several_leaders": f"plusieurs Leaders : {leaders} ; décider lequel garder, "
        "arrêter l'autre",
        "paused": "le cluster est en maintenance (pause) : Patroni ne démarre ni ne clone aucun "
        f"membre. Demander pourquoi, puis patronictl resume. Il manque {missing or 'un Leader'}",
        "container_missing": f"pas de container patroni sur {hosts}",
        "not_inspected": f"Patroni n'a pas pu être interrogé sur {hosts}",
        "config_unreadable": "patroni.yml ne se lit pas : "
        + each(yaml_error)
        + ("" if c.is_blank else ". Le corriger à la main, puis reprise run correct"),
        "rest_unreadable": f"l'API REST ne se lit pas sur {first.name}"
        f"{', où PostgreSQL tourne' if first.get(Facts.postgres) else ''} ({first.get(Facts.rest_error)})",
        "dcs_unreadable": "l'état RAFT ne se lit depuis aucun membre ; ports fermés : "
        + (closed_ports(c, c.members) or "aucun"),
        "leaders_disagree": f"Leader selon RAFT sur {first.name} : {first.get(Facts.dcs_leader) or 'aucun'}, "
        f"selon l'API REST : {leader.get(Facts.member_name) or 'aucun'}. Une élection est peut-être en "
        "cours : refaire le diagnostic",
        "serves_without_postgres": f"Patroni dit servir sur {hosts}, sans processus PostgreSQL",
        "streams_without_leader": f"streaming sur {hosts}, sans Leader dans l'inventaire",
        "several_clusters": "plusieurs clusters : " + each(lambda m: m.namespace + m.scope),
        "standby_without_source": f"le Standby Leader {hosts} ne reçoit rien de sa source",
        "healthy": f"le cluster est sain : 1 {'Standby ' * (leader.get(Facts.role) == 'standby_leader')}"
        f"Leader, {len(c.members) - 1} Replicas en streaming{pause_note(c)}",
        "member_cut_off": "fermés : " + closed_ports(c, c.where(lambda m: m.state)),
        "replicas_cannot_clone": f"le Leader {leaders} sert, mais postgresql: basebackup: waldir: "
        "de patroni.yml nomme pg_wal dans le répertoire que pg_basebackup remplit : aucun "
        f"Replica ne peut se cloner. Manquent : {missing}",
        "degraded": f"le Leader {leaders} sert, il manque {missing}",
        "data_unreadable": f"le répertoire des données ne se lit pas sur {hosts}",
        "database_unknown_to_dcs": f"RAFT ne dit pas connaître la base de {databases}, un membre "
        "vide pourrait en initialiser une neuve. À la main : ôter bootstrap: de patroni.yml "
        "sur les autres membres, redémarrer Patroni partout, et remettre la section "
        f"quand {databases} est Leader",
        "several_databases": "RAFT ne dit pas laquelle de ces bases est celle du cluster : "
        f"{each(lambda m: m.identifier)} ; décider, et mettre les autres de côté à la main",
        "nofailover": "tous les membres portent le tag nofailover : aucun ne peut devenir Leader",
        "database_without_leader": f"une base est sur le disque de {databases}, sans Leader : "
        f"redémarrer, ne rien déplacer. {missing}",
        "bad_locale": f"initdb demande la locale {each(lambda m: m.locale)}, "
        "que l'image ne contient pas",
        "data_owner": f"le répertoire des données appartient à {each(lambda m: m.owner)}, "
        "pas à 999:999 : initdb est refusé",
        "port_closed": "fermés : " + closed_ports(c, c.members),
        "misindented_bootstrap": no_bootstrap,
        "empty_bootstrap": no_bootstrap,
        "no_bootstrap_section": no_bootstrap,
        "raft_section": f"la section raft: ne nomme pas les membres : {hosts}",
        "raft_in_container_layer": "le répertoire RAFT est dans la couche du container et survit "
        f"à tout nettoyage du volume : {hosts}",
        "stale_initialize_key": "RAFT garde la clé initialize d'un cluster dont les données ont "
        f"disparu ({initialize_key(c)})",
        "initdb_killed": "un initdb a été tué en cours de route : la clé initialize est là, vide",
        "no_known_cause": "aucune des causes connues, et pas de base sur les disques : lire les "
        "pièces. Pour réinstaller quand même : reprise run reinstall",
    }[finding.rule]


def closed_ports(c: Cluster, targets: list[MemberFacts]) -> str:
    return " ".join(
        f"{port} (depuis {names(m for m in c.members if port in (m.get(Facts.closed) or ()))})"
        for port in c.closed_ports(targets)
    )


def in_site_terms(c: Cluster, finding: Finding) -> Verdict:
    cause = {
        "healthy": "aucune",
        "standby_without_source": "unknown",
        "degraded": "degraded",
        "database_without_leader": "database-without-leader",
        "database_unknown_to_dcs": "database-unknown-to-raft",
        "data_owner": "data-owned-by-root",
        "stale_initialize_key": "raft-journal-kept",
    }.get(finding.rule, finding.cause)
    remedies = {
        "container-missing": REINSTALL,
        "config-unreadable": REINSTALL if c.is_blank else NOTHING,
        "replicas-cannot-clone": REJOIN,
        "degraded": REJOIN,
        "nofailover": REJOIN if c.databases else REPAIR,
        "database-without-leader": REJOIN,
        "bad-locale": REPAIR,
        "data-owned-by-root": REPAIR,
        "misindented-bootstrap": REPAIR,
        "empty-bootstrap": REPAIR,
        "no-bootstrap-section": REPAIR,
        "raft-section": REINSTALL,
        "raft-in-container-layer": REPAIR,
        "raft-journal-kept": REPAIR,
        "initdb-killed": REPAIR,
    }.get(cause, NOTHING)
    text = describe(c, finding)
    # A restart may rewind a second primary, and a clone ends a delay.
    sole = c.where(
        lambda m: (
            m not in c.leaders
            and (
                (c.leaders and m in c.primaries)
                or (m.get(Facts.apply_delay) and m.get(Facts.replication) != "streaming")
            )
        )
    )
    if remedies == REJOIN and sole:
        text += (
            f". À régler à la main : {names(sole)} a peut-être la seule copie de certaines données"
        )
        return Verdict(cause, NOTHING, text)
    if remedies == REJOIN and (danger := risk_of_rejoining(c)):
        return Verdict(cause, NOTHING, danger)
    return Verdict(cause, remedies, text)


def risk_of_rejoining(c: Cluster) -> str:
    """The site's correction starts the members in any order, and clones those that do not follow."""
    if damaged := c.where(lambda m: m.leads and m.happened("damaged")):
        return f"des données sont endommagées sur le Leader {names(damaged)} : ne pas le cloner"
    ranking = Ranking(c)
    lacking = [m for m in ranking.order if any(ranking.losses(m).values())]
    is_forgotten = initialize_key(c) == "uninitialized" or c.all(
        lambda m: m.raft_self and not m.raft_journal
    )
    if c.leaders or not lacking or not (is_forgotten or lacking == ranking.order):
        return ""
    return (
        f"sans Leader, et il manque des écritures à {names(lacking)} : ne PAS tout redémarrer. Copier les"
        f" données, puis démarrer d'abord {ranking.order[0].name} (voir reprise run patroni/diagnose)"
    )


def describe_faults(faults: list[Finding]) -> str:
    return " ; ".join(
        f"{FAULT_TEXTS.get(f.rule, f.cause)} ({f.cause} : {' '.join(f.evidence)})" for f in faults
    )


def pause_note(cluster: Cluster) -> str:
    return ", en maintenance (pause)" if cluster.is_paused else ""


def insufficient(finding: Verdict) -> str:
    """Patroni 3.3.0 and 4.1.0 bootstrap alike, so a faulty file stays faulty."""
    if finding.remedies == REJOIN:
        return "A, B et C : ils arrêteraient tout le cluster"
    if "bootstrap" in finding.cause or finding.cause in ("nofailover", "bad-locale"):
        return "C et le nettoyage de l'étape 1 : ils gardent patroni.yml"
    return "B et C" if finding.remedies == REINSTALL else "-"


def render(c: Cluster, script_version: str) -> str:
    """The state alone decides the remedy: no correction of the site is meant for a fault."""
    state, each = state_of(c), partial(of_each, c)
    # A pause is part of the state's own text.
    faults = [fault for fault in FAULTS.findings(c) if fault.rule != "paused"]
    finding = in_site_terms(c, state)
    if faults and state.rule == "healthy":
        text = f"tous les membres servent{pause_note(c)}, mais {describe_faults(faults)}"
        finding = Verdict(faults[0].cause, NOTHING, text)
    wrong, closed = names(c.misconfigured_raft()), closed_ports(c, c.members)
    raft = f"à revoir sur {wrong}" if wrong else f"correcte, {len(c.members)} nœuds"
    lines = {
        "cause": finding.cause,
        "constat": finding.text,
        "remèdes": finding.remedies,
        "ne suffirait pas": insufficient(finding),
        "défauts": describe_faults(faults) or "aucun constaté",
        "tous servent": in_french(state.rule == "healthy"),
        "cluster": f"{each(lambda m: m.scope)} dans {each(lambda m: m.namespace)} "
        f"({initialize_key(c)}){pause_note(c)}",
        "membres": f"{each(status)}, "
        f"unlocked {each(lambda m: None if m.rest_error else m.unlocked)}, initialize {initialize_key(c)}",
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
        f"plainte : {each(lambda m: m.complaint if m in c.missing else '')}",
        "versions": f"Patroni {each(lambda m: m.version)}, script d'installation {script_version}",
    }
    summary = [*overview(c, OVERVIEW), "", *wrapped(f"{finding.cause} : {finding.text}")]
    if faults and state.rule != "healthy":
        summary += wrapped(f"défauts : {describe_faults(faults)}")
    # One line each, so that no text from a host can pose as a cause or a remedy.
    pairs = [*lines.items(), *(("aperçu", line) for line in summary)]
    return "".join(f"{k} : {' '.join(v.splitlines())}\n" for k, v in pairs)


def main(argv: list[str]) -> None:
    hosts, addresses, script_version = argv
    text = render(cluster_of_run(hosts, addresses), script_version)
    sys.stdout.buffer.write(text.encode(errors="replace"))
