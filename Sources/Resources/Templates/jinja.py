"""Parses and renders templates for the engine, with Jinja2's sandbox and the settings of Ansible's `template` module.

It reads one JSON request per line and writes one answer per line, until its input ends. JinjaProcess.swift is the other side.

  {"files": [FILE, …]}                 answers with what the templates look up and include
  {"files": [FILE, …], "task": TASK}   answers with {"text": …}; TemplateJob.swift describes TASK
  {}                                   answers with Jinja2's version, and whether Ansible is installed
  {"inventory": …}                     in any request, replaces the inventory of this and later requests

A FILE has a `name` by which it is included, a `path` for messages and a `text`. The first is the template itself.
A mistake is answered with {"problem": …, "file": …, "line": …}.
"""

from __future__ import annotations

import ast
import functools
import importlib
import importlib.util
import json
import os
import re
import resource
import sys
import traceback
from collections.abc import Callable, ItemsView, Iterator, KeysView, Mapping, ValuesView
from typing import TYPE_CHECKING, Any, NoReturn

import jinja2
from jinja2 import meta, nodes, sandbox

if TYPE_CHECKING:
    Json = dict[str, Any]
    # The name, path and text of each file.
    Files = tuple[tuple[str, str, str], ...]

MEMORY_BYTES = 2 << 30

# By their modules in Ansible. None of them reads the files or the environment of this machine.
ANSIBLE_FILTERS = {
    "core": """b64decode b64encode basename bool checksum combine comment dict2items dirname extract flatten from_json
        from_yaml from_yaml_all hash items2dict mandatory md5 password_hash path_join quote random regex_escape
        regex_findall regex_replace regex_search sha1 shuffle split splitext strftime subelements ternary to_datetime
        to_json to_nice_json to_nice_yaml to_uuid to_yaml type_debug""",
    "mathstuff": """combinations difference human_readable human_to_bytes intersect log permutations pow product
        rekey_on_member root symmetric_difference union unique zip zip_longest""",
    "urls": "urldecode",
    "urlsplit": "urlsplit",
}
ANSIBLE_TESTS = {
    "core": "all any falsy match regex search truthy version version_compare",
    "mathstuff": "contains isnan issubset issuperset nan subset superset",
}
HAS_ANSIBLE = importlib.util.find_spec("ansible") is not None
# Before 2.19, Ansible turns a computed number into text, and a variable with an undefined part is undefined.
IS_OLD_ANSIBLE = HAS_ANSIBLE and bool(
    re.match(r"2\.(\d|1[0-8])\.", importlib.import_module("ansible.release").__version__)
)

# Ansible always defines these. If they were simply undefined here, a `default` would hide the difference.
ANSIBLE_ONLY = re.compile(
    r"lookup|query|q|now|omit|undef|environment|playbook_dir|play_hosts|inventory_(dir|file)|role_(name|names|path)"
    r"|template_(destpath|fullpath|host|mtime|path|run_date|uid)"
    r"|ansible_(check_mode|diff_mode|limit|play_batch|play_name|role_name|run_tags|version)"
)
FACT = re.compile(
    r"ansible_(?!(host|port|user|ssh_.*|connection|become.*|private_key_file|.*_interpreter)$).+"
)

HEADER = "#jinja2:"
HEADER_OPTIONS = re.compile(
    r"(trim|lstrip)_blocks|(block|variable|comment)_(start|end)_string|newline_sequence"
)


class Mistake(Exception):
    """Something that the author has to correct."""

    def __init__(self, problem: str, file: str | None = None, line: int = 1) -> None:
        super().__init__(problem)
        self.file, self.line = file, line


class Missing(jinja2.StrictUndefined):
    """An undefined name. As in Ansible, `a.b.c | default(x)` works if `a` is one."""

    __slots__ = ()

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return self

    def __getitem__(self, key: object) -> Any:
        return self

    def __repr__(self) -> NoReturn:
        self._fail_with_undefined_error()


