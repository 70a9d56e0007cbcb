"""outages.py REPRISE [NAME...]: produces outages in a running lab, and runs patroni/repair on each.

RECORD=1 saves their facts for test_diagnosis.py.
"""

import json
import os
import subprocess
import sys
import uuid
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
UNIT_TESTS = ROOT / "runbooks/patroni/tests/unit"
# The causes that must be named, and the repairs. Without repairs, nothing may be changed.
OUTAGES = {
    name: (causes, "" if repairs == "-" else repairs)
    for line in (UNIT_TESTS / "outages.tsv").read_text().splitlines()[1:]
    for name, causes, repairs in [line.split("\t")]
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
        *(f"--inventory={directory}/hosts.txt", "--input=patience=2m"),
        status=None,
    )
    print(done.stdout, done.stderr, flush=True)
    report = json.loads(run(reprise, "report", "repair", "--format=json", state).stdout)
    outputs = [o for o in report["outputs"] if o["step"].startswith("diagnosis/")]
    if os.environ.get("RECORD"):
        facts = [f"{o['host']}\t{o['value']}\n" for o in outputs if o["name"] == "facts"]
        (UNIT_TESTS / f"facts/{name}.tsv").write_text("".join(facts))
    values = {o["name"]: o["value"] for o in outputs}
    assert (values["causes"], values["repairs"]) == OUTAGES[name], values["findings"]
    assert json.loads(values["json"])["healthy"] == (name == "healthy")
    assert done.returncode == (1 if is_manual(name) else 0)
    finished = [task["step"] for task in report["tasks"] if task["state"] == "done"]
    assert any(step.startswith("fix/") for step in finished) == bool(values["repairs"])


def is_manual(name):
    return name != "healthy" and not OUTAGES[name][1]


def main(reprise, *names):
    for name in names or OUTAGES:
        table = "t" + uuid.uuid4().hex
        lab("sql", "pg1", f"CREATE TABLE {table} AS SELECT 42")
        lab(name)
        try:
            repair(reprise, name)
        finally:
            if is_manual(name):
                lab("fix-" + name)
                lab("settle")
        lab("settle")
        for host in ("pg1", "pg2", "pg3"):
            lab("eventually", "holds", host, f"(TABLE {table}) = 42")
        print("passed:", name, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
