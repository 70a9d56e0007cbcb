"""What the packages in .build/packages say about themselves. make package runs this."""

import json
import subprocess
from pathlib import Path

import pytest
from served import REPRISE, ROOT

PACKAGES = ROOT / ".build/packages"
PINS = json.loads((ROOT / "packaging/pins.json").read_text())
READERS = {
    "deb": "dpkg-deb --fsys-tarfile *.deb | tar -xO --wildcards",
    "rpm": "rpm2cpio *.rpm | cpio --quiet -i --to-stdout",
    "tar": "tar -xzOf *.tar.gz --wildcards",
}


def document(kind, name):
    command = f"{READERS[kind]} '*/share/doc/reprise/{name}'"
    return subprocess.check_output(command, shell=True, cwd=PACKAGES, text=True)


def versions(kind):
    bill = json.loads(document(kind, "sbom.cdx.json"))
    return {component["name"]: component["version"] for component in bill["components"]}


@pytest.mark.parametrize("kind", READERS)
def test_every_component_is_listed_with_its_notice(kind):
    listed, notices = versions(kind), document(kind, "copyright")
    assert {pin["name"]: pin["version"] for pin in PINS["libraries"]}.items() <= listed.items()
    assert {"swift", "hummingbird", "swift-nio", "llhttp"} <= listed.keys()
    assert "swift-nio-ssl" not in listed
    for repository, version in PINS["swift"].items():
        assert listed.get(Path(repository).stem, version) == version
    for name, version in listed.items():
        assert f"\n{name} {version} (" in notices
    for holder in ("Indutny", "Stenberg", "Damien Miller", "MacFarlane", "OpenSSL Project"):
        assert holder in notices


def test_the_program_reports_the_listed_versions(tmp_path):
    command = [REPRISE, "doctor", "--state", "none"]
    said = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True).stdout
    listed = versions("tar")
    for name, title in {"openssl": "OpenSSL", "libssh2": "libssh2", "sqlite3": "SQLite"}.items():
        assert f"{title} {listed[name].partition('-')[0]}" in said


def test_the_program_does_not_depend_on_where_it_was_built():
    program = Path(REPRISE).read_bytes()
    assert [program.count(bytes(ROOT / name)) for name in (".build", "Sources")] == [0, 0]


def test_lintian_reports_no_error():
    command = ["lintian", "--allow-root", "--fail-on", "error", *PACKAGES.glob("*.deb")]
    assert subprocess.run(command).returncode == 0
