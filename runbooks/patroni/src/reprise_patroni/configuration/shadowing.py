"""Whether an earlier pg_hba rule plainly takes the logins of a later one. A rule is its words."""

from __future__ import annotations

import ipaddress

DATABASE = 1


def parts(rule: list[str]) -> tuple[list[list[str]], list[str]]:
    """The values of each field that matches a login, and the method with its options."""
    has_mask = len(rule) > 5 and not set(".:").isdisjoint(rule[4])
    end = 3 if rule[0] == "local" else 4 + has_mask
    return [field.split(",") for field in (*rule[:3], "/".join(rule[3:end]))], rule[end:]


def includes(field: int, wide: str, narrow: str) -> bool:
    if wide == "all":
        return (field, narrow) != (DATABASE, "replication")
    if (field, wide) == (0, "host"):
        return narrow.startswith("host")
    try:
        outer, inner = (ipaddress.ip_network(one, strict=False) for one in (wide, narrow))
    except ValueError:
        return wide == narrow
    return inner[0] in outer and inner[-1] in outer


def covers(wide: list[list[str]], narrow: list[list[str]]) -> bool:
    return all(
        any(includes(field, one, other) for one in ones)
        for field, (ones, others) in enumerate(zip(wide, narrow))
        for other in others
    )


def overlap(first: list[list[str]], second: list[list[str]]) -> bool:
    return all(
        any(includes(field, a, b) or includes(field, b, a) for a in ones for b in others)
        for field, (ones, others) in enumerate(zip(first, second))
    )


def shadows(earlier: list[str], later: list[str]) -> bool:
    """All its logins; or some that it is to reject. A narrower rule above a ban is an exception."""
    (first, decided), (second, wanted) = parts(earlier), parts(later)
    undercuts = wanted == ["reject"] and overlap(first, second) and not covers(second, first)
    return decided != wanted and (undercuts or covers(first, second))
