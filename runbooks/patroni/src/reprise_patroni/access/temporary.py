"""Settings of the dynamic configuration that a run changes for a while.

A note beside each says which run changed it, and from what. So any member can restore it, and a
diagnosis can name it, after the host that changed it is gone.
"""

from __future__ import annotations

import json
import re

from reprise_patroni.access.member import Member
from reprise_patroni.documents import Json, section
from reprise_patroni.refusal import require

KEY = "reprise"


def notes(dynamic: Json) -> dict[str, Json]:
    """Of the settings that are still as a run has set them. `was` and `is` are JSON, because null
    would remove a key."""
    found = {name: section(note) for name, note in section(dynamic.get(KEY)).items()}
    return {n: note for n, note in found.items() if note.get("is") == json.dumps(dynamic.get(n))}


def change(member: Member, run: str, name: str, value: object) -> None:
    dynamic = member.dynamic_configuration()
    was = notes(dynamic).get(name, {}).get("was", json.dumps(dynamic.get(name)))
    patch(member, {name: value, KEY: {name: {"run": run, "was": was, "is": json.dumps(value)}}})


def restore(member: Member, name: str) -> None:
    """A value that somebody has set since stays."""
    dynamic = member.dynamic_configuration()
    noted = section(dynamic.get(KEY))
    if name in noted:
        body: Json = {KEY: {name: None} if len(noted) > 1 else None}
        if note := notes(dynamic).get(name):
            body[name] = json.loads(note.get("was", "null"))
        patch(member, body)


def patch(member: Member, body: Json) -> None:
    succeeded, response = member.send("PATCH", "/config", body)
    # Most of Patroni's errors are HTML pages.
    reason = "".join(re.findall(r"explanation: (.*)</p>", response)) or response
    require(succeeded, f"Patroni can't write to the DCS: {reason}")
