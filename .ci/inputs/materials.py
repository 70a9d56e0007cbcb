"""What is linked into the program: a CycloneDX bill of materials, and the notices."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from . import swift
from .pins import ROOT, PinError, Pins, output_of


@dataclass(frozen=True)
class Component:
    name: str
    version: str
    licence: str
    # A package URL without its version and qualifiers.
    package: str
    notices: tuple[Path, ...] = ()
    qualifiers: str = ""
    sha256: str = ""
    remark: str = ""

    def record(self) -> dict[str, object]:
        record: dict[str, object] = {
            "type": "library",
            "name": self.name,
            "version": self.version,
            "licenses": [{"expression": self.licence}],
            "purl": f"pkg:{self.package}@{quote(self.version)}{self.qualifiers}",
        }
        if self.sha256:
            record["hashes"] = [{"alg": "SHA-256", "content": self.sha256}]
        if self.remark:
            record["description"] = self.remark
        return record


def notices_in(directory: Path) -> tuple[Path, ...]:
    return tuple(
        file
        for file in sorted(directory.glob("*"))
        if re.fullmatch(r"(LICEN[CS]E|COPYING|NOTICE|copyright)(\.txt|\.md)?", file.name)
    )


def libraries(pins: Pins, kit: Path) -> Iterator[Component]:
    for pin in pins.libraries:
        patch = ROOT / f"packaging/patches/{pin.name}.patch"
        yield Component(
            pin.name,
            pin.version,
            pin.licence,
            f"deb/debian/{pin.name}",
            notices_in(kit / "licences" / pin.name),
            "?arch=source",
            pin.sha256,
            patch.read_text().partition("\n--- ")[0].strip() if patch.exists() else "",
        )


def runtimes(pins: Pins, kit: Path) -> Iterator[Component]:
    version, directory = swift.toolchain()
    yield Component(
        "swift",
        version,
        "Apache-2.0 WITH Swift-exception",
        "generic/swift",
        notices_in(directory / "share/swift"),
        remark="The runtime, the standard library, Dispatch and FoundationEssentials.",
    )
    if not (kit / "sysroot").exists():
        version = output_of("gcc", "-dumpfullversion").strip()
        licence = "GPL-3.0-only WITH GCC-exception-3.1"
        yield Component("gcc", version, licence, "generic/gcc", remark="Not pinned.")
        return
    for pin in pins.sysroot:
        yield Component(
            pin.name,
            pin.version,
            pin.licence,
            f"conda/{pin.name}",
            qualifiers=f"?build={pin.build}&channel=conda-forge",
            sha256=pin.sha256,
            remark="Only headers, start-up code or compiler runtime, which need no notice.",
        )


def vendored(module: Path) -> Component:
    """A module that has a licence of its own, inside another project's package."""
    if module.name != "CNIOLLHTTP":
        raise PinError(f"{module} has a licence of its own: describe it in {__file__}")
    header = (module / "include/c_nio_llhttp.h").read_text()
    version = ".".join(re.findall(r"#define LLHTTP_VERSION_[A-Z]+ (\d+)", header))
    return Component("llhttp", version, "MIT", "generic/llhttp", notices_in(module))


def swift_packages(products: Path) -> Iterator[Component]:
    """Those whose objects the linker was given. Others are resolved, but not used."""
    objects = (products / "reprise.product/Objects.LinkFileList").read_text()
    modules = sorted(set(re.findall(r"/(\w+)\.build/", objects)))
    lists = (products / f"{module}.build/sources" for module in modules)
    sources = "".join(file.read_text() for file in lists if file.exists())
    for repository, version in swift.resolved().items():
        name = swift.identity(repository)
        checkout = products.resolve().parents[1] / "checkouts" / name
        directories = [checkout / "Sources" / module for module in modules]
        if f"/checkouts/{name}/" not in sources and not any(map(Path.exists, directories)):
            continue
        notices = notices_in(checkout)
        text = notices[0].read_text() if notices else ""
        if "Apache License" not in text:
            raise PinError(f"{name} is not under the Apache licence: describe it in {__file__}")
        exception = " WITH Swift-exception" if "Runtime Library Exception" in text else ""
        address = repository.removeprefix("https://").removesuffix(".git")
        yield Component(name, version, "Apache-2.0" + exception, f"swift/{address}", notices)
        yield from map(vendored, filter(notices_in, directories))


def copyright_text(components: list[Component]) -> str:
    holder = "--format=Reprise is copyright %cd, %an <%ae>, and those who wrote it."
    parts = [output_of("git", "log", "-1", holder, "--date=format:%Y")]
    parts += [file.read_text() for file in notices_in(ROOT)] or [
        "Its sources name no licence: ask them before you copy, change or redistribute it.\n"
    ]
    parts.append("The program contains the following software of others.\n")
    for component in components:
        title = f"{component.name} {component.version} ({component.licence})"
        parts.append(f"\n{title}\n{'=' * len(title)}\n{component.remark}\n")
        parts += (file.read_text() for file in component.notices)
    return "\n".join(parts)


def write(program: Path, products: Path, kit: Path) -> None:
    pins = Pins.read()
    components = [*libraries(pins, kit), *runtimes(pins, kit), *swift_packages(products)]
    version = output_of(program, "--version").split()[1]
    bill = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "application", "name": "reprise", "version": version}},
        "components": [component.record() for component in components],
    }
    directory = program.with_name(program.name + ".materials")
    directory.mkdir(exist_ok=True)
    (directory / "sbom.cdx.json").write_text(json.dumps(bill, indent=2) + "\n")
    (directory / "copyright").write_text(copyright_text(components))
