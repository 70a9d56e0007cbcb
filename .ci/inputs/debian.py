"""Sources of C libraries, with Debian's security patches.

A mirror drops a version once it is superseded. Debian's snapshot archive keeps every file.
"""

import hashlib
import os
import re
import subprocess
import tempfile
from dataclasses import replace
from http.client import HTTPException
from pathlib import Path, PurePosixPath
from urllib.parse import quote, unquote
from urllib.request import urlopen

from .pins import ROOT, DebianSource, PinError, output_of

ARCHIVE = "https://snapshot.debian.org/file/"
LARGEST_FILE = 256 << 20


def mirrors() -> list[str]:
    """Those of this machine's apt, and none if it has no Debian sources."""
    try:
        listed = output_of("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian")
    except FileNotFoundError:
        return []
    return sorted(set(listed.split()))


def download(addresses: list[str], sha256: str) -> bytes:
    problems = []
    for address in addresses:
        try:
            with urlopen(address, timeout=60) as response:
                content: bytes = response.read(LARGEST_FILE)
        except (OSError, HTTPException) as error:
            problems.append(f"{address}: {error}")
            continue
        if hashlib.sha256(content).hexdigest() == sha256:
            return content
        problems.append(f"{address}: wrong checksum")
    raise PinError("\n  ".join([f"no source has the file with SHA-256 {sha256}", *problems]))


def checksums(description: str, digits: int) -> dict[str, str]:
    """The checksums of that length in a .dsc, by file name."""
    listed = re.findall(rf"^ ([0-9a-f]{{{digits}}}) \d+ ([^/\s]+)$", description, re.M)
    return {name: checksum for checksum, name in listed}


def unpack(pin: DebianSource, target: Path) -> None:
    cache = Path(os.environ.get("REPRISE_SOURCES") or ROOT / ".build/sources").resolve()
    cache.mkdir(parents=True, exist_ok=True)
    path, known = PurePosixPath(pin.path), mirrors()

    def fetch(name: str, sha1: str, sha256: str) -> Path:
        file = cache / name
        if not file.exists() or hashlib.sha256(file.read_bytes()).hexdigest() != sha256:
            addresses = [mirror + quote(str(path.with_name(name)), "/+") for mirror in known]
            file.write_bytes(download([*addresses, ARCHIVE + sha1], sha256))
        return file

    description = fetch(path.name, pin.sha1, pin.sha256)
    text = description.read_text(encoding="utf-8")
    for name, sha256 in checksums(text, 64).items():
        fetch(name, checksums(text, 40)[name], sha256)
    # The pin stands in for the uploader's signature.
    output_of("dpkg-source", "--extract", "--no-check", "--no-copy", description, target)


def is_newer(version: str, other: str) -> bool:
    return subprocess.call(["dpkg", "--compare-versions", version, "gt", other]) == 0


def newest(pin: DebianSource) -> DebianSource:
    """By the signed indexes of its suites. It never goes back to an older version."""
    is_listed = False
    for suite in pin.suites:
        with tempfile.TemporaryDirectory() as cache:
            listing = output_of(
                "env", f"LAB_DEBIAN_CACHE={cache}", "lab/debian", "--source", suite, pin.name
            )
        found = re.search(r"^'(.*?/(pool/.*))' \S+_(\S+)\.dsc \d+ SHA256:(\w+)$", listing, re.M)
        if not found or not found[3].startswith(pin.line):
            continue
        is_listed = True
        address, path, version, sha256 = found.groups()
        if is_newer(version, pin.version):
            sha1 = hashlib.sha1(download([address], sha256)).hexdigest()
            pin = replace(pin, version=version, path=unquote(path), sha1=sha1, sha256=sha256)
    if not is_listed:
        raise PinError(f"{pin.name} {pin.line}* is not in {' or '.join(pin.suites)}")
    return pin
