"""The configuration of a new etcd node, from that of the node on this host."""

from __future__ import annotations

import re

from reprise_patroni.documents import Json
from reprise_patroni.membership.addresses import ETCD_ADDRESSES, Move, certificates, entries
from reprise_patroni.membership.editing import edited_variables, edited_yaml, parsed, with_values
from reprise_patroni.membership.voters import Voter
from reprise_patroni.refusal import require

BY_HAND = "add the etcd node by hand, and give --input join_etcd=no"


class EtcdConfig:
    """etcd reads either a YAML file, or else its flags and variables."""

    def __init__(self, given: dict[str, str]) -> None:
        self.path, self.text = given.get("etcd_file", ""), given.get("etcd_text", "")
        require(self.path, f"no etcd.service with a configuration file runs here: {BY_HAND}")
        pairs = [pair.partition("=") for pair in given["etcd_variables"].split("\0")]
        variables = {name: value for name, _, value in pairs if name.startswith("ETCD_")}
        self.is_yaml = "-config-file" in given["etcd_command"] or "ETCD_CONFIG_FILE" in variables
        if self.is_yaml:
            self.settings = parsed(self.text)
        else:
            self.settings = {k[5:].lower().replace("_", "-"): v for k, v in variables.items()}
            require(
                not re.search(r"\0--?(name|initial-|listen-|advertise-)", given["etcd_command"]),
                f"etcd is configured on its command line: {BY_HAND}",
            )

    def values(self, move: Move, nodes: list[Voter]) -> Json:
        move = move._replace(old_name=str(self.settings.get("name") or move.old_name))
        values = move.values(self.settings, ETCD_ADDRESSES)
        peers = entries(values.get("initial-advertise-peer-urls"))
        require(peers, f"etcd's initial-advertise-peer-urls do not name this host: {BY_HAND}")
        require(
            move.name not in [node.name for node in nodes],
            f"etcd has a node {move.name} already: give another --input member_name",
        )
        cluster = [f"{node.name}={peer}" for node in nodes for peer in node.peers]
        cluster += [f"{move.name}={peer}" for peer in peers]
        values.update({"initial-cluster": ",".join(cluster), "initial-cluster-state": "existing"})
        # etcd accepts only one way to find its cluster.
        return {**values, **{k: "" for k in ("discovery", "discovery-srv") if self.settings.get(k)}}

    def certificates(self, values: Json) -> list[str]:
        return list(certificates(with_values(self.settings, values)).values())

    def edited(self, values: Json) -> str:
        if self.is_yaml:
            return edited_yaml(self.text, values)
        named = {"ETCD_" + key.upper().replace("-", "_"): value for key, value in values.items()}
        return edited_variables(self.text, named)
