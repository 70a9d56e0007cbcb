"""Checks a limit by effect: a command accepts input at the limit, and refuses the next size.

Each decorated function writes input of a given size, and returns the arguments for reprise.
"""

import os
import subprocess
from collections.abc import Callable
from dataclasses import dataclass

from served import REPRISE

STEP = "step a { check `true` }"


@dataclass(frozen=True)
class Boundary:
    prepare: Callable
    refusal: str
    beyond: int

    def verify(self, number, fixture):
        accepted = self.attempt(fixture("tmp_path") / "at", number)
        assert accepted.returncode == 0, accepted.stdout
        refused = self.attempt(fixture("tmp_path") / "beyond", number + self.beyond)
        assert refused.returncode > 0, refused.stdout
        assert self.refusal in " ".join(refused.stdout.split())

    def attempt(self, directory, size):
        state = {"REPRISE_STATE": directory / "state", "XDG_STATE_HOME": directory / "supervisor"}
        return subprocess.run(
            [REPRISE, *self.prepare(directory, size)],
            cwd=directory,
            env={**os.environ, **state, "LC_ALL": "C.UTF-8"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
        )


def maximum(refusal):
    return lambda prepare: Boundary(prepare, refusal, beyond=1)


def minimum(refusal):
    return lambda prepare: Boundary(prepare, refusal, beyond=-1)


def runbook(directory, body):
    return put(directory, "sample.runbook", f"runbook sample {{\n{body}\n}}\n")


def check(directory, body):
    return ["check", runbook(directory, body)]


def run(directory, body, *options):
    return ["run", runbook(directory, body), *options]


def put(directory, name, text):
    path = directory / "runbooks" / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return str(path)


def printing(size):
    return f"head -c {size} /dev/zero | tr -c x x"


@maximum("nested more than")
def nested_blocks(directory, levels):
    # The runbook and the step are blocks too.
    phases = levels - 2
    return check(directory, "phase p {\n" * phases + STEP + "\n}" * phases)


@maximum("this expression has more than")
def operators(directory, count):
    return check(directory, f"input b = true\nstep a {{ check b{' and b' * count} }}")


@maximum("too large")
def integer(directory, value):
    return check(directory, f"input n = {value}\nstep a {{ check n > 0 }}")


@maximum("too long")
def duration(directory, milliseconds):
    return check(directory, f"step a {{ check `true` within {milliseconds}ms }}")


@maximum("is larger than")
def script(directory, size):
    put(directory, "script.sh", "true\n".ljust(size, "#"))
    return check(directory, 'step a { check file "script.sh" }')


@maximum("files and directories")
def directory_entries(directory, count):
    for name in range(count):
        put(directory, f"code/{name}", "")
    return check(directory, 'shell code from directory "code"\nstep a { check `ls "$code"` }')


@maximum("no column")
def title_rows(directory, count):
    put(directory, "hosts.csv", "Servers,,\n" * count + "name,role,rack\ndb-1,db,a\n")
    hosts = 'inventory "hosts.csv"\nhosts db where role == "db"'
    return check(directory, hosts + "\nstep a on db { check `true` }")


@maximum("a value can have at most")
def input_value(directory, size):
    return run(
        directory, 'input v: string\nstep a { check `test -n "$v"` }', "--input", "v=" + "x" * size
    )


@maximum("were printed")
def output(directory, size):
    reader = f'step b {{ check `test "${{#v}}" = {size}` }}'
    return run(directory, f"step a {{ output v from `{printing(size)}` }}\n{reader}")


@maximum("the answer is longer than")
def answer(directory, length):
    return run(directory, 'step a { ask v: string "Which?" }', "--answer", "v=" + "x" * length)


@minimum("fewer than")
def shortest_secret(directory, size):
    put(directory, "secret", "x" * size)
    return run(directory, 'secret s from file "secret"\nstep a { check `test -n "$s"` }')


@maximum("searches only the first")
def searched_output(directory, size):
    return run(directory, f'step a {{ check `{printing(size - 2)}; printf " y"` says "y" }}')


@maximum("KiB")
def page_line(directory, size):
    page = put(directory, "page.md", "x" * size + "\n\n```sh\nuptime\n```\n")
    return ["new", "sample", "--from", page]
