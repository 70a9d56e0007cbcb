"""Has PostgreSQL parse pg_hba rules, and finds the present logins that they would lock out."""

from __future__ import annotations

import ipaddress
import json
import os
import re
import subprocess
import tempfile

from reprise_patroni.access.member import Member
from reprise_patroni.configuration.parameters import complaint
from reprise_patroni.configuration.secrecy import hba_error
from reprise_patroni.documents import Json
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.system import run, write

RULES = """SELECT line_number, type, database, user_name, address, netmask, auth_method, error
    FROM pg_hba_file_rules"""
# A logical sender has a database, and is matched like any client.
SESSIONS = """
    SELECT DISTINCT usename AS role, datname AS database, host(client_addr) AS address, ssl,
      ARRAY(WITH RECURSIVE own(id) AS (SELECT usesysid UNION
          SELECT roleid FROM pg_auth_members, own WHERE member = id)
        SELECT pg_get_userbyid(id)::text FROM own) AS groups
    FROM pg_stat_activity JOIN pg_stat_ssl USING (pid)
    WHERE backend_type IN ('client backend', 'walsender') AND usename IS NOT NULL"""


def parsed(bin_dir: str, file: str, lines: list[str]) -> list[Json]:
    """PostgreSQL parses only the file that it was started with, so an empty cluster does it."""
    with tempfile.TemporaryDirectory(prefix="reprise-") as home:
        # A rule may name files beside its own.
        os.mkdir(f"{home}/beside")
        for name in os.listdir(os.path.dirname(file)):
            os.symlink(f"{os.path.dirname(file)}/{name}", f"{home}/beside/{name}")
        candidate = f"{home}/beside/{os.path.basename(home)}"
        write(candidate, "".join(line + "\n" for line in lines))
        options = ("--no-sync", "--auth=reject", "--encoding=UTF8", "--locale=C", "--wal-segsize=1")
        run(f"{bin_dir}/initdb", *options, f"{home}/data")
        found = f"SELECT encode(convert_to(json_agg(r)::text, 'UTF8'), 'hex') FROM ({RULES}) r"
        server = (f"{bin_dir}/postgres", "--single", "-D", f"{home}/data")
        done = subprocess.run(
            (*server, f"--hba-file={candidate}", "postgres"),
            input=" ".join(found.split()) + "\n",
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=60,
        )
    answer = re.findall(r'encode = "(\w+)"', done.stdout)
    require(answer, f"the pg_hba rules can't be parsed: {hba_error(complaint(done.stderr), lines)}")
    rules: list[Json] = json.loads(bytes.fromhex(answer[0]))
    for rule in rules:
        # With a type, it is only a remark, such as that this cluster has no TLS.
        if not rule["type"]:
            error = hba_error(str(rule["error"]), lines)
            raise Refusal(f"line {rule['line_number']} of the new pg_hba is invalid: {error}")
    return rules


def names(entries: list[str], wanted: str, keywords: dict[str, bool]) -> bool | None:
    """Here and below, None means that only the server can tell."""
    if any(keywords.get(entry, entry == wanted) for entry in entries):
        return True
    return None if any(entry.startswith("/") for entry in entries) else False


def covers(rule: Json, address: str | None) -> bool | None:
    if address is None or rule["type"] == "local":
        return address is None and rule["type"] == "local"
    if not rule["netmask"]:
        return True if rule["address"] == "all" else None
    client, network, mask = (
        ipaddress.ip_address(text.partition("%")[0])
        for text in (address, rule["address"], rule["netmask"])
    )
    return client.version == network.version and not (int(client) ^ int(network)) & int(mask)


def matches(rule: Json, session: Json) -> bool | None:
    role, database, groups = session["role"], session["database"], session["groups"]
    is_ordinary = database is not None
    databases = {
        "all": is_ordinary,
        "replication": not is_ordinary,
        "sameuser": database == role,
        "samerole": database in groups,
        "samegroup": database in groups,
    }
    roles = {"all": True, **{f"+{group}": True for group in groups}}
    ssl = session["ssl"]
    kinds = {
        "hostssl": ssl,
        "hostnossl": not ssl,
        "hostgssenc": False if ssl else None,
        "hostnogssenc": True if ssl else None,
    }
    answers = [
        kinds.get(rule["type"], True),
        names(rule["database"], database, databases),
        names(rule["user_name"], role, roles),
        covers(rule, session["address"]),
    ]
    return False if False in answers else None if None in answers else True


def methods(rules: list[Json], session: Json) -> set[str]:
    """Those that the server might demand of such a login."""
    found = set()
    for rule in rules:
        if (answer := matches(rule, session)) is not False:
            found.add(rule["auth_method"])
        if answer:
            return found
    return found | {"reject"}


def in_force(member: Member) -> list[Json]:
    return [rule for rule in member.rows(RULES) if rule["type"]]


def consequences(
    member: Member, rules: list[Json], dispensable: list[str], ends_tls: bool = False
) -> list[str]:
    """Refuses to lock out a role that is connected, and describes how other logins change."""
    present = in_force(member)
    notes = set()
    for session in member.rows(SESSIONS):
        loses_tls = ends_tls and session["ssl"]
        old = methods(present, session)
        new = methods(rules, {**session, "ssl": False} if loses_tls else session)
        role, source = session["role"], session["address"] or "the local socket"
        login = f"{role} from {source} to {session['database'] or 'replication'}"
        if new == {"reject"} != old:
            require(
                role in dispensable,
                f"{'without TLS, ' * loses_tls}the rules would lock out {login}, which is connected now."
                f" If you intend that, add --input lock_out={role}",
            )
            notes.add(f"{login} is locked out.")
        elif new != old:
            notes.add(f"{login} changes from {'/'.join(sorted(old))} to {'/'.join(sorted(new))}.")
        if loses_tls:
            notes.add(f"{role} loses TLS: a client that requires it can't connect.")
    return sorted(notes)
