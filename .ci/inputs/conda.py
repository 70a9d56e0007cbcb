"""The old glibc and GCC runtime that the release is linked against, from conda-forge."""

import json
import tempfile
from dataclasses import replace
from pathlib import Path
from typing import Any

from .pins import CondaPackage, PinError, output_of


def create(prefix: Path, *arguments: str) -> dict[str, Any]:
    """The records of the packages, by name. micromamba checks each download against its record."""
    with tempfile.TemporaryDirectory() as root:
        options = "--yes --json --no-deps --always-copy --override-channels --channel conda-forge"
        places = ["--root-prefix", root, "--prefix", prefix]
        report = output_of("micromamba", "create", *options.split(), *places, *arguments)
    return {record["name"]: record for record in json.loads(report)["actions"]["LINK"]}


def install(pins: list[CondaPackage], prefix: Path) -> None:
    records = create(prefix, *(f"{pin.name}=={pin.version}={pin.build}" for pin in pins))
    for pin in pins:
        if (found := records[pin.name]["sha256"]) != pin.sha256:
            raise PinError(f"{pin.name} {pin.version} has SHA-256 {found}, not {pin.sha256}")


def newest(pins: list[CondaPackage]) -> list[CondaPackage]:
    with tempfile.TemporaryDirectory() as directory:
        wanted = (f"{pin.name}={pin.line}" for pin in pins)
        records = create(Path(directory, "prefix"), "--dry-run", *wanted)
    return [
        replace(pin, **{key: records[pin.name][key] for key in ("version", "build", "sha256")})
        for pin in pins
    ]
