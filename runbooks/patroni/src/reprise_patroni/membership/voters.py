"""The nodes of etcd or Raft: who they are, and changes to that."""

from __future__ import annotations

import contextlib
import importlib
import json
import socket
from collections.abc import Callable
from typing import Any, NamedTuple, TypeVar
from urllib.parse import urlsplit

from reprise_patroni.access.dcs import ask_dcs
from reprise_patroni.access.network import is_open, split_address
from reprise_patroni.documents import Json, is_true, section
from reprise_patroni.refusal import Refusal, require

T = TypeVar("T")
LOOPBACK = ("localhost", "127.0.0.1", "::1")
ANSWER_SECONDS = 5


def host_of(address: object) -> str:
    """Of a URL, or of HOST[:PORT]."""
    text = str(address).strip()
    return urlsplit(text).hostname or "" if "//" in text else split_address(text, 0)[0]


def aliases(*hosts: str) -> set[str]:
    """The hosts, and their IP addresses."""
    found = set(filter(None, hosts))
    for host in list(found):
        with contextlib.suppress(OSError, ValueError):
            found.update(str(entry[4][0]) for entry in socket.getaddrinfo(host, None))
    # Many hosts resolve their own name to a loopback address.
    return {one for one in found if one in hosts or not one.startswith(("127.", "::1"))}


class Voter(NamedTuple):
    # etcd's member ID, or the address of a Raft node.
    key: str
    name: str
    peers: list[str]
    # etcd's URL for clients.
    client: str
    is_up: bool
    is_learner: bool = False

    def is_at(self, addresses: set[str]) -> bool:
        return bool(aliases(*map(host_of, [*self.peers, self.client])) & addresses)

    def __str__(self) -> str:
        return f"{self.name} ({host_of(self.peers[0])})" if self.name else self.peers[0]


def require_majority_without(leaving: Voter, nodes: list[Voter]) -> None:
    """Its removal is a write like any other, which the present majority has to accept. The node
    itself does not count: Raft's stops first, and etcd's may be dead."""
    voting = [node for node in nodes if not node.is_learner]
    left = [node for node in voting if node.is_up and node.key != leaving.key]
    down = [str(node) for node in voting if not node.is_up and node.key != leaving.key]
    advice = f"bring back {', '.join(down)}" if down else "add another one"
    require(
        2 * len(left) > len(voting),
        f"the DCS would lose its quorum: without {leaving}, only {len(left)} of its"
        f" {len(voting)} nodes are up. First {advice}",
    )


class Dcs:
    """One whose nodes are left to the operator, such as Consul."""

    kind = ""

    def __init__(self, settings: Json) -> None:
        self.settings = settings

    def nodes(self) -> list[Voter]:
        return []

    def require_rights(self) -> None:
        """Refuses unless the login may change the nodes."""

    def remove(self, node: Voter) -> None:
        raise Refusal("only the nodes of etcd and Raft can be removed")


class Etcd(Dcs):
    """Through Patroni's own client, which has the certificates and the login."""

    kind = "etcd"

    def _ask(self, work: Callable[[Any], T]) -> T:
        # API v2 knows no learners.
        settings = {key: value for key, value in self.settings.items() if key != "etcd"}
        settings.setdefault("etcd3", self.settings.get("etcd"))
        result, error = ask_dcs(settings, lambda dcs, _: work(dcs))
        if result is None:
            raise Refusal(f"the DCS does not answer, or refuses: {error}")
        return result

    def _call(self, verb: str, fields: Json) -> Json:
        method = f"/cluster/member/{verb}"
        return section(self._ask(lambda dcs: dcs.retry(dcs._client.call_rpc, method, fields)))

    def require_rights(self) -> None:
        """Listing the users takes the same role as changing the nodes."""
        try:
            self._ask(lambda dcs: dcs._client.call_rpc("/auth/user/list", {}))
        except Refusal as error:
            if "permission denied" in str(error).lower():
                raise Refusal(
                    "Patroni's etcd user lacks the root role, without which etcd's nodes can't change",
                    "POST /v3/auth/user/list",
                    "permission denied",
                ) from None

    def _is_healthy(self, url: str) -> bool:
        def probe(dcs: Any) -> bool:
            try:
                options = {"timeout": ANSWER_SECONDS, "retries": False}
                response = dcs._client.http.request("GET", f"{url}/health", **options)
                return is_true(json.loads(response.data).get("health"))
            except Exception:
                return False

        return bool(url) and self._ask(probe)

    def nodes(self) -> list[Voter]:
        found = []
        for one in self._call("list", {})["members"]:
            urls = sorted(one.get("clientURLs", []), key=lambda url: host_of(url) in LOOPBACK)
            client, is_learner = "".join(urls[:1]), bool(one.get("isLearner"))
            is_up = not is_learner and self._is_healthy(client)
            name = one.get("name", "")
            found.append(Voter(str(one["ID"]), name, one["peerURLs"], client, is_up, is_learner))
        return sorted(found, key=lambda node: node.peers)

    def enlist(self, peers: list[str]) -> None:
        """A learner does not count towards the quorum, so it may fail to start."""
        self._call("add", {"peerURLs": peers, "isLearner": True})

    def promote(self, node: Voter) -> None:
        """etcd refuses until the learner has caught up."""
        self._call("promote", {"ID": node.key})

    def remove(self, node: Voter) -> None:
        self._call("remove", {"ID": node.key})


class Raft(Dcs):
    """Through the commands that `syncobj_admin` sends."""

    kind = "Raft"

    def _send(self, address: str, *command: str) -> Any:
        # Patroni's module teaches PySyncObj to resolve names late.
        utility = importlib.import_module("patroni.dcs.raft").TcpUtility
        password = section(self.settings["raft"]).get("password")
        with contextlib.suppress(Exception):
            return utility(password, ANSWER_SECONDS).executeCommand(address, list(command))
        return None

    def _leader(self) -> tuple[str, list[Json]]:
        """Its address, and the nodes as it sees them."""
        raft = section(self.settings["raft"])
        for seed in filter(None, [raft.get("self_addr"), *(raft.get("partner_addrs") or [])]):
            for node in self._send(seed, "members") or []:
                seen = self._send(node["addr"], "members") if node["leader"] else None
                if any(one["leader"] and one["addr"] == node["addr"] for one in seen or []):
                    return node["addr"], list(seen or [])
        raise Refusal("the DCS does not answer: no Raft node knows a leader")

    def nodes(self) -> list[Voter]:
        connected = 2
        states = {node["addr"]: node["status"] for node in self._leader()[1]}
        return [
            Voter(at, "", [at], "", state == connected and is_open(*split_address(at, 0)))
            for at, state in sorted(states.items())
        ]

    def _change(self, verb: str, address: str) -> None:
        response = self._send(self._leader()[0], verb, address)
        require(str(response).startswith("SUCCESS"), f"Raft does not {verb} {address}: {response}")

    def add(self, address: str) -> None:
        self._change("add", address)

    def remove(self, node: Voter) -> None:
        self._change("remove", node.key)


def dcs_of(settings: Json) -> Dcs:
    if "raft" in settings:
        return Raft(settings)
    return Etcd(settings) if settings.keys() & {"etcd", "etcd3"} else Dcs(settings)
