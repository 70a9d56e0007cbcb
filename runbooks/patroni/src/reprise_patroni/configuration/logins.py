"""The logins on which Patroni depends, as this member makes them."""

from __future__ import annotations

from reprise_patroni.access.member import Member
from reprise_patroni.access.psql import ask
from reprise_patroni.documents import lookup, section
from reprise_patroni.refusal import Refusal

ROLES = ("superuser", "replication", "rewind")


def try_logins(member: Member, name: str) -> dict[str, str]:
    """For each login to this member and to the others that run: why it fails, or nothing."""
    logins = {f"the superuser on {name}": (member.login(), "SELECT 1")}
    plain = {key: value for key, value in member.login().items() if not key.startswith("PG")}
    for peer in member.get("/cluster").get("members", []):
        for role in ROLES if peer["name"] != name and peer.get("host") else ():
            if given := section(lookup(member.postgresql, f"authentication.{role}")):
                keys = {"username": "user", "channel_binding": "channelbinding"}
                own = {f"PG{keys.get(key, key).upper()}": str(given[key]) for key in given}
                place = {"PGHOST": peer["host"], "PGPORT": str(peer.get("port") or 5432)}
                login = {**plain, **own, **place, "PGDATABASE": member.login()["PGDATABASE"]}
                label = f"the {role} login from {name} to {peer['name']}"
                logins[label] = (login, "IDENTIFY_SYSTEM" if role == "replication" else "SELECT 1")
    return {label: failure(*attempt) for label, attempt in logins.items()}


def failure(login: dict[str, str], statement: str) -> str:
    options = ["-dreplication=true"] if statement == "IDENTIFY_SYSTEM" else []
    try:
        ask(login, statement, 10, *options)
    except Refusal as error:
        return str(error)
    return ""