class Refused:
    """A name that has a value in Ansible, but none here. It is not undefined, so no `default` can hide it."""

    def __init__(self, reason: str) -> None:
        self._reason = reason

    def _fail(self, *_: object) -> NoReturn:
        raise Mistake(self._reason)

    __getattr__ = __getitem__ = __call__ = __iter__ = __len__ = __contains__ = __bool__ = _fail
    __repr__ = __eq__ = __hash__ = __lt__ = __le__ = __gt__ = __ge__ = _fail
    __add__ = __radd__ = __sub__ = __rsub__ = __mul__ = __rmul__ = __truediv__ = __floordiv__ = (
        _fail
    )


def unrolled(value: Any) -> Any:
    return (
        list(value)
        if isinstance(value, (Iterator, KeysView, ValuesView, ItemsView, range))
        else value
    )


def as_in_ansible(function: Callable[..., Any]) -> Callable[..., Any]:
    """A filter or test that returns lists instead of iterators, and fails for a refused name."""

    @functools.wraps(function)
    def wrapper(*arguments: Any, **options: Any) -> Any:
        subject = arguments[1 if hasattr(function, "jinja_pass_arg") else 0]
        if type(subject) is Refused:
            subject._fail()
        return unrolled(function(*arguments, **options))

    return wrapper


def leaves(value: Any) -> Iterator[Any]:
    if isinstance(value, (dict, list, tuple)):
        for member in value.values() if isinstance(value, dict) else value:
            yield from leaves(member)
    else:
        yield value


def require_defined(value: Any, kinds: tuple[type, ...]) -> None:
    for leaf in leaves(value):
        if isinstance(leaf, kinds):
            repr(leaf)


def from_ansible(kind: str, module: str, name: str) -> Callable[..., Any]:
    """One of Ansible's filters or tests. It is imported when it is first called, since that is slow."""

    def call(given: Any, subject: Any, *arguments: Any, **options: Any) -> Any:
        context, environment = (given, given.environment) if kind == "filter" else (None, given)
        table, loaded = getattr(environment, kind + "s"), "loaded " + name
        if loaded not in table:
            plugin = getattr(
                importlib.import_module(f"ansible.plugins.{kind}.{module}"), kind.title() + "Module"
            )()
            table[loaded] = getattr(plugin, kind + "s")()[name]
        if name.startswith("to_"):
            require_defined(subject, (Missing, Refused))
        return getattr(environment, "call_" + kind)(
            loaded, subject, arguments, options, context=context
        )

    # Without a context, Jinja2 would compute `60 | random` once for all hosts. `select` has none for a test.
    return jinja2.pass_context(call) if kind == "filter" else jinja2.pass_environment(call)


def new_environment(**options: Any) -> jinja2.Environment:
    environment = sandbox.SandboxedEnvironment(
        undefined=Missing,
        finalize=lambda value: "" if value is None else unrolled(value),
        extensions=["jinja2.ext.do", "jinja2.ext.loopcontrols"],
        **{"trim_blocks": True, **options},
    )
    for kind, modules in ("filter", ANSIBLE_FILTERS), ("test", ANSIBLE_TESTS):
        table = getattr(environment, kind + "s")
        for module, names in modules.items() if HAS_ANSIBLE else ():
            table.update({name: from_ansible(kind, module, name) for name in names.split()})
        for name, function in list(table.items()):
            table[name] = table["ansible.builtin." + name] = as_in_ansible(function)
    return environment


def header_options(header: str, path: str) -> Json:
    options = {}
    for pair in header[len(HEADER) :].split(","):
        name, _, value = (part.strip() for part in pair.partition(":"))
        if not HEADER_OPTIONS.fullmatch(name):
            raise Mistake(f"the option `{name}` of `{HEADER}` is not supported", path)
        try:
            options[name] = ast.literal_eval(value)
        except (ValueError, SyntaxError):
            raise Mistake(
                f"`{value}` is no value for `{name}`: write True, False or a quoted string", path
            ) from None
    return options


