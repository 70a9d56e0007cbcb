"""A release is built from what is pinned, or not at all."""

import hashlib
import json
import subprocess
from dataclasses import replace

import pytest
from inputs import debian, pins, swift


def shell(code, directory):
    return subprocess.check_output(code, shell=True, cwd=directory, text=True).strip()


@pytest.fixture
def pin(tmp_path, monkeypatch):
    """A source package that is on a mirror and in the archive."""
    pool, archive = tmp_path / "mirror/pool", tmp_path / "archive"
    files = {
        "lib.c": "pinned",
        "debian/source/format": "3.0 (native)\n",
        "debian/control": "Source: lib\nMaintainer: T <t@x>\n\nPackage: lib\nArchitecture: all\n",
        "debian/changelog": "lib (1.0) stable; urgency=low\n\n  * A test.\n\n"
        " -- T <t@x>  Thu, 01 Jan 2026 00:00:00 +0000\n",
    }
    (tmp_path / "lib/debian/source").mkdir(parents=True)
    for name, text in files.items():
        (tmp_path / "lib" / name).write_text(text)
    shell("mkdir -p archive mirror/pool; dpkg-source --build lib && mv lib_* mirror/pool", tmp_path)
    for file in pool.iterdir():
        (archive / hashlib.sha1(file.read_bytes()).hexdigest()).write_bytes(file.read_bytes())
    monkeypatch.setattr(debian, "mirrors", lambda: [pool.parent.as_uri() + "/"])
    monkeypatch.setattr(debian, "ARCHIVE", archive.as_uri() + "/")
    monkeypatch.setenv("REPRISE_SOURCES", str(tmp_path / "cache"))
    description = (pool / "lib_1.0.dsc").read_bytes()
    sums = (hashlib.new(kind, description).hexdigest() for kind in ("sha1", "sha256"))
    return pins.DebianSource("lib", "1.0", "MIT", ["stable"], "1.", "pool/lib_1.0.dsc", *sums)


@pytest.mark.parametrize(
    "change",
    [
        "rm -r cache archive",
        "rm -r cache mirror",
        "rm -r mirror archive",
        "echo >>cache/lib_1.0.tar.xz; echo >>mirror/pool/lib_1.0.tar.xz",
    ],
)
def test_one_good_copy_is_enough(pin, tmp_path, change):
    debian.unpack(pin, tmp_path / "first")
    shell(change, tmp_path)
    debian.unpack(pin, tmp_path / "second")
    assert (tmp_path / "second/lib.c").read_text() == "pinned"


@pytest.mark.parametrize("name", ["lib_1.0.dsc", "lib_1.0.tar.xz"])
def test_a_changed_file_is_refused(pin, tmp_path, name):
    shell(f"rm -r archive; echo >>mirror/pool/{name}", tmp_path)
    with pytest.raises(pins.PinError, match=f"{name}: wrong checksum"):
        debian.unpack(pin, tmp_path / "source")
    assert not (tmp_path / "source").exists()


def test_an_update_moves_forward_within_its_line(pin, tmp_path, monkeypatch):
    listing = f"'{tmp_path.as_uri()}/mirror/{pin.path}' lib_1.0.dsc 1 SHA256:{pin.sha256}\n"
    monkeypatch.setattr(debian, "output_of", lambda *_: listing)
    assert debian.newest(replace(pin, version="1.0~rc1", path="", sha1="", sha256="")) == pin
    assert debian.newest(replace(pin, version="1.1")).version == "1.1"
    with pytest.raises(pins.PinError, match="is not in stable"):
        debian.newest(replace(pin, version="0.9", line="0."))


@pytest.mark.parametrize("tag", ["1.0.0", "v1.0.0", "-m annotated 1.0.0"])
def test_a_swift_package_stays_at_its_version(tmp_path, monkeypatch, tag):
    commit = "git commit -q --allow-empty -m one"
    shell("git init -q && git config user.name T && git config user.email t@x", tmp_path)
    shell(f"{commit} && git tag {tag} && {commit} && git tag 1.0.1", tmp_path)
    monkeypatch.setattr(swift, "RESOLVED", tmp_path / "Package.resolved")
    for version in ("1.0.1", "1.0.0"):
        swift.resolve({str(tmp_path): version})
    [written] = json.loads(swift.RESOLVED.read_text())["pins"]
    assert written["state"]["revision"] == shell("git rev-parse HEAD~", tmp_path)
    with pytest.raises(pins.PinError, match="has no version 2.0.0"):
        swift.resolve({str(tmp_path): "2.0.0"})
    with pytest.raises(pins.PinError, match="needs an exact version"):
        swift.resolve({str(tmp_path): "1.*"})


def test_a_command_that_hangs_is_ended(monkeypatch):
    monkeypatch.setattr(pins, "TIMEOUT", 0.1)
    with pytest.raises(pins.PinError, match="did not finish"):
        pins.output_of("sleep", "60")
