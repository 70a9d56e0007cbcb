"""A rollback asks before it moves away what was created after the run."""

import time

import pytest
from served import eventually


@pytest.mark.parametrize("is_added", [False, True])
def test_a_later_file_inside_a_directory_of_the_run(desk, is_added):
    images = desk.directory / "srv/site/images"
    for directory, text in ((images, "old"), (desk.runbooks / "new/images", "new")):
        directory.mkdir(parents=True)
        (directory / "logo").write_text(text)
    desk.write(
        "work",
        f"""step aside {{ stash "{images.parent}/*" }}
        step put {{ upload "new/" to "{images.parent}/" }}
        step thumbnail {{ run `touch {images}/small` rollback `true` }}""",
    )
    desk.run()
    # File times tell who made a file, so the clock must have left the run behind.
    ended = time.time()
    eventually(lambda: time.time() > ended + 3)
    if not is_added:
        desk.reprise("rollback", "work")
    else:
        (images / "photo").write_text("mine")
        assert "images/photo is new" in desk.reprise("rollback", "work", status=75)
        assert (images / "photo").exists() and (images / "logo").read_text() == "new"
        desk.reprise("resume", "work", "--rerun=aside")
    assert [file.read_text() for file in images.iterdir()] == ["old"]
