"""Facts from the lab. An older recording lacks the facts that a probe has learned since."""

import json
from pathlib import Path

from reprise_patroni import facts as probes
from reprise_patroni.diagnosis.cluster import read_cluster

FACTS = Path(__file__).resolve().parent / "facts"


def completed(values):
    """As if each probe that has answered had found nothing else."""
    values = {"dynamic_error": "", **values} if values.get("dcs_read") else values
    if "brief" in values or not values.get("inspected") or values.get("config_error"):
        return values
    facts = probes.Facts()
    facts.answered(probes.SERVICE, probes.OUTCOMES, probes.CONFIGURATION, probes.DIRECTORY)
    facts.answered(probes.NETWORK, probes.LOGS, probes.REST, probes.RECEIVER, probes.DELAY)
    facts.answered(probes.CONTROL, *[probes.DCS] * values.get("dcs_read", False))
    if values.get("sql"):
        facts.answered(probes.SQL, probes.CLIENTS, probes.SAMPLES)
    facts.postmaster = "ready" * values.get("postgres", False)
    return {**vars(facts), **values}


def facts_in(file):
    """By host."""
    hosts = {}
    for line in file.read_text().splitlines():
        host, _, text = line.partition("\t")
        hosts.setdefault(host, {}).update(json.loads(text or "{}"))
    return {host: completed(values) for host, values in hosts.items()}


def cluster_of(hosts):
    seen = "".join(f"{host}\t{json.dumps(values)}\n" for host, values in hosts.items())
    return read_cluster(dict.fromkeys(hosts, ""), seen)


def recorded(recording, **changes):
    hosts = facts_in(FACTS / f"{recording}.tsv")
    return cluster_of({host: {**hosts[host], **changes.get(host, {})} for host in hosts})
