"""The queue of make soak."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
SOAK = (".ci/soak", "--jobs=1", "--only=Tests|py")
LAB = """
    import os, pathlib, subprocess, time, pytest

    def wait_for(name):
        pathlib.Path(f"out/before-{name}").write_text("yes\\n")
        while not os.path.exists(f"out/{name}"):
            time.sleep(0.02)

    @pytest.fixture
    def lab():
        os.mkdir("out/lab")
        subprocess.run(["setsid", "-f", "sh", "-c", "echo $$ >out/daemon; exec sleep 600"])
        yield
        wait_for("down")
        os.rmdir("out/lab")

    @pytest.mark.soak
    def test_in_a_lab(lab):
        wait_for("end")
"""


def states(repository, *options, **variables):
    """Each unit's state, in the order of the queue."""
    status, lines = repository.run(".ci/soak", "--list", *options, **variables)
    assert status == 0, lines
    return {line[9:].split(" (")[0]: line[:8].strip() for line in lines[:-1]}


def test_every_real_unit_loads():
    """Swift's do if they are listed. For Python's, pytest resolves each test's fixtures."""
    plan = [sys.executable, "-B", "-m", "pytest", "--setup-plan", "-q", "-m", "soak or matrix"]
    done = subprocess.run(plan, cwd=ROOT, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout[-5000:] + done.stderr
    checks = [*plan[:-2], *ROOT.glob("Acceptance/release/check_*.py")]
    subprocess.run(checks, cwd=ROOT, check=True, timeout=300)
    commands = ["make", "--dry-run", "fuzz-host", "soak-runs", "package", "RUNS=changes 5 1"]
    printed = subprocess.check_output(commands, cwd=ROOT, text=True)
    assert "soak-runs changes 5 1" in printed
    scripts = [line.split()[0] for line in printed.splitlines() if line.startswith(".ci/")]
    assert scripts and all(os.access(ROOT / script, os.X_OK) for script in scripts)


def test_it_goes_on_after_a_failure_and_repeats_only_what_has_not_passed(repository):
    repository.suite("M.ATests", "test -e out/mended || exit; pass a")
    repository.suite("M.BTests", 'test "$REPRISE_SOAK" = 1 && pass a')
    status, lines = repository.run(*SOAK)
    assert (status, lines[-1]) == (1, "1 passed, 1 failed, 0 not run")
    assert "✘ M.ATests: .build/soak/logs/M.ATests.log" in lines
    assert (repository.root / ".build/soak/logs/M.ATests.log").exists()
    assert repository.started() == ["M.ATests", "M.BTests"]
    assert repository.summary(*SOAK, "--minutes=0") == "1: 1 passed, 1 failed, 0 not run"
    repository.write("out/mended", "")
    assert repository.summary(*SOAK) == "0: 2 passed, 0 failed, 0 not run"
    assert repository.started() == ["M.ATests"]


def test_a_pass_holds_for_the_content_of_the_tree_and_of_the_program(repository):
    repository.suite("M.ATests")
    repository.run(*SOAK, REPRISE_SOAK_DIR="records")
    assert not (repository.root / ".build/soak").exists()

    def state():
        return states(repository, "--only=ATests", REPRISE_SOAK_DIR="records")["M.ATests"]

    repository.run("git", "add", "suites")
    assert state() == "passed"
    repository.write("new-file", "")
    assert state() == "not run"
    (repository.root / "new-file").unlink()
    assert state() == "passed"
    repository.write(".build/release/reprise", "another program")
    assert state() == "not run"


def test_what_never_ran_comes_in_tiers(repository):
    module = """
        import pytest

        @pytest.mark.soak
        @pytest.mark.matrix
        @pytest.mark.parametrize("cell", ["a:b/c", "a:b c"])
        def test_cell(cell): pass
        @pytest.mark.soak
        def test_long(): pass
        def test_short(): pass
    """
    repository.write("Acceptance/test_a.py", module)
    repository.suite("EndToEndTests.SudoTests")
    repository.suite("RunbookJournalTests.ToldTests")
    names = list(states(repository))
    assert [name for name in names if not name.startswith("soak-runs/")] == [
        *(f"EndToEndTests.SudoTests@{kind}" for kind in ("old", "new", "uutils", "busybox")),
        "Acceptance/test_a.py::test_long",
        "fuzz-host",
        "package",
        "RunbookJournalTests.ToldTests",
        "RunbookJournalTests.ToldTests@postgres",
        "EndToEndTests.SudoTests",
        "Acceptance/test_a.py",
        "Acceptance/test_a.py::test_cell[a:b/c]",
        "Acceptance/test_a.py::test_cell[a:b c]",
    ]
    assert repository.summary(".ci/soak") == f"0: {len(names)} passed, 0 failed, 0 not run"
    assert len(list(repository.root.glob(".build/soak/logs/*"))) == len(names)
    runs = [line.split()[1:] for line in repository.started() if line.startswith("soak-runs")]
    for kind in ("interruptions", "changes", "effects"):
        ranges = [(int(first), int(count)) for name, count, first in runs if name == kind]
        seeds = sorted(seed for first, count in ranges for seed in range(first, first + count))
        assert seeds == list(range(1, 100_001))


def test_the_longest_waiting_comes_first_on_new_code(repository):
    for name in "ABC":
        repository.suite(f"M.{name}Tests")
    for name in "BA":
        repository.run(".ci/soak", f"--only={name}Tests")
    repository.write("new-file", "")
    repository.started()
    repository.run(*SOAK)
    assert repository.started() == ["M.CTests", "M.BTests", "M.ATests"]


def test_when_the_time_is_up_a_running_unit_ends_and_no_other_starts(repository):
    repository.suite("M.ATests", "sleep 0.7; pass a")
    repository.suite("M.BTests")
    assert repository.summary(*SOAK, "--minutes=0.01") == "0: 1 passed, 0 failed, 1 not run"


def test_a_skipped_or_empty_unit_has_not_passed(repository):
    repository.suite("M.EmptyTests", ":")
    repository.suite("M.OtherTests", """pass a; echo '➜ Test b() skipped: "about files"'""")
    repository.suite("M.PartTests", """pass a; echo '➜ Test b() skipped: "make soak, as root"'""")
    repository.suite("M.WholeTests", "echo '➜ Test a() skipped.'")
    assert repository.summary(*SOAK) == "1: 1 passed, 1 failed, 2 not run"
    assert list(states(repository, "--only=Tests").values()) == [
        "failed",
        "passed",
        "skipped",
        "skipped",
    ]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_an_interrupted_unit_has_not_run_and_leaves_nothing(repository, number):
    repository.write("Acceptance/test_lab.py", LAB)
    repository.suite("M.ATests")
    repository.run(".ci/soak", "--only=ATests")
    queue = repository.start(*SOAK)
    repository.read("before-end")
    assert "another queue is using" in repository.summary(*SOAK)
    os.killpg(queue.pid, number)
    repository.read("before-down")
    if number == signal.SIGKILL:
        queue.wait(timeout=60)
        queue = repository.start(*SOAK, "--minutes=0")
        assert "Waiting for the units" in queue.stdout.readline()
    repository.write("out/down", "")
    assert queue.communicate(timeout=60)[0].endswith("1 passed, 0 failed, 1 not run\n")
    assert queue.returncode == (0 if number == signal.SIGKILL else 128 + number)
    assert not repository.is_running("daemon") and not (repository.root / "out/lab").exists()
    repository.write("out/end", "")
    assert repository.summary(*SOAK) == "0: 2 passed, 0 failed, 0 not run"


def test_a_signal_does_not_cut_a_teardown_short(repository):
    # The teardown signals itself, so that the signal is sure to arrive inside it.
    module = LAB.replace('wait_for("down")', "os.kill(os.getpid(), 15)")
    repository.write("Acceptance/test_lab.py", module)
    repository.write("out/end", "")
    repository.run(*SOAK)
    assert not repository.is_running("daemon") and not (repository.root / "out/lab").exists()


def test_the_lab_of_an_interrupted_swift_suite_is_taken_down(repository):
    repository.suite("LabTests.LabTests", "echo $$ >out/unit; sleep 600")
    repository.write("lab/down", '#!/bin/sh\necho "$LAB_STATE" >out/down')
    queue = repository.start(*SOAK)
    repository.read("unit")
    queue.kill()
    assert repository.read("down") == "/var/lib/reprise-lab-tests"


def test_bad_options_and_damaged_records_are_refused(repository):
    for option in ("--jobs=0", "--minutes=-1", "--minutes=nan", "--only=("):
        assert repository.run(".ci/soak", option)[0] == 2
    repository.write(".build/soak/records.json", "{")
    assert "is damaged" in repository.summary(*SOAK)
    assert "Not a directory" in repository.summary(*SOAK, REPRISE_SOAK_DIR="Makefile")
    assert repository.summary(*SOAK, REPRISE_SOAK_DIR="Makefile").startswith("1: .ci/soak: ")


@pytest.mark.parametrize(
    "built",
    [
        "release/reprisePackageTests.xctest",
        "acceptance/debug/AcceptancePackageTests.xctest",
        "release/soak-runs",
        "release/fuzz-host",
    ],
)
def test_a_pass_does_not_hold_for_a_rebuilt_test(repository, built):
    repository.suite("M.ATests")
    assert repository.summary(*SOAK) == "0: 1 passed, 0 failed, 0 not run"
    with open(repository.root / ".build" / built, "a") as file:
        file.write("\n# rebuilt\n")
    assert states(repository, "--only=ATests") == {"M.ATests": "not run"}


def test_a_pass_after_an_edit_does_not_count_for_the_earlier_code(repository):
    repository.suite("M.ATests", "touch mended; pass a")
    repository.suite("M.BTests", "test -e mended || exit; pass a")
    repository.run(*SOAK)
    (repository.root / "mended").unlink()
    assert repository.summary(".ci/soak", "--only=BTests") == "1: 0 passed, 1 failed, 0 not run"


def test_an_edit_does_not_hide_a_failure(repository):
    repository.suite("M.ATests", "exit 1")
    repository.run(*SOAK)
    repository.write("new-file", "")
    lines = repository.run(*SOAK, "--minutes=0")[1]
    heading = lines.index("Failed on other code, and not run since:")
    assert lines[heading + 1] == "✘ M.ATests: .build/soak/logs/M.ATests.log"


@pytest.mark.parametrize("cell", ["a-z", "wal-removed", "z-a+"])
def test_a_listed_name_selects_its_unit(repository, cell):
    module = f"""
        import pytest

        @pytest.mark.soak
        @pytest.mark.parametrize("cell", ["{cell}", "other"])
        def test_cell(cell): pass
    """
    repository.write("Acceptance/test_a.py", module)
    name = f"Acceptance/test_a.py::test_cell[{cell}]"
    assert list(states(repository, f"--only={name}")) == [name]
