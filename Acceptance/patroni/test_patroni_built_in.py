"""patroni/ is a subdirectory of the runbooks that are built into the program."""

import os
import re
import shutil

from lab_cluster import ROOT, run


def test_subdirectories_are_built_in(program, tmp_path):
    own, empty, one = tmp_path / "own", tmp_path / "empty", tmp_path / "one"
    for directory in (own / "sub", own / "plain", empty):
        directory.mkdir(parents=True)
    (own / "site.runbook").write_text('input word = "outer"\n')
    (own / "sub/site.runbook").write_text('input word = "inner"\n')
    for name in ("sub", "plain"):
        say = 'runbook say { step a { output said from `echo "$word"` } }\n'
        (own / name / "say.runbook").write_text(say)
    shutil.copytree(ROOT / "runbooks/patroni", own / "patroni")
    shutil.copy(program, one)
    run(ROOT / ".ci/add-runbooks", one, own)

    def reprise(*arguments):
        variables = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "LANG": "C.UTF-8"}
        done = run(one, *arguments, cwd=empty, env=variables)
        return done.stdout + done.stderr

    assert re.search("patroni/repair +Repair", reprise("list"))
    assert re.findall(r"said +(\w+)", reprise("run", "sub/say")) == ["inner"]
    assert re.findall(r"said +(\w+)", reprise("run", "plain/say")) == ["outer"]
    (empty / "runbooks").mkdir()
    reprise("check", "patroni/diagnose")
