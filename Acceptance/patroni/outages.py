"""Produces an outage in a running lab, and runs patroni/repair on it.

RECORD=1 saves its facts for test_diagnosis.py.
"""

import json
import os
import subprocess
import uuid
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
UNIT_TESTS = ROOT / "runbooks/patroni/tests/unit"


class Expected(NamedTuple):
    causes: str
    # Without repairs, nothing may be changed.
    repairs: str
    writable: str
    failover: str


OUTAGES = {
    name: Expected(*(value.strip("-") for value in values))
    for line in (UNIT_TESTS / "outages.tsv").read_text().splitlines()[1:]
    for name, *values in [line.split("	")]
}


def run(*command, status=0):
    done = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert status in (None, done.returncode), f"{command}\n{done.stdout}{done.stderr}"
    return done


def lab(*command):
    return run(HERE / "outages.sh", *command).stdout.strip()


def repair(reprise, name):
    directory = os.environ["PATRONI_LAB"]
    state = f"--state={directory}/runs"
    done = run(
        *(
            ROOT / "lab/patroni/lab",
            "run",
            reprise,
            "run",
            ROOT / "runbooks/patroni/repair.runbook",
            "--yes",
            state,
        ),
        *(f"--inventory={directory}/hosts.txt", "--input=patience=2m", "--reconnect-for=5s"),
        status=None,
    )
    print(done.stdout, done.stderr, flush=True)
    report = json.loads(run(reprise, "report", "repair", "--format=json", state).stdout)
    outputs = [o for o in report["outputs"] if o["step"].startswith("diagnosis/")]
    if os.environ.get("RECORD"):
        facts = {o["host"]: o["value"] for o in outputs if o["name"] == "facts"}
        lines = [f"{host}\t{facts.get(host, '')}\n" for host in report["hosts"]]
        (UNIT_TESTS / f"facts/{name}.tsv").write_text("".join(lines))
    values = {o["name"]: o["value"] for o in outputs}
    verdict = json.loads(values["json"])
    failover = "yes" if verdict["failover"]["possible"] else "no"
    found = Expected(values["causes"], values["repairs"], " ".join(verdict["writable"]), failover)
    assert found == OUTAGES[name], f"{found}\n{values['overview']}"
    assert verdict["healthy"] == (found.causes == "healthy")
    is_cured = verdict["clusterHealthy"] or found.repairs and "host-unreachable" not in found.causes
    assert done.returncode == (0 if is_cured else 1)
    finished = [task["step"] for task in report["tasks"] if task["state"] == "done"]
    assert any(step.startswith("fix/") for step in finished) == bool(values["repairs"])


def check(reprise, name):
    table = "t" + uuid.uuid4().hex
    lab("sql", "pg1", f"CREATE TABLE {table} AS SELECT 42")
    lab(name)
    repair(reprise, name)
    lab("end", name)
    lab("settle")
    for host in ("pg1", "pg2", "pg3"):
        lab("eventually", "holds", host, f"(TABLE {table}) = 42")
