"""Swift's toolchain and packages.

Packages are pinned by version, not by revision, so that a mirror with its own commits serves too.
"""

import json
import re
import tempfile
from pathlib import Path

from .pins import ROOT, PinError, output_of

RESOLVED = ROOT / "Package.resolved"


def toolchain() -> tuple[str, Path]:
    """Its version, and the directory of its bin, lib and share."""
    info = json.loads(output_of("swift", "-print-target-info"))
    version: str = re.findall(r"version (\S+)", info["compilerVersion"])[0]
    return version, Path(info["paths"]["runtimeResourcePath"]).parents[1]


def identity(repository: str) -> str:
    return repository.rpartition("/")[2].removesuffix(".git").lower()


def resolved() -> dict[str, str]:
    try:
        pins = json.loads(RESOLVED.read_bytes())["pins"]
        return {pin["location"]: pin["state"]["version"] for pin in pins}
    except (FileNotFoundError, ValueError, KeyError, TypeError):
        return {}


def revision(repository: str, version: str) -> str:
    if not re.fullmatch(r"\d+\.\d+\.\d+", str(version)):
        raise PinError(f"{repository} needs an exact version, not {version}")
    # An annotated tag is followed by the commit that it points to.
    tags = [f"refs/tags/{v}{version}{commit}" for v in ("", "v") for commit in ("", "^{}")]
    lines = output_of("git", "ls-remote", "--", repository, *tags).splitlines()
    if not lines:
        raise PinError(f"{repository} has no version {version}")
    return lines[-1].split()[0]


def resolve(versions: dict[str, str]) -> None:
    if resolved() == versions:
        return
    pins = [
        {
            "identity": identity(repository),
            "kind": "remoteSourceControl",
            "location": repository,
            "state": {"revision": revision(repository, version), "version": version},
        }
        for repository, version in versions.items()
    ]
    RESOLVED.write_text(json.dumps({"pins": pins, "version": 2}, indent=2) + "\n")


def newest() -> dict[str, str]:
    with tempfile.TemporaryDirectory() as scratch:
        output_of("swift", "package", "--scratch-path", scratch, "update")
    return resolved()
