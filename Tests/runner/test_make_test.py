"""What .ci/test runs, and what it says about it."""

import re
import signal

import pytest

MODULE = """
    import pytest

    def test_passes(): pass
    def test_fails():
        print("what it printed")
        assert 1 + 1 == 3
    def test_skips(): pytest.skip("needs root")
    @pytest.fixture
    def broken():
        yield
        raise OSError("in the teardown")
    def test_leaves_a_mess(broken): pass
    @pytest.mark.soak
    def test_takes_hours(): assert False
"""


@pytest.mark.parametrize(
    ("reason", "no_skips", "summary"),
    [
        (': "make soak"', "1", "0: 1 passed, 0 failed, 1 skipped"),
        (': "about files"', "1", "0: 1 passed, 0 failed, 1 skipped"),
        (".", "1", "1: 1 passed, 1 failed, 0 skipped"),
        (".", "0", "0: 1 passed, 0 failed, 1 skipped"),
    ],
)
def test_an_unexpected_skip_fails_only_where_forbidden(repository, reason, no_skips, summary):
    repository.suite("M.ATests", f"pass a; echo '➜ Test b() skipped{reason}'")
    assert repository.summary(".ci/test", "ATests", REPRISE_NO_SKIPS=no_skips) == summary


def test_a_skip_counts_after_an_unfinished_line_of_output(repository):
    repository.suite("M.ATests", "pass a; printf 'half a line'; echo '➜ Test b() skipped.'")
    summary = repository.summary(".ci/test", "ATests", REPRISE_NO_SKIPS="1")
    assert summary == "1: 1 passed, 1 failed, 0 skipped"


def test_a_crash_is_a_failure_and_so_is_running_no_test(repository):
    repository.suite("M.CrashTests", "pass a; echo Illegal instruction; kill -KILL $$")
    repository.suite("M.EmptyTests", ":")
    status, lines = repository.run(".ci/test", "Tests")
    assert (status, lines[-1]) == (1, "1 passed, 2 failed, 0 skipped")
    assert {"Illegal instruction", "Ended by signal 9.", "It ran no test."} <= set(lines)


def test_a_long_failure_shows_its_beginning_and_its_end(repository):
    script = """
        pass a; echo '✘ Test b() recorded an issue at B.swift:1:1'
        seq 500; echo 'Run 7f3c failed after 6.0s'; echo 'AssertionError: the cause'
        echo '✘ Test b() failed after 1 seconds.'
        echo '◇ Test c() started.'; seq 1000 1500; exit 1
    """
    repository.suite("M.ATests", script)
    status, lines = repository.run(".ci/test", "ATests")
    assert "✘ Test b() recorded an issue at B.swift:1:1" in lines
    assert "AssertionError: the cause" in lines
    assert "250" not in lines and "1500" not in lines
    assert (status, lines[-1]) == (1, "1 passed, 1 failed, 0 skipped")
    assert "1500" in (repository.root / ".build/tests/M.ATests.log").read_text()


def test_python_tests_are_counted_one_by_one(repository):
    repository.suite("M.ATests")
    repository.suite("EndToEndTests.BTests")
    repository.write("Acceptance/test_some.py", MODULE)
    repository.write("Acceptance/test_unloadable.py", "import nothing_of_that_name")
    repository.write(
        "Acceptance/test_long.py", "import pytest\n@pytest.mark.soak\ndef test_a(): assert False"
    )
    status, lines = repository.run(".ci/test")
    assert (status, lines[-1]) == (1, "3 passed, 3 failed, 1 skipped")
    for text in ("what it printed", "assert (1 + 1) == 3", "nothing_of_that_name", "needs root"):
        assert text in "\n".join(lines)


def test_a_pattern_may_name_one_test(repository):
    script = 'for test in $tests; do pass "$test"; done'
    repository.suite("M.ATests", script, tests=("one", "two", "twoMore"))
    repository.write("Acceptance/test_some.py", MODULE)
    for pattern, count in (("ATests", 3), ("ATests/one", 1), ("ATests/two", 2), ("::test_pass", 1)):
        assert repository.summary(".ci/test", pattern) == f"0: {count} passed, 0 failed, 0 skipped"


def test_a_swift_suite_does_not_wait_for_pytest(repository):
    repository.suite("M.ATests")
    repository.write("Acceptance/test_some.py", "open('out/collected', 'w')")
    assert repository.run(".ci/test", "ATests/a")[0] == 0
    assert not (repository.root / "out/collected").exists()


def test_only_a_pattern_passes_over_a_missing_bundle(repository):
    repository.suite("M.ATests")
    next(repository.root.glob(".build/acceptance/debug/*.xctest")).unlink()
    assert repository.run(".ci/test", "ATests")[0] == 0
    assert re.match("1: .*AcceptancePackageTests.xctest is missing", repository.summary(".ci/test"))
    assert repository.summary(".ci/test", "Other") == "1: .ci/test: no test matches 'Other'"
    assert re.match("2: .*no regular expression", repository.summary(".ci/test", "("))


