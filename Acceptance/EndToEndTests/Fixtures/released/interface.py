"""Prints the interface of a reprise program that the manual documents, one fact per line.

    python3 interface.py PROGRAM RUNBOOKS > interface.txt

ReleasedInterfaceTests requires every line of interface.txt from the current program.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlsplit

import yaml

PROGRAM = Path(sys.argv[1]).resolve()
RUNBOOKS = Path(sys.argv[2]).resolve()
JOURNAL = Path(__file__).resolve().parent.parent / "stored/a3c996c.sqlite"

SAMPLE = """/// A sample.
runbook sample "Sample" {
  /// Where it writes.
  input place = "/nowhere"
  step look { check `true` }
  step file { write "$place/file" { content "new\\n" mode "0600" } }
  step aside { stash "$place/old" }
  step ask { confirm "Continue?" }
  step fail { require `true` run `echo why; exit 3` rollback `true` }
}
"""
SESSION = """
history stored --json
history undone --json
history stored --events --json
history undone --events --json
logs stored --json
show stored --json
report stored --format json
report undone --format json
list --json
check broken.runbook --json
run nothing
plan sample --input place=PLACE --json
run sample --input place=PLACE --json
runs --json
approve sample ask --comment fine --json
resume sample --json
history sample --json
show sample --json
report sample --format json
stash sample --json
rollback sample --json
run sample --input place=PLACE --json
cancel sample --json
close sample
doctor --json
"""
PAGES = ["/", "/metrics", "/run/stored", "/run/RUN"]
ENUMERATIONS = {"state", "kind", "verdict", "severity", "stream", "stage", "answer", "type"}
MAY_CHANGE = {"info", "description", "summary", "example"}


def reprise(*words: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [PROGRAM, *words],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


def commands() -> Iterator[str]:
    for command in json.loads(reprise("--experimental-dump-help").stdout)["command"]["subcommands"]:
        name = f"command {command['commandName']}"
        yield name
        positions = 0
        for argument in command.get("arguments", []):
            labels = [label["name"] for label in argument.get("names", [])]
            if not labels:
                positions += 1
                labels = [str(positions)]
            traits = [trait for trait in ("isOptional", "isRepeating") if argument[trait]]
            for label in labels:
                for detail in ["", *traits, *argument.get("allValues", [])]:
                    yield f"{name} {argument['kind']} {label} {detail}".strip()


def runbooks() -> Iterator[str]:
    for prefix in ("", "examples/"):
        for line in reprise("list", "--json", "--runbooks", RUNBOOKS / prefix).stdout.splitlines():
            runbook = json.loads(line)
            name = f"runbook {prefix}{runbook['runbook']}"
            for given in runbook.get("inputs", []):
                yield f"{name} input {given['name']} {given['type']}"
            required = sorted(i["name"] for i in runbook.get("inputs", []) if "default" not in i)
            yield f"{name} requires {required}"


def fields(value: object, path: str) -> Iterator[str]:
    if isinstance(value, dict):
        for key, member in value.items():
            yield from fields(member, f"{path}.{key}")
    elif isinstance(value, list):
        for member in value:
            yield from fields(member, f"{path}[]")
    elif path.rsplit(".")[-1] in ENUMERATIONS:
        yield f"{path} = {value}"
    else:
        yield f"{path}: {type(value).__name__}"


def objects(source: str, text: str) -> Iterator[str]:
    for line in text.splitlines():
        value = json.loads(line)
        yield from fields(value, f"json {source} {value.get('event', '')}")


def session() -> Iterator[str]:
    for line in SESSION.strip().splitlines():
        words = [word.replace("PLACE", os.getcwd()) for word in line.split()]
        result = reprise(*words)
        if words[0] != "doctor":  # Its status depends on the machine.
            yield f"status {line}: {result.returncode}"
        if "json" in line:
            yield from objects(words[0], result.stdout)


def specified(value: object, path: str) -> Iterator[str]:
    """The routes, parameters, statuses, fields and values of an OpenAPI document."""
    if isinstance(value, dict):
        if "in" in value and "name" in value:
            path += f" {value['in']} {value['name']}"
            value = {"required": False, **value}
        if "properties" in value:
            for name in value["properties"].keys() - value.get("required", []):
                yield f"{path} optional = {name}"
        for key, member in value.items():
            is_field = path.endswith(" properties")
            if is_field or str(key).isdigit():
                yield f"{path} {key}"
            if is_field or key not in MAY_CHANGE:
                yield from specified(member, f"{path} {key}")
    elif isinstance(value, list):
        for member in value:
            yield from specified(member, path)
    else:
        yield f"{path} = {value}"


def routes(invitation: str) -> Iterator[str]:
    address = urlsplit(invitation)
    run = json.loads(reprise("show", "stored", "--json").stdout.splitlines()[0])["run"]
    headers: dict[str, str] = {}

    def request(path: str) -> tuple[int, str, str]:
        connection = HTTPConnection(address.netloc, timeout=120)
        connection.request("GET", path.replace("RUN", run), headers=headers)
        response = connection.getresponse()
        headers.setdefault("Cookie", response.getheader("Set-Cookie", "").split(";")[0])
        kind = response.getheader("Content-Type", "").split(";")[0]
        body = response.read().decode()
        connection.close()
        return response.status, kind, body

    yield f"route GET /enter/SECRET: {request(address.path)[0]}"
    for path in PAGES:
        status, kind, body = request(path)
        yield f"route GET {path}: {status} {kind if status == 200 else ''}".strip()
        if path == "/metrics":
            yield from (f"metric {name}" for name in re.findall(r"# TYPE (.*)", body))
    yield from specified(yaml.safe_load(request("/api/v1/openapi.yaml")[2]), "api")


def main() -> None:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as place:
        os.chdir(place)
        os.environ.update(HOME=place, XDG_STATE_HOME=f"{place}/host", LC_ALL="C.UTF-8")
        os.environ.pop("REPRISE_STATE", None)
        Path("runbooks").mkdir()
        Path("state").mkdir()
        shutil.copyfile(JOURNAL, "state/reprise.sqlite")
        Path("runbooks/sample.runbook").write_text(SAMPLE)
        Path("broken.runbook").write_text("runbook broken { stpe a { check `true` } }\n")
        for name in ("file", "old"):
            Path(name).write_text("old\n")
            Path(name).chmod(0o644)
        facts = {*commands(), *runbooks(), *session()}
        with subprocess.Popen(
            [PROGRAM, "serve", "--listen", "127.0.0.1:0"], stdout=subprocess.PIPE, text=True
        ) as server:
            try:
                assert server.stdout
                facts.update(routes(server.stdout.readline().strip()))
            finally:
                server.terminate()
    print("\n".join(sorted(facts)))


if __name__ == "__main__":
    main()
