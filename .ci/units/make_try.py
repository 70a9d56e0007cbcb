"""Builds only what one test needs, and runs it. CONTRIBUTING.md has examples."""

import argparse
import os
import re
import subprocess
from pathlib import Path

from . import discovery
from .unit import ROOT, SetupError

BLACK_BOX = ("EndToEndTests", "LabTests")
# A declaration at the top of a file that other files can use.
SHARED = re.compile(
    r"^(?:@\w+(?:\(.*\))? |final |indirect )*"
    r"(?:struct|class|enum|actor|protocol|typealias|extension|func|let|var) (\w+)",
    re.MULTILINE,
)


def main() -> int:
    parser = argparse.ArgumentParser(prog="make try TEST=", description=__doc__)
    parser.add_argument("test", help="Suite, Suite/testName, Target.Suite, Target or test_module")
    test: str = parser.parse_args().test
    if any(test.partition("::")[0] in module for module in discovery.python_modules()):
        return build_and_run(["program"], re.escape(test))

    name, slash, function = test.partition("/")
    target, suite = locate(name)
    pattern = rf"^{target.name}\." + (rf"{suite}\b" if suite else "") + slash + re.escape(function)
    if target.name in BLACK_BOX:
        return build_and_run(["program", "acceptance"], pattern)
    if suite:
        os.environ["REPRISE_TESTS_LEFT_OUT"] = ":".join(unneeded_files(target, suite))
    program = ["program"] if target.name == "WholeProgramTests" else []
    return build_and_run([*program, target.name], pattern)


def locate(name: str) -> tuple[Path, str]:
    """The directory of the test target, and the suite if the name is not the target's."""
    targets = [*sorted(ROOT.glob("Tests/*Tests")), *(ROOT / "Acceptance" / t for t in BLACK_BOX)]
    for target in targets:
        if target.name == name:
            return target, ""
    qualifier, _, suite = name.rpartition(".")
    found = [
        target
        for target in targets
        if qualifier in ("", target.name)
        and any(suite in SHARED.findall(file.read_text()) for file in target.rglob("*.swift"))
    ]
    if not found:
        raise SetupError(f"there is no suite, test target or Python module named '{name}'")
    if len(found) > 1:
        raise SetupError("say which: " + " or ".join(f"{t.name}.{suite}" for t in found))
    return found[0], suite


def unneeded_files(target: Path, suite: str) -> list[str]:
    """The files that hold nothing but another suite, which no needed file mentions."""
    texts = {file: file.read_text() for file in sorted(target.rglob("*.swift"))}
    unneeded = {
        file
        for file, text in texts.items()
        if file.stem != suite and set(SHARED.findall(text)) == {file.stem} and "@Test" in text
    }
    while mentioned := {
        file
        for file in unneeded
        if any(file.stem in text for other, text in texts.items() if other not in unneeded)
    }:
        unneeded -= mentioned
    return sorted(str(file.relative_to(target)) for file in unneeded)


def build_and_run(parts: list[str], pattern: str) -> int:
    if status := subprocess.run([ROOT / ".ci/build", *parts], check=False).returncode:
        return status
    os.environ["REPRISE_BUILD"] = "debug"
    os.execv(ROOT / ".ci/test", [".ci/test", pattern])