def test_units_get_the_program_and_the_seed(repository):
    repository.suite("M.ATests", 'echo "$REPRISE $REPRISE_SEED" >out/given; pass a')
    seed = re.search(r"REPRISE_SEED=(\d+)", repository.run(".ci/test", "ATests")[1][-2])[1]
    assert repository.read("given") == f"{repository.root}/.build/release/reprise {seed}"
    repository.run(".ci/test", "ATests", REPRISE=".build/reprise", REPRISE_SEED="7")
    assert repository.read("given") == f"{repository.root}/.build/reprise 7"


def test_some_suites_run_again_on_postgres_and_on_other_hosts(repository):
    append, keys = "RunbookJournalTests.AppendTests", "RunbookTransportTests.HostKeyTests"
    repository.suite(append)
    repository.suite(keys)
    repository.run(".ci/test", "Tests")
    again = {f"{append}@postgres", f"{keys}@old"}
    assert set(repository.started()) == {append, keys, *again}
    repository.run(".ci/test", "Tests", REPRISE_HOSTS="old new")
    assert set(repository.started()) == {f"{keys}@old", f"{keys}@new"}
    assert "takes these kinds" in repository.summary(".ci/test", "Tests", REPRISE_HOSTS="olde")

    repository.write("lab/host", "#!/bin/sh\necho it needs root; exit 69")
    assert repository.summary(".ci/test", "HostKey") == "0: 1 passed, 0 failed, 1 skipped"
    repository.write("lab/host", "#!/bin/sh\nexit 1")
    assert repository.summary(".ci/test", "HostKey") == "1: 1 passed, 1 failed, 0 skipped"


def test_four_run_at_a_time_the_lab_first_and_some_alone(repository):
    script = """
        touch out/$suite.running; ls out/*.running | wc -l >>out/counts
        await '[ $(wc -l <out/counts) -ge 4 ]'
        rm out/$suite.running; pass a
    """
    for name in ("M.ATests", "M.BTests", "M.CTests", "M.DTests", "M.ETests", "LabTests.LabTests"):
        repository.suite(name, script)
    repository.suite(
        "A.MemoryTests", "[ $(wc -l <out/counts) = 6 ] && ! ls out/*.running && pass a"
    )
    assert repository.summary(".ci/test") == "0: 7 passed, 0 failed, 0 skipped"
    assert max(map(int, repository.read("counts").split())) == 4
    assert "LabTests.LabTests" in repository.started()[:4]


def test_a_timeout_ends_the_unit_and_all_that_it_started(repository):
    script = """
        trap '' TERM; pass a
        setsid -f sh -c 'echo $$ >out/daemon; exec sleep 600'
        echo $$ >out/unit; sleep 600
    """
    repository.suite("M.ATests", script)
    repository.shorten("catalog.py", "TIMEOUT", 2)
    repository.shorten("keeper.py", "UNIT_GRACE, ORPHAN_GRACE", "0.1, 0.1")
    status, lines = repository.run(".ci/test", "ATests")
    assert (status, lines[-1]) == (1, "1 passed, 1 failed, 0 skipped")
    assert "It did not end within 2 s." in lines
    assert not repository.is_running("unit") and not repository.is_running("daemon")


def test_processor_time_includes_orphans(repository):
    script = """
        setsid -f /usr/bin/python3 -c 'import time
        while time.process_time() < 0.3: pass
        open("out/done", "w")'
        await 'test -e out/done'; pass slow 9.5; pass quick
    """
    repository.suite("M.ATests", script)
    _, lines = repository.run(".ci/test", "ATests")
    wall, processor, name = (repository.root / ".build/tests/times.tsv").read_text().split()[3:]
    assert name == "M.ATests" and float(processor) >= 0.3 and float(wall) >= 0.3
    assert lines[0] == f"✔ M.ATests ({wall} s, processor {processor} s)"
    assert lines[lines.index("The slowest tests, in seconds:") + 1].split() == ["9.5", "slow()"]


def test_an_interruption_runs_the_cleanups_of_unittest(repository):
    module = """
        import pathlib, signal, unittest

        class Waits(unittest.TestCase):
            def test_waits(self):
                self.addCleanup(pathlib.Path("out/clean").touch)
                pathlib.Path("out/waits").write_text("yes\\n")
                signal.pause()
    """
    repository.write("Acceptance/test_waits.py", module)
    runner = repository.start(".ci/test", "test_waits")
    repository.read("waits")
    runner.send_signal(signal.SIGINT)
    assert runner.wait(timeout=60) == 130
    assert (repository.root / "out/clean").exists()
