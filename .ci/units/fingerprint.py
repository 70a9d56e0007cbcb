"""Identifies the code on which a unit has passed."""

import hashlib
import os
import subprocess
from pathlib import Path

from .unit import ROOT, SetupError


def fingerprint(records: Path) -> str:
    """Of the program and of every file that git does not ignore. A commit does not change it."""
    program = Path(os.environ["REPRISE"])
    if not program.is_file():
        raise SetupError(f"{program} is missing: .ci/build makes it")
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listing = subprocess.run(command, cwd=ROOT, capture_output=True)
    if listing.returncode != 0:
        raise SetupError(f"git can't list the work tree: {os.fsdecode(listing.stderr).strip()}")
    digest = hashlib.sha256(content(program))
    for name in sorted(set(listing.stdout.split(b"\0"))):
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
    with file.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").digest()
