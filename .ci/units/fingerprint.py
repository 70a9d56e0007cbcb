"""Identifies the code on which a unit has passed."""

import functools
import hashlib
import os
import subprocess
from pathlib import Path

from .discovery import BUNDLES
from .unit import BUILD, ROOT, SetupError

BUILT_TESTS = (*BUNDLES, f"{BUILD}/fuzz-host", f"{BUILD}/soak-runs")


def fingerprint(records: Path) -> str:
    """Of the program, the built tests and all unignored files. A commit does not change it."""
    program = Path(os.environ["REPRISE"])
    if not program.is_file():
        raise SetupError(f"{program} is missing: .ci/build makes it")
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listing = subprocess.run(command, cwd=ROOT, capture_output=True)
    if listing.returncode != 0:
        raise SetupError(f"git can't list the work tree: {os.fsdecode(listing.stderr).strip()}")
    digest = hashlib.sha256(content(program))
    for name in sorted({*listing.stdout.split(b"\0"), *map(os.fsencode, BUILT_TESTS)}):
        file = ROOT / os.fsdecode(name)
        if file.is_relative_to(records):
            continue
        if file.is_symlink():
            digest.update(name + b"\0link" + os.fsencode(file.readlink()) + b"\0")
        elif file.is_file():
            kind = b"\0program" if file.stat().st_mode & 0o100 else b"\0file"
            digest.update(name + kind + content(file))
    return digest.hexdigest()[:16]


def content(file: Path) -> bytes:
    status = file.stat()
    return digest_of(file, (status.st_ino, status.st_size, status.st_ctime_ns))


@functools.cache
def digest_of(file: Path, version: tuple[int, ...]) -> bytes:
    """The queue asks after every unit, so each version of a file is read only once."""
    with file.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").digest()
