"""A `stash` puts its files nowhere that the host empties sooner than their own directory."""

import os
import subprocess
import tempfile
from pathlib import Path

import pytest
from host_scripts import AWK_SHELLS, HostScripts


@pytest.mark.parametrize("shell", AWK_SHELLS)
@pytest.mark.parametrize(
    ("source", "destination", "is_refused"),
    [
        (Path.home(), "/tmp", True),
        (Path.home(), "/var/tmp", True),
        (Path.home(), "/dev/shm", True),
        ("/var/tmp", "/tmp", True),
        ("/var/tmp", "/var/tmp", False),
        ("/tmp", "/dev/shm", False),
        ("/tmp", Path.home(), False),
    ],
)
def test_the_destination_must_last(tmp_path, shell, source, destination, is_refused):
    with (
        tempfile.TemporaryDirectory(dir=source) as data,
        tempfile.TemporaryDirectory(dir=destination) as aside,
    ):
        file = Path(data, "file")
        file.write_text("the only copy")
        (tmp_path / "link").symlink_to(aside)
        said = HostScripts(tmp_path, shell).call(
            "reprise_stash", globs=file, to=tmp_path / "link", status=64 if is_refused else 0
        )
        assert ("would be lost" in said) == file.exists() == is_refused


@pytest.fixture
def apart():
    """A file, and a destination on another filesystem that has the flag `d` but not `S`."""
    with (
        tempfile.TemporaryDirectory(dir="/tmp") as data,
        tempfile.TemporaryDirectory(dir="/dev/shm") as aside,
    ):
        Path(data, "tree").mkdir()
        Path(data, "tree/a\nb").write_text("rows")
        yield Path(data, "tree/a\nb"), {"globs": f"{data}/tree", "to": aside}


def flags(file):
    return subprocess.check_output(["lsattr", file], text=True).split()[0]


def add_flag(file, flag):
    if subprocess.run(["chattr", f"+{flag}", file]).returncode:
        pytest.skip("this filesystem has no flags")


@pytest.mark.parametrize("shell", AWK_SHELLS)
def test_flags_and_inner_links_return_from_another_filesystem(tmp_path, shell, apart):
    (file, values), scripts = apart, HostScripts(tmp_path, shell)
    add_flag(file, "d")
    add_flag(values["to"], "A")
    os.link(file, file.with_name("twin"))
    if shell == "dash":
        for n in range(201):
            os.link(file, file.parent.with_name(f"tree{n}"))
    values["globs"] += "*"
    before = (flags(file), file.stat().st_nlink)
    scripts.call("reprise_stash", **values)
    assert not file.exists()
    scripts.call("reprise_unstash", **values)
    assert (flags(file), file.stat().st_nlink) == before


@pytest.mark.parametrize("shell", AWK_SHELLS)
@pytest.mark.parametrize("loss", ["flags", "hard links"])
def test_what_a_copy_would_lose_stays_in_place(tmp_path, shell, apart, loss):
    file, values = apart
    if loss == "flags":
        add_flag(file, "S")
    else:
        os.link(file, file.parent.with_name("outside"))
    assert loss in HostScripts(tmp_path, shell).call("reprise_stash", status=77, **values)
    assert file.read_text() == "rows"
