"""A `stash` puts its files nowhere that the host empties sooner than their own directory."""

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
