"""Options A, B and C pass their rehearsals, in which hosts are simulated and no code runs."""

import re
from xml.etree import ElementTree

import pytest
from served import REPRISE, ROOT


@pytest.mark.parametrize("runbook", ["reinstall", "bootstrap-config", "downgrade"])
def test_its_rehearsals_pass(desk, runbook):
    results = desk.directory / "results.xml"
    words = ["test", runbook, f"--runbooks={ROOT}/runbooks", f"--junit={results}"]
    rehearsal = desk.spawn(REPRISE, *words, stdout=None)
    assert rehearsal.wait(600) == 0
    written = re.findall(r"(?m)^test (\S+)", (ROOT / f"runbooks/tests/{runbook}.test").read_text())
    assert len(ElementTree.parse(results).findall(".//testcase")) == len(written) > 0
