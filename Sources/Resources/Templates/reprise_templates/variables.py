"""The names that a template sees: the runbook's values, the inventory's variables, and those of Ansible."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NoReturn

import jinja2

from .environment import IS_OLD_ANSIBLE
from .expressions import expression_of
from .values import Missing, Mistake, Refused, problem_of, require_defined

if TYPE_CHECKING:
    from .values import Json

# Ansible always defines these. If they were simply undefined here, a `default` would hide the difference.
ANSIBLE_ONLY = re.compile(
    r"lookup|query|q|now|omit|undef|environment|playbook_dir|play_hosts|inventory_(dir|file)|role_(name|names|path)"
    r"|template_(destpath|fullpath|host|mtime|path|run_date|uid)"
    r"|ansible_(check_mode|diff_mode|limit|play_batch|play_name|role_name|run_tags|version)"
)
FACT = re.compile(
    r"ansible_(?!(host|port|user|ssh_.*|connection|become.*|private_key_file|.*_interpreter)$).+"
)


class Fleet:
    """The inventory and the runbook's values, for one rendering."""

    def __init__(self, inventory: Json, task: Json) -> None:
        self.task = task
        self.rows: dict[str, dict[str, int]] = inventory.get("rows", {})
        self.values: list[Any] = inventory.get("values", [])
        self.omitted: list[str] = inventory.get("omitted", [])
        self.groups = {name: list(hosts) for name, hosts in inventory.get("groups", {}).items()}
        for name, hosts in task["groups"].items():
            self.groups.setdefault(name, hosts)
        self._variables: dict[str, Variables] = {}

    def variables(self, host: str) -> Variables:
        if host not in self._variables:
            self._variables[host] = Variables(self, host)
        return self._variables[host]


