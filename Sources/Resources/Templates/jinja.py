"""Parses and renders templates for the engine, with Jinja2's sandbox and the settings of Ansible's `template` module.

It reads one JSON request per line and writes one answer per line, until its input ends. JinjaProcess.swift is the other side.

  {"files": [FILE, …]}                 answers with what the templates look up and include
  {"files": [FILE, …], "task": TASK}   answers with {"text": …}; TemplateJob.swift describes TASK
  {}                                   answers with Jinja2's version, and whether Ansible is installed
  {"inventory": …}                     in any request, replaces the inventory of this and later requests

A FILE has a `name` by which it is included, a `path` for messages and a `text`. The first is the template itself.
A mistake is answered with {"problem": …, "file": …, "line": …}.
"""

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
from collections.abc import Callable, Iterator, Mapping, MappingView
from typing import Any, Dict, List, NoReturn, Optional, Set, Tuple

import jinja2
from jinja2 import meta, nodes, sandbox

Json = Dict[str, Any]
# The name, path and text of each file.
Files = Tuple[Tuple[str, str, str], ...]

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

# Ansible always defines these. If they were simply undefined here, a `default` would hide the difference.
ANSIBLE_ONLY = re.compile(
    r"lookup|query|q|now|omit|undef|environment|playbook_dir|play_hosts|inventory_(dir|file)|role_(name|names|path)"
    r"|template_(destpath|fullpath|host|mtime|path|run_date|uid)"
    r"|ansible_(check_mode|diff_mode|limit|play_batch|play_name|role_name|run_tags|version)"
)
FACT = re.compile(r"ansible_(?!(host|port|user|ssh_.*|connection|become.*|private_key_file|.*_interpreter)$).+")

HEADER = "#jinja2:"
HEADER_OPTIONS = re.compile(r"(trim|lstrip)_blocks|(block|variable|comment)_(start|end)_string|newline_sequence")


class Mistake(Exception):
    """Something that the author has to correct."""

    def __init__(self, problem: str, file: Optional[str] = None, line: int = 1) -> None:
        super().__init__(problem)
        self.file, self.line = file, line


class Missing(jinja2.StrictUndefined):
    """An undefined name. As in Ansible, `a.b.c | default(x)` works if `a` is one."""

    __slots__ = ()

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return self

    def __getitem__(self, key: object) -> Any:  # type: ignore[override]
        return self

    def __repr__(self) -> NoReturn:
        self._fail_with_undefined_error()


class Refused(Missing):
    """A name that has a value in Ansible, but none here. Even to ask whether it is defined is an error."""

    __slots__ = ()


def unrolled(value: Any) -> Any:
    return list(value) if isinstance(value, (Iterator, MappingView, range)) else value


def as_in_ansible(function: Callable[..., Any]) -> Callable[..., Any]:
    """A filter or test that returns lists instead of iterators, and fails for a refused name."""

    @functools.wraps(function)
    def wrapper(*arguments: Any, **options: Any) -> Any:
        subject = arguments[1 if hasattr(function, "jinja_pass_arg") else 0]
        if isinstance(subject, Refused):
            subject._fail_with_undefined_error()
        return unrolled(function(*arguments, **options))

    return wrapper


def require_defined(value: Any) -> None:
    if isinstance(value, Missing):
        value._fail_with_undefined_error()
    elif isinstance(value, (Mapping, list, tuple)):
        for member in value.values() if isinstance(value, Mapping) else value:
            require_defined(member)


