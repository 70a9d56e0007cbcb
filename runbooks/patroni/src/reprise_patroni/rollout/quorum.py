"""Whether the DCS keeps its quorum without this host."""

from __future__ import annotations

import socket
from urllib.parse import urlsplit

from reprise_patroni.access.member import Member
from reprise_patroni.access.network import is_open, split_address
from reprise_patroni.documents import lookup
from reprise_patroni.refusal import Refusal


def require_quorum(member: Member) -> None:
    # In a container, the host's address is known only from the configuration.
    own, _ = split_address(lookup(member.settings, "restapi.connect_address"), 0)
    everyone = voters(member)
    others = {voter for voter in everyone if voter[0] != own and not is_local(voter[0])}
    left = sum(is_open(*voter) for voter in others)
    if others != everyone and 2 * left <= len(everyone):
        raise Refusal(
            f"without this host only {left} of {len(everyone)} DCS nodes are up: "
            "the leader would step down"
        )


def voters(member: Member) -> set[tuple[str, int]]:
    """The nodes of etcd or Raft. Those of another DCS are unknown."""
    settings = member.settings
    if "raft" in settings:
        partners = lookup(settings, "raft.partner_addrs") or []
        return {
            split_address(at, 0) for at in [lookup(settings, "raft.self_addr"), *partners] if at
        }
    if not settings.keys() & {"etcd", "etcd3"}:
        return set()
    # The configuration may name only some of etcd's members, or a proxy.
    urls = member.with_dcs(lambda dcs, _: dcs._client.machines)
    if not urls:
        raise Refusal("etcd does not list its members")
    nodes = {(str(url.hostname), url.port or 2379) for url in map(urlsplit, urls)}
    # A node may advertise a loopback address beside its own.
    return {node for node in nodes if node[0] not in ("localhost", "127.0.0.1", "::1")} or nodes


def is_local(address: str) -> bool:
    """Sends nothing. Binding proves nothing where keepalived needs ip_nonlocal_bind."""
    try:
        family, kind, _, _, target = socket.getaddrinfo(address, 1, type=socket.SOCK_DGRAM)[0]
        with socket.socket(family, kind) as probe:
            probe.connect(target)
            return target[0] == probe.getsockname()[0] or str(target[0]).startswith("127.")
    except OSError:
        return False
