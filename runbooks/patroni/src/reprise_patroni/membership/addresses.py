"""What depends on the host in Patroni's and etcd's settings. The keys are dotted."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from reprise_patroni.documents import Json, is_true, lookup, section
from reprise_patroni.membership.voters import LOOPBACK, aliases, host_of

ANYWHERE = ("", "*", "0.0.0.0", "::", *LOOPBACK)
PATRONI_ADDRESSES = (
    "restapi.listen",
    "restapi.connect_address",
    "postgresql.listen",
    "postgresql.connect_address",
    "raft.self_addr",
    "raft.bind_addr",
)
ETCD_ADDRESSES = (
    "listen-peer-urls",
    "listen-client-urls",
    "listen-metrics-urls",
    "initial-advertise-peer-urls",
    "advertise-client-urls",
)
# The last word of a key that names a certificate or its key.
CERTIFICATE = re.compile(r"(cert|key|ca|crl)[-_]?(file)?$")


def flattened(document: Json, prefix: str = "") -> Iterator[tuple[str, object]]:
    for key, value in document.items():
        if isinstance(value, dict):
            yield from flattened(value, f"{prefix}{key}.")
        else:
            yield f"{prefix}{key}", value


def certificates(settings: Json) -> dict[str, str]:
    found = {key: str(value) for key, value in flattened(settings) if CERTIFICATE.search(key)}
    return {k: v for k, v in found.items() if v.startswith("/") and not k.startswith("bootstrap.")}


def with_host(address: str, host: str) -> str:
    """The URL, or HOST[:PORT], at another host."""
    host, old = f"[{host}]" if ":" in host else host, re.escape(host_of(address))
    return re.sub(rf"(?i)(^\s*|//|@)\[?{old}\]?", lambda found: found[1] + host, address, count=1)


class Move(NamedTuple):
    """From the member whose settings are copied to the new one."""

    old_name: str
    name: str
    address: str

    def values(self, settings: Json, keys: tuple[str, ...]) -> Json:
        found, words = {"name": self.name}, {self.old_name: self.name}
        for key in keys:
            if value := lookup(settings, key):
                parts = str(value).split(",")
                own = [part for part in parts if host_of(part) not in ANYWHERE]
                words.update(dict.fromkeys(map(host_of, own), self.address))
                moved = [with_host(part, self.address) if part in own else part for part in parts]
                found[key] = ",".join(dict.fromkeys(moved))
        words[self.old_name] = self.name
        named = "|".join(map(re.escape, sorted(words, key=len, reverse=True)))
        for key, path in certificates(settings).items():
            pattern = rf"(?<![^\W_])({named})(?![^\W_])(?=[^/]*$)"
            found[key] = re.sub(pattern, lambda word: words[word[0]], path)
        return {key: value for key, value in found.items() if value != lookup(settings, key)}


def entries(value: object) -> list[str]:
    listed = value if isinstance(value, list) else str(value or "").split(",")
    return [str(entry).strip() for entry in listed if str(entry).strip()]


def relisted(settings: Json, nodes: list[str], gone: set[str]) -> Json:
    """The changes with which Patroni finds the DCS when it next starts. `nodes` are the addresses
    for its clients; `gone` those of a host that has left it."""
    if "raft" in settings:
        own = lookup(settings, "raft.self_addr")
        partners = [node for node in nodes if node != own]
        is_right = sorted(entries(lookup(settings, "raft.partner_addrs"))) == sorted(partners)
        return {} if is_right else {"raft.partner_addrs": partners}
    changes: Json = {}
    for name in ("etcd", "etcd3") if nodes else ():
        etcd = section(settings.get(name))
        for key in ("host", "url"):
            if etcd.get(key) and aliases(host_of(etcd[key])) & gone:
                changes[f"{name}.{key}"] = with_host(etcd[key], host_of(nodes[0]))
        before = entries(etcd.get("hosts"))
        after = [entry for entry in before if not aliases(host_of(entry)) & gone]
        known = aliases(*map(host_of, after))
        absent = [node for node in nodes if not aliases(host_of(node)) & known]
        # A list of proxies, or of localhost, is meant to differ from the nodes.
        names_nodes = len(absent) < len(nodes) and not is_true(etcd.get("use_proxies"))
        if before and (names_nodes or not after):
            after += [node if "//" in before[0] else node.split("//")[-1] for node in absent]
        if after != before:
            changes[f"{name}.hosts"] = after if isinstance(etcd["hosts"], list) else ",".join(after)
    return changes


def own_etcd(settings: Json, old: set[str], move: Move) -> Json:
    """The changes for a member that gets a node of etcd, if the copied one names only its own."""
    keys = [f"{name}.{key}" for name in ("etcd", "etcd3") for key in ("host", "url")]
    named = {key: str(lookup(settings, key) or "") for key in keys}
    # The changes are journaled, and a URL may hold a password.
    own = {k: v for k, v in named.items() if "@" not in v and aliases(host_of(v)) & old}
    return {key: with_host(value, move.address) for key, value in own.items()}