def from_ansible(kind: str, module: str, name: str) -> Callable[..., Any]:
    """One of Ansible's filters or tests. It is imported when it is first called, since that is slow."""

    def call(given: Any, subject: Any, *arguments: Any, **options: Any) -> Any:
        context, environment = (given, given.environment) if kind == "filter" else (None, given)
        table, loaded = getattr(environment, kind + "s"), "loaded " + name
        if loaded not in table:
            plugin = getattr(importlib.import_module(f"ansible.plugins.{kind}.{module}"), kind.title() + "Module")()
            table[loaded] = getattr(plugin, kind + "s")()[name]
        if name.startswith("to_"):
            require_defined(subject)
        return getattr(environment, "call_" + kind)(loaded, subject, arguments, options, context=context)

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
            raise Mistake(f"`{value}` is no value for `{name}`: write True, False or a quoted string", path) from None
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
        self.environment = new_environment(loader=jinja2.FunctionLoader(self.sources.get), **options)

    def line(self, path: Optional[str], number: int) -> int:
        return number + (self.has_header and path == self.path)

    def outline(self) -> Json:
        names: Set[str] = set()
        keys: Set[str] = set()
        includes = []
        for name, (text, path, _) in self.sources.items():
            tree = self.environment.parse(text, name, path)
            self.check(tree, path)
            names |= meta.find_undeclared_variables(tree)
            keys |= {node.attr for node in tree.find_all(nodes.Getattr)}
            constants = (node.value for node in tree.find_all(nodes.Const))
            keys |= {value for value in constants if isinstance(value, str) and re.fullmatch(r"[\w.-]+", value)}
            for node in tree.find_all((nodes.Include, nodes.Import, nodes.FromImport, nodes.Extends)):
                includes.append(self.include(node, path))
        return {"names": sorted(names), "keys": sorted(keys), "includes": includes}

    def check(self, tree: nodes.Template, path: str) -> None:
        """Refuses what can't work here, even in a branch that no host may take."""
        for node in tree.find_all((nodes.Filter, nodes.Test, nodes.Call)):
            problem = unsupported(node, self.environment)
            if problem:
                raise Mistake(problem, path, node.lineno)

    def include(self, node: Any, path: str) -> Json:
        choices = getattr(node.template, "items", [node.template])
        if not all(isinstance(choice, nodes.Const) and isinstance(choice.value, str) for choice in choices):
            raise Mistake("a computed file name is not supported: write an `include` for each file", path, node.lineno)
        return {
            "choices": [choice.value for choice in choices],
            "isOptional": getattr(node, "ignore_missing", False),
            "file": path,
            "line": self.line(path, node.lineno),
        }

    def render(self, variables: "Variables", task: Json) -> str:
        pieces, size, most = [], 0, task["mostBytes"]
        for piece in self.environment.get_template(self.main).generate(variables._scope(task["names"])):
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
        places = [(frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__)]
        file, line = ([(self.path, 1)] + [place for place in places if place[0] in paths])[-1]
        if isinstance(error, jinja2.TemplateSyntaxError) and error.filename in paths:
            file, line = error.filename, error.lineno
        elif isinstance(error, Mistake) and error.file:
            file, line = error.file, error.line
        return {"problem": problem_of(error), "file": file, "line": self.line(file, line or 1)}


def unsupported(node: Any, environment: jinja2.Environment) -> Optional[str]:
    if isinstance(node, nodes.Call):
        name = node.node.name if isinstance(node.node, nodes.Name) else ""
        return f"`{name}()` is not supported" if name in ("lookup", "query", "q", "now") else None
    kind, modules = ("filter", ANSIBLE_FILTERS) if isinstance(node, nodes.Filter) else ("test", ANSIBLE_TESTS)
    if node.name in getattr(environment, kind + "s"):
        return None
    if node.name.split(".")[-1] in " ".join(modules.values()).split() and not HAS_ANSIBLE:
        return f"the {kind} `{node.name}` needs Ansible, which is not installed for {sys.executable}"
    return f"the {kind} `{node.name}` is not supported"


def problem_of(error: BaseException) -> str:
    if isinstance(error, MemoryError):
        return f"it needs more than {MEMORY_BYTES >> 30} GiB of memory"
    text = getattr(error, "message", None) or str(error) or type(error).__name__
    return " ".join(str(text).split())[:500].rstrip(".")


templates_of = functools.lru_cache(maxsize=64)(Templates)
FOR_VARIABLES = new_environment()