class Templates:
    """A template with all that it includes."""

    def __init__(self, files: Files) -> None:
        self.main, self.path, text = files[0]
        self.sources = {name: (text, path, None) for name, path, text in files}
        self.final_newlines = len(text) - len(text.rstrip("\n"))
        self.has_header = text.startswith(HEADER)
        options = {}
        if self.has_header:
            header, _, rest = text.partition("\n")
            options = header_options(header, self.path)
            self.sources[self.main] = (rest, self.path, None)
        self.environment = new_environment(
            loader=jinja2.FunctionLoader(self.sources.get), **options
        )

    def line(self, path: str | None, number: int) -> int:
        return number + (self.has_header and path == self.path)

    def outline(self) -> Json:
        names: set[str] = set()
        keys: set[str] = set()
        includes = []
        for name, (text, path, _) in self.sources.items():
            tree = self.environment.parse(text, name, path)
            unsupported = first_unsupported(tree, self.environment)
            if unsupported:
                raise Mistake(unsupported[0], path, unsupported[1])
            own, other = words_of(tree)
            keys |= other
            names |= own | meta.find_undeclared_variables(tree)
            for node in tree.find_all(
                (nodes.Include, nodes.Import, nodes.FromImport, nodes.Extends)
            ):
                includes.append(self.include(node, path))
        return {"names": sorted(names), "keys": sorted(keys), "includes": includes}

    def include(self, node: Any, path: str) -> Json:
        choices = getattr(node.template, "items", [node.template])
        if not all(
            isinstance(choice, nodes.Const) and isinstance(choice.value, str) for choice in choices
        ):
            raise Mistake(
                "a computed file name is not supported: write an `include` for each file",
                path,
                node.lineno,
            )
        return {
            "choices": [choice.value for choice in choices],
            "isOptional": getattr(node, "ignore_missing", False),
            "file": path,
            "line": self.line(path, node.lineno),
        }

    def render(self, inventory: Json, task: Json) -> str:
        pieces, size, most = [], 0, task["mostBytes"]
        scope = {
            "ansible_host": task["host"],
            **Fleet(inventory, task).variables(task["host"])._scope(task["names"]),
        }
        for piece in self.environment.get_template(self.main).generate(scope):
            pieces.append(piece)
            size += len(piece.encode())
            if size > most:
                raise Mistake(f"the result is larger than {most >> 10} KiB", self.path)
        text = "".join(pieces)
        if "\0" in text:
            raise Mistake("the result has a NUL character", self.path)
        lacking = self.final_newlines - (len(text) - len(text.rstrip("\n")))
        return text + self.environment.newline_sequence * lacking

    def answer(self, error: Exception) -> Json:
        """Says where in the templates the error arose."""
        paths = {path for _, path, _ in self.sources.values()}
        places = [
            (frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__)
        ]
        file, line = ([(self.path, 1)] + [place for place in places if place[0] in paths])[-1]
        if isinstance(error, jinja2.TemplateSyntaxError) and error.filename in paths:
            file, line = error.filename, error.lineno
        elif isinstance(error, Mistake) and error.file:
            file, line = error.file, error.line
        return {"problem": problem_of(error), "file": file, "line": self.line(file, line or 1)}


def key_of(node: Any) -> str | None:
    """The `b` of `a.b` or `a['b']`."""
    if isinstance(node, nodes.Getitem) and isinstance(node.arg, nodes.Const):
        return str(node.arg.value)
    return node.attr if isinstance(node, nodes.Getattr) else None


