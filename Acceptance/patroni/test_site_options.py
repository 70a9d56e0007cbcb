"""Options A, B and C on the first site's cluster, through lab/matrix and lab/interrupted.

Those scripts find out what a run left behind. This module says what it should have left.
"""

import os
import subprocess

import pytest
from lab_cluster import ROOT

OPTIONS = ("A", "B", "C", "clean", "correct")
CURED, REMARKS, UNDONE = "cured", "cured, with remarks", "not cured, rolled back"
# The install script creates no users for PgBouncer, so Option A always has remarks.
BAD_CONFIGURATION = (REMARKS, CURED, UNDONE, UNDONE, CURED)
BAD_STATE = (REMARKS, CURED, CURED, CURED, CURED)
HAS_DATA = ("refused",) * 4
OUTCOMES = {
    "no-bootstrap-section": BAD_CONFIGURATION,
    "empty-bootstrap": BAD_CONFIGURATION,
    "misindented-bootstrap": BAD_CONFIGURATION,
    "nofailover": BAD_CONFIGURATION,
    "bad-locale": BAD_CONFIGURATION,
    "data-owned-by-root": BAD_STATE,
    "raft-journal-kept": BAD_STATE,
    "initdb-killed": BAD_STATE,
    "raft-in-container-layer": BAD_STATE,
    "healthy": (*HAS_DATA, "left alone"),
    "healthy-installed": (*HAS_DATA, "left alone"),
    "replicas-cannot-clone": (*HAS_DATA, REMARKS),
    "member-stopped": (*HAS_DATA, CURED),
    "member-cannot-rejoin": (*HAS_DATA, CURED),
}
# Option C can't cure the reported cause, so it gets one with the same symptoms that it can.
TURNS = (("A", "no-bootstrap-section"), ("C", "raft-journal-kept"))


def lab(command, *arguments, **variables):
    """Returns the exit status. The output goes to the unit's log as it comes."""
    return subprocess.call(
        [ROOT / "lab" / command, *arguments], stdin=subprocess.DEVNULL, env=os.environ | variables
    )


def check_cells(cause, options, results):
    for old in results.glob(f"{cause}.*"):
        old.unlink()
    status = lab("matrix", cause, "--options", ",".join(options), MATRIX=results)
    expected = {option: OUTCOMES[cause][OPTIONS.index(option)] for option in options}
    found = {}
    for option in options:
        result = (results / f"{cause}.{option}.result").read_text()
        found[option] = dict(line.split(" ", 1) for line in result.splitlines())["outcome"]
        if found[option] != expected[option]:
            for file in sorted(results.glob(f"{cause}.{option}.*")):
                print(f"{file}:\n{file.read_text()}")
    assert (found, status) == (expected, 0)


def turn():
    """Changes with each commit, because CI's seed does not."""
    count = subprocess.run(["git", "rev-list", "--count", "HEAD"], cwd=ROOT, capture_output=True)
    return TURNS[(int(count.stdout or 0) + int(os.environ.get("REPRISE_SEED") or 0)) % len(TURNS)]


def test_option_a_or_c_leaves_a_cluster_on_patroni_3(reported_site, tmp_path, monkeypatch):
    # The runbooks' default. The matrix shortens it for the cells that are not cured.
    monkeypatch.setenv("MATRIX_TIMEOUT", "3m")
    option, cause = turn()
    check_cells(cause, [option], tmp_path)
    for host in ("db-master-01", "db-slave-01", "db-slave-02"):
        command = [ROOT / "lab/exec", host, "docker", "exec", "patroni", "patroni", "--version"]
        assert subprocess.check_output(command, text=True, timeout=60).split()[-1] == "3.3.0"


def test_every_row_of_the_matrix_has_a_unit():
    table = subprocess.check_output([ROOT / "lab/matrix", "--table"], text=True, timeout=60)
    assert {row.split()[1] for row in table.splitlines()[2:]} == set(OUTCOMES)


@pytest.mark.soak
@pytest.mark.parametrize("cause", OUTCOMES)
def test_lab_matrix(reported_site, cause):
    check_cells(cause, OPTIONS, ROOT / ".build/matrix")


@pytest.mark.soak
@pytest.mark.parametrize("option", "ABC")
def test_lab_interrupted(reported_site, option):
    results = ROOT / ".build/interrupted"
    # The script would reuse a reference run, which may be that of other code.
    for old in results.glob(f"{option}.*"):
        old.unlink()
    assert lab("interrupted", option, INTERRUPTED=results) == 0
