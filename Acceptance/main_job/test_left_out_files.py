"""`upload … without`, and the directories of version control."""

import pytest

FILES = """app.py app.pyc lib/util.py lib/util.pyc lib/tmp tmp/cache docs/a/b/draft.md docs/index.md
.git/config lib/.git .hg/store .gitignore mirror.git/config""".split()
VERSIONED = {".git/config", "lib/.git", ".hg/store"}


@pytest.fixture(autouse=True)
def source(desk):
    for name in FILES:
        (desk.runbooks / "site" / name).parent.mkdir(parents=True, exist_ok=True)
        (desk.runbooks / "site" / name).write_text(name)
    return desk.runbooks / "site"


def upload(desk, patterns, to="out"):
    without = patterns and "without " + patterns
    return f'step {to} {{ upload "site/" to "{desk.directory}/{to}/" {without} }}\n'


def left_out(desk, to="out"):
    return {name for name in FILES if not (desk.directory / to / name).exists()}


@pytest.mark.parametrize(
    ("patterns", "absent"),
    [
        ("", set()),
        ('"*.pyc"', {"app.pyc", "lib/util.pyc"}),
        ('"/*.pyc", "tmp/"', {"app.pyc", "tmp/cache"}),
        ('"tmp"', {"lib/tmp", "tmp/cache"}),
        ('"*.pyc", "!lib/*"', {"app.pyc"}),
        ('"docs/**/draft.md"', {"docs/a/b/draft.md"}),
    ],
)
def test_patterns_are_read_as_in_gitignore(desk, patterns, absent):
    desk.write("work", upload(desk, patterns))
    desk.run()
    assert left_out(desk) == absent | VERSIONED - ({"lib/.git"} if "!" in patterns else set())


def test_version_control_can_be_included(desk):
    desk.write("work", upload(desk, '"!.git"'))
    desk.run()
    assert left_out(desk) == {".hg/store"}


def test_two_steps_leave_different_files_out_of_one_directory(desk):
    steps = upload(desk, '"lib/"', "one") + upload(desk, '"docs/"', "two")
    desk.write("work", f'step ask {{ confirm "Go?" }}\nparallel {{ {steps} }}')
    desk.run(status=75)
    desk.reprise("resume", "work", "--approve=ask")
    assert "lib/util.py" in left_out(desk, "one") - left_out(desk, "two")
    assert "docs/index.md" in left_out(desk, "two") - left_out(desk, "one")


def test_a_preview_names_only_what_is_copied(desk):
    desk.write("work", upload(desk, '"*.pyc"'))
    desk.run()
    (desk.runbooks / "site/app.py").write_text("edited\n")
    (desk.runbooks / "site/app.pyc").write_text("compiled\n")
    preview = desk.reprise("plan", "work")
    assert "+edited" in preview and "app.pyc" not in preview


@pytest.mark.parametrize(("file", "status"), [("app.pyc", 0), (".git/config", 0), ("app.py", 75)])
def test_only_a_file_that_is_copied_counts_as_an_edit(desk, source, file, status):
    desk.write("work", upload(desk, '"*.pyc"') + "step ready { check `test -e ready` }")
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    (source / file).write_text("edited")
    desk.reprise("resume", "work", status=status)


def test_a_single_file_takes_no_patterns(desk):
    desk.write("work", 'step s { upload "site/app.py" to "~/app.py" without "*.pyc" }')
    assert "this uploads one file" in desk.reprise("check", "work", status=65)
