"""An image made of the machine's BusyBox, in the format of `docker save`."""

import hashlib
import io
import json
import platform
import re
import tarfile
from pathlib import Path

from engine_machine import program, run

# Outside PATH, so that the lab can work in a container that lacks any program.
BUSYBOX, SHELL = "/lab/busybox", "/lab/sh"
DIRECTORIES = {"root": 0o700, "tmp": 0o1777, "var/tmp": 0o1777, "srv": 0o755}


def tar(files, links=(), directories=()):
    def add(name, data=b"", mode=0o755, **fields):
        entry = tarfile.TarInfo(name.lstrip("/"))
        for key, value in dict(fields, mode=mode, size=len(data)).items():
            setattr(entry, key, value)
        archive.addfile(entry, io.BytesIO(data))

    links, directories = dict(links), dict(directories)
    names = [Path(name.lstrip("/")) for name in (*files, *links, *directories)]
    parents = {str(parent) for name in names for parent in name.parents} - {"."}
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w") as archive:
        for name in sorted({*parents, *directories}):
            add(name, mode=directories.get(name, 0o755), type=tarfile.DIRTYPE)
        for name, data in files.items():
            add(name, data)
        for name, target in links.items():
            add(name, type=tarfile.SYMTYPE, linkname=target)
    return result.getvalue()


def layer(without):
    busybox, dash = program("busybox"), program("dash")
    libraries = re.findall(r"(/\S+) \(0x", run("ldd", busybox, dash))
    # BusyBox's shell runs an applet even if there is no link to it.
    sources = {BUSYBOX: busybox, SHELL: dash if without else busybox}
    sources.update(zip(libraries, libraries))
    files = {name: Path(source).read_bytes() for name, source in sources.items()}
    files["etc/passwd"] = b"root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/nonexistent:/bin/sh\n"
    files["etc/group"] = b"root:x:0:\nnogroup:x:65534:\n"
    applets = sorted(set(run(busybox, "--list").split()) - set(without))
    links = {f"bin/{name}": SHELL if name == "sh" else BUSYBOX for name in applets}
    return tar(files, {**links, "usr/bin": "../bin"}, DIRECTORIES)


def image(tag, without):
    content = layer(without)
    config = {
        "os": "linux",
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()],
        "config": {"Env": ["PATH=/bin"], "Cmd": [BUSYBOX, "sleep", "2147483647"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(content).hexdigest()}"]},
    }
    manifest = [{"Config": "config.json", "RepoTags": [tag], "Layers": ["layer.tar"]}]
    return tar(
        {
            "layer.tar": content,
            "config.json": json.dumps(config).encode(),
            "manifest.json": json.dumps(manifest).encode(),
        }
    )
