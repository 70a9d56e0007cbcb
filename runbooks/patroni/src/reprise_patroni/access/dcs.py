"""Reads the DCS as patronictl does: no JSON interface shows the initialize key.

A program that has used it ends with os._exit, because the client's threads cannot be stopped.
"""

from __future__ import annotations

import importlib
import threading
from collections.abc import Callable
from typing import Any, TypeVar

from reprise_patroni.documents import Json, section

T = TypeVar("T")
TIMEOUT = 25
DEFAULTS = {"ttl": 30, "loop_wait": 10, "retry_timeout": 10}


def with_dcs(settings: Json, work: Callable[[Any, Any], T]) -> T | None:
    """The result of `work`, which gets Patroni's DCS client and its Cluster. None if either fails."""
    as_client = {**DEFAULTS, **settings, "patronictl": True}
    if "raft" in settings:
        # Patroni would create this directory and test it by writing there.
        as_client["raft"] = {**section(settings["raft"]), "data_dir": ""}
    results: list[T] = []

    def read() -> None:
        dcs = importlib.import_module("patroni.dcs").get_dcs(as_client)
        results.append(work(dcs, dcs.get_cluster()))

    # Without a quorum the Raft client waits forever.
    reader = threading.Thread(target=read, daemon=True)
    reader.start()
    reader.join(TIMEOUT)
    return results[0] if results else None


def leader_name(cluster: Any) -> str:
    name: str = cluster.leader.name if cluster.leader else ""
    return name


def dynamic_configuration(cluster: Any) -> Json:
    return section(cluster.config.data) if cluster.config else {}
