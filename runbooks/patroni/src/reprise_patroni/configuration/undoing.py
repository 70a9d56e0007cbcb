"""Takes a run's pg_hba rules back one by one, from a list that somebody has edited since."""

from __future__ import annotations

from typing import NamedTuple

from reprise_patroni.configuration.secrecy import secret_lines


class RuleEdit(NamedTuple):
    """The rules are in their normal form. A comment is an empty one."""

    added: list[str]
    # Each with the rules before and after it. These are empty at an end, or if they may be secret.
    removed: list[list[str]]
    is_reordered: bool

    @classmethod
    def of(cls, old: list[str], new: list[str]) -> RuleEdit:
        old, new = list(filter(None, old)), list(filter(None, new))
        hidden = secret_lines(old)
        public = ["" if n in hidden else rule for n, rule in enumerate(old)]
        removed = []
        for n, rule in enumerate(old):
            if rule not in new:
                after = next((public[k] for k in range(n, len(old)) if old[k] in new), "")
                removed.append([rule, public[n - 1] if n else "", after])
        is_reordered = [one for one in old if one in new] != [one for one in new if one in old]
        return cls([rule for rule in new if rule not in old], removed, is_reordered)

    def holds_in(self, rules: list[str]) -> bool:
        is_back = any(rule in rules for rule, _, _ in self.removed)
        return set(self.added) <= set(rules) and not is_back and not self.is_reordered

    def undone(self, lines: list[str], rules: list[str]) -> tuple[list[str], list[str]]:
        """The lines without the edit, and what remains of it. The first rule that matches a login
        decides, so a rule goes back only beside one of its neighbours."""
        kept = [(line, rule) for line, rule in zip(lines, rules) if rule not in self.added]
        remains = ["the pg_hba rules keep their new order"] * self.is_reordered
        for rule, before, after in self.removed:
            present = [one for _, one in kept]
            if rule in present:
                continue
            if after and after in present:
                kept.insert(present.index(after), (rule, rule))
            elif before and before in present:
                kept.insert(present.index(before) + 1, (rule, rule))
            elif standing := [n for n, one in enumerate(rules) if one in self.added]:
                kept.insert(standing[0], (rule, rule))
            else:
                remains.append(f"the rule `{rule}` is not back, since its neighbours are gone")
        if not any(rule for _, rule in kept):
            return lines, ["the added pg_hba rules stay, since no other is left"]
        return [line for line, _ in kept], remains
