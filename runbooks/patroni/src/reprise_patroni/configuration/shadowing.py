"""Whether an earlier pg_hba rule plainly takes the logins of a later one. A rule is its words."""

from __future__ import annotations

import ipaddress


def parts(rule: list[str]) -> tuple[list[str], list[str]]:
    """The fields that match a login, and the method with its options."""
    if rule[0] == "local":
        return rule[:3], rule[3:]
    has_mask = len(rule) > 5 and not set(".:").isdisjoint(rule[4])
    end = 4 + has_mask
    return [*rule[:3], "/".join(rule[3:end])], rule[end:]


def includes(wide: str, narrow: str) -> bool:
    if wide == "all":
        return narrow != "replication"
    if wide == "host":
        return narrow.startswith("host")
    try:
        outer, inner = (ipaddress.ip_network(one, strict=False) for one in (wide, narrow))
    except ValueError:
        return set(wide.split(",")) >= set(narrow.split(","))
    return inner[0] in outer and inner[-1] in outer


def shadows(earlier: list[str], later: list[str]) -> bool:
    """All its logins; or any, if it is there to reject them."""
    (first, decided), (second, wanted) = parts(earlier), parts(later)
    return decided != wanted and all(
        includes(one, other) or (wanted == ["reject"] and includes(other, one))
        for one, other in zip(first, second)
    )