@functools.lru_cache(maxsize=4096)
def expression_of(text: str) -> Callable[["Variables"], Any]:
    """Compiles the text of an inventory's variable. If it is a single `{{ … }}`, its value keeps its type."""
    # In an expression of a YAML file, Ansible takes a backslash literally.
    source, is_expression = "", False
    for _, token, value in FOR_VARIABLES.lex(text + "\n"):
        is_expression = token == "variable_begin" or (is_expression and token != "variable_end")
        source += value.replace("\\", "\\\\") if is_expression and token == "string" else value
    tree = FOR_VARIABLES.parse(source)
    for node in tree.find_all((nodes.Filter, nodes.Test, nodes.Call)):
        problem = unsupported(node, FOR_VARIABLES)
        if problem:
            raise Mistake(problem)
    names = meta.find_undeclared_variables(tree)
    outputs = tree.body[0].nodes if len(tree.body) == 1 and isinstance(tree.body[0], nodes.Output) else []
    is_single = len(outputs) == 1 and not isinstance(outputs[0], nodes.TemplateData)
    if is_single:
        tree = nodes.Template([nodes.Assign(nodes.Name("result", "store"), outputs[0])], lineno=1)
    template = FOR_VARIABLES.from_string(tree.set_lineno(1))

    def evaluate(variables: "Variables") -> Any:
        module = template.make_module(variables._scope(names))
        value = unrolled(vars(module)["result"]) if is_single else literal(str(module))
        return value + "\n" if isinstance(value, str) and text.endswith("\n") and not value.endswith("\n") else value

    return evaluate


def literal(text: str) -> Any:
    """Roles build lists and truth values as text, and rely on Ansible to convert them."""
    try:
        return ast.literal_eval(text) if text.startswith(("[", "{")) or text in ("True", "False") else text
    except (ValueError, SyntaxError):
        return text


class Variables(Mapping):  # type: ignore[type-arg]
    """What a template sees of one host. Only the inventory's own text is ever evaluated.

    The sandbox hides attributes that begin with `_`. Any other would shadow a variable, so there is none.
    """

    def __init__(self, fleet: "Fleet", host: str) -> None:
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
        if isinstance(value, Refused):
            value._fail_with_undefined_error()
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
        if name in task["outputs"] and (self._host != task["host"] or name not in task["values"]):
            return task["outputs"][name].get(self._host, KeyError)
        if name in task["values"] and (self._host == task["host"] or name not in task["own"]):
            return task["values"][name]
        if name in task["withheld"] or name in task["own"]:
            word = name + "_by_host" if name in task["own"] else name
            return Refused(f"the template does not name the runbook's `{name}`: add `with {word}` to its `content`")
        if name in self._row:
            try:
                return self._evaluated(fleet.values[self._row[name]])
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
        if name == "vars":
            return self
        if name in fleet.omitted:
            return Refused(f"the template does not name the variable `{name}`: add `with {name}` to its `content`")
        if ANSIBLE_ONLY.fullmatch(name):
            return Refused(f"Ansible's `{name}` is not supported")
        if FACT.fullmatch(name):
            return Refused(f"`{name}` is one of Ansible's facts: read it with an `output`, or set it in the inventory")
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
            return {key: self._evaluated(member) for key, member in value.items()}
        if isinstance(value, str) and re.search(r"\{[{%#]", value):
            return expression_of(value)(self)
        return value


class HostVariables(Mapping):  # type: ignore[type-arg]
    """`hostvars`"""

    def __init__(self, fleet: "Fleet") -> None:
        self._fleet = fleet

    def __getitem__(self, host: str) -> Any:
        if isinstance(host, Missing):
            return host
        return self._fleet.variables(host) if host in self else Missing(f"the inventory has no host `{host}`")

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
        self.rows: Dict[str, Dict[str, int]] = inventory.get("rows", {})
        self.values: List[Any] = inventory.get("values", [])
        self.omitted: List[str] = inventory.get("omitted", [])
        self.groups = {name: list(hosts) for name, hosts in inventory.get("groups", {}).items()}
        for name, hosts in task["groups"].items():
            self.groups.setdefault(name, hosts)
        self._variables: Dict[str, Variables] = {}

    def variables(self, host: str) -> Variables:
        if host not in self._variables:
            self._variables[host] = Variables(self, host)
        return self._variables[host]


def answer(request: Json, inventory: Json) -> Json:
    try:
        templates = templates_of(tuple((file["name"], file["path"], file["text"]) for file in request["files"]))
    except Exception as error:
        return {"problem": problem_of(error), "file": request["files"][0]["path"], "line": 1}
    try:
        if "task" not in request:
            return templates.outline()
        task = request["task"]
        return {"text": templates.render(Fleet(inventory, task).variables(task["host"]), task)}
    except Exception as error:
        return templates.answer(error)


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