class Variables(Mapping):  # type: ignore[type-arg]
    """What a template sees of one host. Only the inventory's own text is ever evaluated.

    The sandbox hides attributes that begin with `_`. Any other would shadow a variable, so there is none.
    """

    def __init__(self, fleet: Fleet, host: str) -> None:
        self._fleet, self._host = fleet, host
        self._row = fleet.rows.get(host, {})
        self._known: Json = {}

    def _scope(self, names: Any) -> Json:
        found = ((name, self._find(name)) for name in names)
        return {name: value for name, value in found if value is not KeyError}

    def __getitem__(self, name: str) -> Any:
        value = self._find(name) if isinstance(name, str) else KeyError
        return Missing(f"`{name}` is undefined for {self._host}") if value is KeyError else value

    def __contains__(self, name: Any) -> bool:
        value = self._find(name)
        if type(value) is Refused:
            value._fail()
        return value is not KeyError

    def get(self, name: Any, default: Any = None) -> Any:
        return self[name] if name in self else default

    def __iter__(self) -> NoReturn:
        raise Mistake("listing all variables of a host is not supported: name those that you need")

    def __len__(self) -> int:
        return len(self._row) + 1

    __repr__ = __iter__

    def _find(self, name: str) -> Any:
        """Returns KeyError for a name without a value."""
        if name not in self._known:
            self._known[name] = Refused(f"the variable `{name}` refers to itself")
            self._known[name] = self._look_up(name)
        return self._known[name]

    def _look_up(self, name: str) -> Any:
        fleet, task = self._fleet, self._fleet.task
        if name in task["values"] and (self._host == task["host"] or name not in task["own"]):
            return as_fact(name, task["values"][name])
        if name in task["outputs"]:
            values = task["values"][name + "_by_host"]
            if self._host in values:
                return as_fact(name, values[self._host])
            if self._host in task["outputs"][name]:
                return Refused(
                    f"{self._host} has no value for `{name}` yet: read it before the `rolling`"
                )
        elif name in task["withheld"] or name in task["own"]:
            word = name + "_by_host" if name in task["own"] else name
            return Refused(
                f"the template does not name the runbook's `{name}`: add `with {word}` to its `content`"
            )
        if name in self._row:
            try:
                value = self._evaluated(fleet.values[self._row[name]], name)
                require_defined(value, (Missing,) if IS_OLD_ANSIBLE else ())
                return value
            except jinja2.UndefinedError as error:
                return Missing(f"in the variable `{name}`: {problem_of(error)}")
            except Exception as error:
                return Refused(f"in the variable `{name}`: {problem_of(error)}")
        return self._built_in(name)

    def _built_in(self, name: str) -> Any:
        fleet = self._fleet
        if name in ("inventory_hostname", "inventory_hostname_short"):
            is_whole = name == "inventory_hostname" or re.fullmatch(r"[\d.]+", self._host)
            return self._host if is_whole else self._host.split(".")[0]
        if name in ("groups", "hostvars") and fleet.rows:
            return fleet.groups if name == "groups" else HostVariables(fleet)
        if name in ("ansible_play_hosts", "ansible_play_hosts_all"):
            return list(fleet.task["stepHosts"])
        if name == "ansible_managed":
            return "Ansible managed"
        if name == "ansible_facts":
            return Facts(self)
        if name == "vars":
            return self
        if name in fleet.omitted:
            return Refused(
                f"the template does not name the variable `{name}`: add `with {name}` to its `content`"
            )
        if ANSIBLE_ONLY.fullmatch(name):
            return Refused(
                f"Ansible's `{name}` is not supported: give it a value as an input or a variable"
            )
        if FACT.fullmatch(name):
            return Refused(
                f"`{name}` is one of Ansible's facts: read it with `output {name}`, or set it in the inventory and add `with {name}`"
            )
        return KeyError

    def _evaluated(self, value: Any, name: str) -> Any:
        """A copy, so that a template which appends to a list does not change it for the next host."""
        if isinstance(value, list):
            return [self._evaluated(member, name) for member in value]
        if isinstance(value, dict):
            if "__ansible_unsafe" in value:
                return value["__ansible_unsafe"]
            if "__refused" in value:
                return Refused(value["__refused"])
            keys = (json.loads(key[6:]) if key.startswith("__key:") else key for key in value)
            return {key: self._evaluated(member, name) for key, member in zip(keys, value.values())}
        if isinstance(value, str) and re.search(r"\{[{%#]", value):
            try:
                return expression_of(value)(self)
            except Mistake as error:
                # The rest of a mapping with a credential stays usable.
                return Refused(f"in the variable `{name}`: {problem_of(error)}")
        return value


class Facts(Mapping):  # type: ignore[type-arg]
    """`ansible_facts`, whose `NAME` is the variable or output `ansible_NAME`."""

    def __init__(self, variables: Variables) -> None:
        self._variables = variables

    def __getitem__(self, name: str) -> Any:
        return self._variables["ansible_" + name]

    def __contains__(self, name: object) -> bool:
        return f"ansible_{name}" in self._variables

    def __iter__(self) -> NoReturn:
        raise Mistake("listing all facts of a host is not supported: name those that you need")

    __repr__ = __len__ = __iter__


class HostVariables(Mapping):  # type: ignore[type-arg]
    """`hostvars`"""

    def __init__(self, fleet: Fleet) -> None:
        self._fleet = fleet

    def __getitem__(self, host: str) -> Any:
        if isinstance(host, Missing):
            return host
        return (
            self._fleet.variables(host)
            if host in self
            else Missing(f"the inventory has no host `{host}`")
        )

    def __contains__(self, host: object) -> bool:
        return host in self._fleet.rows

    def __iter__(self) -> Any:
        return iter(self._fleet.rows)

    def __len__(self) -> int:
        return len(self._fleet.rows)

    def __repr__(self) -> str:
        return repr(dict(self))


def as_fact(name: str, value: Any) -> Any:
    """Many facts are mappings or lists, so an output that stands for one may print JSON."""
    if not (isinstance(value, str) and value.startswith(("{", "[")) and FACT.fullmatch(name)):
        return value
    try:
        return json.loads(value)
    except ValueError as error:
        return Refused(f"the output `{name}` is not JSON: {error}")