def words_of(tree: nodes.Template) -> tuple[set[str], set[str]]:
    """The keys that name variables of the template's own host, and all other keys and quoted words."""
    own_variables = nodes.Getitem(
        nodes.Name("hostvars", "load"), nodes.Name("inventory_hostname", "load"), "load"
    )
    own, other, taken = set(), set(), set()
    node: Any
    for node in tree.find_all((nodes.Getattr, nodes.Getitem, nodes.Const)):
        key = key_of(node)
        if key is None:
            if (
                isinstance(node, nodes.Const)
                and id(node) not in taken
                and isinstance(node.value, str)
            ):
                other.update(
                    [node.value, *node.value.split(".")]
                    if re.fullmatch(r"[\w.-]+", node.value)
                    else []
                )
        elif node.node == nodes.Name("ansible_facts", "load"):
            own.add("ansible_" + key)
        elif node.node == own_variables:
            own.add(key)
            taken.add(id(getattr(node, "arg", None)))
        else:
            other.add("ansible_" + key if key_of(node.node) == "ansible_facts" else key)
    return own, other


def first_unsupported(
    tree: nodes.Template, environment: jinja2.Environment
) -> tuple[str, int] | None:
    """What can't work here, with its line, even in a branch that no host may take."""
    macros = {macro.name for macro in tree.find_all(nodes.Macro)}
    for call in tree.find_all(nodes.Call):
        if (
            isinstance(call.node, nodes.Name)
            and call.node.name in {"lookup", "query", "q", "now"} - macros
        ):
            return f"`{call.node.name}()` is not supported", call.lineno
    node: Any
    for kind, modules, class_ in (
        ("filter", ANSIBLE_FILTERS, nodes.Filter),
        ("test", ANSIBLE_TESTS, nodes.Test),
    ):
        for node in tree.find_all(class_):
            if node.name in getattr(environment, kind + "s"):
                continue
            is_ansible_s = (
                node.name.split(".")[-1] in " ".join(modules.values()).split() and not HAS_ANSIBLE
            )
            reason = (
                f"needs Ansible, which {sys.executable} does not have"
                if is_ansible_s
                else "is not supported"
            )
            return f"the {kind} `{node.name}` {reason}", node.lineno
    return None


def problem_of(error: BaseException) -> str:
    if isinstance(error, MemoryError):
        return f"it needs more than {MEMORY_BYTES >> 30} GiB of memory"
    text = getattr(error, "message", None) or str(error) or type(error).__name__
    return " ".join(str(text).split())[:500].rstrip(".")


templates_of = functools.lru_cache(maxsize=64)(Templates)
FOR_VARIABLES = new_environment()


@functools.lru_cache(maxsize=4096)
def expression_of(text: str) -> Callable[[Variables], Any]:
    """Compiles the text of an inventory's variable. If it is a single `{{ … }}`, its value keeps its type."""
    # In an expression of a YAML file, Ansible takes a backslash literally.
    source, is_expression = "", False
    for _, token, value in FOR_VARIABLES.lex(text + "\n"):
        is_expression = token == "variable_begin" or (is_expression and token != "variable_end")
        source += value.replace("\\", "\\\\") if is_expression and token == "string" else value
    tree = FOR_VARIABLES.parse(source)
    unsupported = first_unsupported(tree, FOR_VARIABLES)
    if unsupported:
        raise Mistake(unsupported[0])
    names = meta.find_undeclared_variables(tree)
    outputs = (
        tree.body[0].nodes if len(tree.body) == 1 and isinstance(tree.body[0], nodes.Output) else []
    )
    is_single = len(outputs) == 1 and not isinstance(outputs[0], nodes.TemplateData)
    if is_single:
        tree = nodes.Template([nodes.Assign(nodes.Name("result", "store"), outputs[0])], lineno=1)
    tree.set_lineno(1)
    template = FOR_VARIABLES.from_string(tree)

    def evaluate(variables: Variables) -> Any:
        module = template.make_module(variables._scope(names))
        value = unrolled(vars(module)["result"]) if is_single else literal(str(module))
        if IS_OLD_ANSIBLE and is_single and not isinstance(outputs[0], nodes.Name):
            value = "" if value is None else str(value) if type(value) in (int, float) else value
        return (
            value + "\n"
            if isinstance(value, str) and text.endswith("\n") and not value.endswith("\n")
            else value
        )

    return evaluate


