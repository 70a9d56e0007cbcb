"""make test runs a committed list, and CI runs everything else after it."""

import pytest

LIST = ".ci/quick-tests.txt"
APPEND = "RunbookJournalTests.AppendTests"


@pytest.fixture
def listed(repository):
    repository.suite(APPEND, 'echo "$REPRISE_SEED" >out/seed; pass a')
    each = 'for test in $tests; do pass "$test"; done'
    repository.suite("M.PartTests", each, tests=("one", "oneMore", "two"))
    repository.suite("M.OtherTests")
    repository.suite("EndToEndTests.BTests")
    for name in ("quick", "slow"):
        test = f"def test_a(): print('{name}', file=open('out/started', 'a'))"
        repository.write(f"Acceptance/test_{name}.py", test)
    repository.write(LIST, f"{APPEND} # why\n\nM.PartTests one two\nAcceptance/test_quick.py\n")
    return repository


def test_it_runs_the_list_without_the_black_box_bundle_and_names_the_wider_tiers(listed):
    next(listed.root.glob(".build/acceptance/debug/*.xctest")).unlink()
    status, lines = listed.run(".ci/test", "--quick")
    assert (status, lines[-1]) == (0, "4 passed, 0 failed, 0 skipped")
    assert sorted(listed.started()) == ["M.PartTests", APPEND, "quick"]
    assert [line.split()[:2] for line in lines[-4:-2]] == [["make", "test-all"], ["make", "soak"]]


def test_the_rest_is_all_that_has_not_run_whole(listed):
    listed.run(".ci/test")
    everything = set(listed.started())
    assert listed.summary(".ci/test", "--rest") == "0: 7 passed, 0 failed, 0 skipped"
    assert everything - set(listed.started()) == {APPEND, "quick"}


def test_the_seed_is_fixed_unless_one_is_given(listed):
    listed.write(LIST, APPEND)
    listed.run(".ci/test", "--quick")
    assert listed.read("seed") == "1797504229"
    listed.run(".ci/test", "--quick", REPRISE_SEED="7")
    assert listed.read("seed") == "7"


@pytest.mark.parametrize(
    "entry", ["M.GoneTests", "M.PartTests on", "Acceptance/test_gone.py", APPEND]
)
def test_a_stale_or_repeated_entry_fails_before_anything_runs(listed, entry):
    listed.write(LIST, f"{APPEND}\n{entry}\n")
    status, lines = listed.run(".ci/test", "--quick")
    assert (status, listed.started()) == (1, [])
    assert entry in lines[-1]
