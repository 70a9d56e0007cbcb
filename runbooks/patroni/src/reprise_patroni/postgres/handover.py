"""Upgrades a standby in place, as `rsync --hard-links` does in the manual of pg_upgrade.

After pg_upgrade --link, the new cluster is new catalogs and links to the old relations. The primary
packs the first and lists the second, and can then start. A standby that has replayed the old primary's
last checkpoint has the same relations, and links its own files.
"""

from __future__ import annotations

import collections
import contextlib
import io
import json
import os
import re
import shutil
import tarfile
import time
from collections.abc import Callable, Iterator

from reprise_patroni.documents import Json
from reprise_patroni.postgres.places import INSIDE
from reprise_patroni.refusal import require

MANIFEST = "reprise-manifest.json"
RELATION = re.compile(r"(.*/\d+)((?:_fsm|_vm)?(?:\.\d+)?)")
LEFT_OUT = re.compile(r"postmaster\.|reprise-|pg_upgrade_output\.d|pg_replslot/")
# A write within this time of the last one may leave the file's timestamp as it is.
SETTLED_NANOSECONDS = 2_000_000_000


def walk(directory: str, version: int, below: str = "") -> Iterator[tuple[str, os.DirEntry[str]]]:
    """Follows the links to the WAL and to this version's part of each tablespace."""
    is_tablespace = re.fullmatch(r"pg_tblspc/\d+/", below)
    with contextlib.suppress(FileNotFoundError), os.scandir(f"{directory}/{below}") as entries:
        for entry in entries:
            is_foreign = is_tablespace and not entry.name.startswith(f"PG_{version}_")
            if is_foreign or entry.name.startswith(INSIDE):
                continue
            yield below + entry.name, entry
            if entry.is_dir():
                yield from walk(directory, version, f"{below}{entry.name}/")


def relation_files(directory: str, version: int) -> Iterator[tuple[str, os.DirEntry[str]]]:
    for top in ("base/", "pg_tblspc/"):
        for path, entry in walk(directory, version, top):
            if RELATION.fullmatch(path) and entry.is_file():
                yield path, entry


def pack(old: str, new: str, versions: tuple[int, int], facts: Json, file: str) -> None:
    """`facts` go into the manifest. Its `segment` is the WAL segment in which the new cluster starts."""

    def identity(entry: os.DirEntry[str]) -> tuple[int, int]:
        return entry.stat().st_dev, entry.stat().st_ino

    sources = {identity(entry): path for path, entry in relation_files(old, versions[0])}
    entries = {path: one for path, one in walk(new, versions[1]) if not LEFT_OUT.match(path)}
    relations, packed = {}, []
    for path, entry in entries.items():
        if source := sources.get(identity(entry)):
            # A standby has nothing of an unlogged relation.
            if os.path.basename(path).isdigit() and f"{path}_init" not in entries:
                relations[path] = source
        elif not re.fullmatch(r"pg_wal/[0-9A-F]{24}", path) or path[7:] >= facts["segment"]:
            packed.append(path)
    manifest = json.dumps({**facts, "relations": relations}).encode()
    with open(file, "wb") as output:
        with tarfile.open(
            fileobj=output, mode="w", format=tarfile.GNU_FORMAT, dereference=True
        ) as archive:
            head = tarfile.TarInfo(MANIFEST)
            head.size = len(manifest)
            archive.addfile(head, io.BytesIO(manifest))
            for path in packed:
                add(archive, path, entries[path])
        output.flush()
        os.fsync(output.fileno())


def add(archive: tarfile.TarFile, path: str, entry: os.DirEntry[str]) -> None:
    """TarFile.add would look up the owner's name for each file, while no client is served."""
    head = tarfile.TarInfo(path)
    if entry.is_dir():
        head.type = tarfile.DIRTYPE
        return archive.addfile(head)
    head.size = entry.stat().st_size
    with open(entry.path, "rb") as content:
        archive.addfile(head, content)


def checked(path: str) -> str:
    require(
        os.path.normpath("/" + path) == "/" + path.lstrip("/") != path, f"invalid path {path!r}"
    )
    return path


def unpack(file: str, new: str) -> Json:
    """Returns the manifest."""
    with tarfile.open(file, "r:") as archive:
        for member in archive:
            path = f"{new}/{checked(member.name)}"
            if member.isdir():
                os.makedirs(path, exist_ok=True)
            elif content := archive.extractfile(member):
                with open(path, "wb") as output:
                    shutil.copyfileobj(content, output, 1 << 20)
    with open(f"{new}/{MANIFEST}") as text:
        manifest: Json = json.load(text)
    os.unlink(f"{new}/{MANIFEST}")
    return manifest


def adopt(
    relations: dict[str, str], old: str, version: int, new: str, take: Callable[[str, str], None]
) -> None:
    """Calls take(old path, new file) for each of the standby's own forks and segments. They may
    differ in number from the primary's, as on any standby."""
    suffixes = collections.defaultdict(list)
    for path, _ in relation_files(old, version):
        if match := RELATION.fullmatch(path):
            suffixes[match[1]].append(match[2])
    for target, source in relations.items():
        require("" in suffixes[source], f"it lacks the relation {source}")
        for suffix in suffixes[source]:
            file = f"{new}/{checked(target)}{suffix}"
            with contextlib.suppress(FileNotFoundError):
                os.unlink(file)
            take(source + suffix, file)


def refresh(source: str, copy: str) -> None:
    """Copies the file unless an earlier call has, and nothing has written to it since."""
    status = os.stat(source)
    with contextlib.suppress(FileNotFoundError):
        known = os.stat(copy)
        if (known.st_size, known.st_mtime_ns) == (status.st_size, status.st_mtime_ns):
            return
    is_settled = time.time_ns() - status.st_mtime_ns > SETTLED_NANOSECONDS
    os.makedirs(os.path.dirname(copy), exist_ok=True)
    with open(source, "rb") as original, open(copy, "wb") as output:
        try:
            # XFS and Btrfs share the blocks instead of copying them.
            while os.copy_file_range(original.fileno(), output.fileno(), 1 << 30):
                pass
        except (OSError, AttributeError):
            shutil.copyfileobj(original, output, 1 << 20)
        output.flush()
        os.fsync(output.fileno())
    os.utime(copy, ns=(0, status.st_mtime_ns if is_settled else 0))