def literal(text: str) -> Any:
    """Roles build lists and truth values as text, and rely on Ansible to convert them."""
    try:
        return (
            ast.literal_eval(text)
            if text.startswith(("[", "{")) or text in ("True", "False")
            else text
        )
    except (ValueError, SyntaxError):
        return text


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
            return task["values"][name]
        if name in task["outputs"]:
            values = task["values"][name + "_by_host"]
            if self._host in values:
                return values[self._host]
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
                value = self._evaluated(fleet.values[self._row[name]])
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
            return Refused(f"Ansible's `{name}` is not supported")
        if FACT.fullmatch(name):
            return Refused(
                f"`{name}` is one of Ansible's facts: read it with `output {name}`, or set it in the inventory"
            )
        return KeyError

    def _evaluated(self, value: Any) -> Any:
        """A copy, so that a template which appends to a list does not change it for the next host."""
        if isinstance(value, list):
            return [self._evaluated(member) for member in value]
        if isinstance(value, dict):
            if "__ansible_unsafe" in value:
                return value["__ansible_unsafe"]
            if "__refused" in value:
                return Refused(value["__refused"])
            keys = (json.loads(key[6:]) if key.startswith("__key:") else key for key in value)
            return {key: self._evaluated(member) for key, member in zip(keys, value.values())}
        if isinstance(value, str) and re.search(r"\{[{%#]", value):
            return expression_of(value)(self)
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


def answer(request: Json, inventory: Json) -> Json:
    try:
        templates = templates_of(
            tuple((file["name"], file["path"], file["text"]) for file in request["files"])
        )
    except Exception as error:
        return {"problem": problem_of(error), "file": request["files"][0]["path"], "line": 1}
    task = request.get("task")
    if task is None:
        return attempt(templates, templates.outline)

    def render(task: Json) -> Json:
        return attempt(templates, lambda: {"text": templates.render(inventory, task)})

    result = render(with_masks(task) if task["isMasked"] else task)
    # A message may quote what a filter has made of a secret, in which the engine would not recognize it.
    is_safe = "problem" not in result or re.fullmatch(r"'\w+' is undefined", result["problem"])
    if not is_safe and task["secrets"] and render(with_masks(task)) != result:
        result["problem"] = (
            "this line fails, and its message is hidden because it depends on a secret"
        )
    return result


def attempt(templates: Templates, work: Callable[[], Json]) -> Json:
    try:
        return work()
    except Exception as error:
        return templates.answer(error)


def with_masks(task: Json) -> Json:
    """The task with asterisks for its secrets, as the engine shows them."""

    def masked(value: Any) -> Any:
        if isinstance(value, dict):
            return {host: masked(own) for host, own in value.items()}
        return re.sub(b"[^\n]", b"*", value.encode()).decode()

    values = task["values"]
    return {
        **task,
        "values": {name: masked(v) if name in task["secrets"] else v for name, v in values.items()},
    }


def serve() -> None:
    # Ansible may print a warning, which must not be taken for an answer.
    answers = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)
    _, hard = resource.getrlimit(resource.RLIMIT_AS)
    if hard == resource.RLIM_INFINITY or hard > MEMORY_BYTES:
        resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES, hard))
    inventory: Json = {}
    for line in sys.stdin.buffer:
        request = json.loads(line)
        inventory = request.get("inventory", inventory)
        about = {"version": jinja2.__version__, "hasAnsible": HAS_ANSIBLE}
        reply = answer(request, inventory) if "files" in request else about
        answers.write(json.dumps(reply, ensure_ascii=False).encode(errors="replace") + b"\n")
        answers.flush()


serve()
