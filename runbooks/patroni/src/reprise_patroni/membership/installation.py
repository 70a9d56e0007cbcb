"""This member's files and container, and the lines in which lib/membership.sh gets and gives them."""

from __future__ import annotations

import base64
import contextlib
import glob
import grp
import hashlib
import json
import os
import pwd
import stat
import sys

from reprise_patroni.documents import Json, lookup
from reprise_patroni.membership.editing import edited_yaml, parsed
from reprise_patroni.refusal import require
from reprise_patroni.system import read


def encoded(text: str) -> str:
    return base64.b64encode(text.encode(errors="surrogateescape")).decode()


def line(*fields: str) -> str:
    require(
        all(field and field.isprintable() for field in fields),
        f"{fields[0]}: a name or path is empty, or has a control character",
    )
    return "\t".join(fields) + "\n"


def values_in(lines: str, key: str) -> list[str]:
    rows = [row.partition("\t") for row in lines.splitlines()]
    return [value for name, _, value in rows if name == key]


def variable_for(key: str) -> str:
    """The one with which Patroni overrides that setting."""
    return "PATRONI_" + key.upper().replace(".", "_")


class Installation:
    def __init__(self, config: str, given: dict[str, str]) -> None:
        """`given` is what only root can find out; `installation` in lib/membership.sh prints it."""
        self.config, self.given = config, given
        self.container: Json = json.loads(given.get("container") or "{}")

    @classmethod
    def from_input(cls, config: str) -> Installation:
        rows = [row.partition(" ") for row in sys.stdin.read().splitlines()]
        decoded = {name: base64.b64decode(value) for name, _, value in rows}
        return cls(config, {k: v.decode(errors="surrogateescape") for k, v in decoded.items()})

    def files(self) -> list[str]:
        """Patroni's own, as it sees them."""
        if not os.path.isdir(self.config):
            return [self.config] if self.config else []
        found = glob.glob(f"{glob.escape(self.config)}/*")
        return sorted(path for path in found if path.endswith((".yml", ".yaml")))

    def mount_of(self, path: str) -> Json:
        mounts = self.container.get("Mounts", [])
        above = [one for one in mounts if f"{path}/".startswith(one["Destination"] + "/")]
        return max(above, key=lambda one: len(one["Destination"]), default={})

    def on_host(self, path: str) -> str:
        """Empty if only a container has it."""
        if not self.container:
            return path
        mount = self.mount_of(path)
        source = mount.get("Source", "")
        return str(source and source + path.removeprefix(mount["Destination"]))

    def ownership(self, path: str) -> tuple[str, str]:
        """The owner and the mode. Hosts agree on names, and containers of one image on numbers."""
        status = os.stat(path)
        owner = f"{status.st_uid}:{status.st_gid}"
        if not self.container:
            with contextlib.suppress(KeyError):
                user, group = pwd.getpwuid(status.st_uid), grp.getgrgid(status.st_gid)
                owner = f"{user.pw_name}:{group.gr_name}"
        return owner, f"{stat.S_IMODE(status.st_mode):o}"

    def edited(self, values: Json) -> tuple[dict[str, str], Json]:
        """The new text of each file that the host has, and the values that no such file decides."""
        texts, rest = {}, dict(values)
        for path in filter(self.on_host, self.files()):
            document = parsed(read(path))
            own = {key: value for key, value in values.items() if lookup(document, key) is not None}
            texts[path] = edited_yaml(read(path), own)
            rest = {k: v for k, v in rest.items() if k not in own or self._is_overridden(k)}
        return texts, rest

    def _is_overridden(self, key: str) -> bool:
        # Patroni takes its variables out of os.environ when it reads them.
        variables = read("/proc/self/environ").split("\0")
        variables += lookup(self.container, "Config.Env") or []
        return any(pair.startswith(variable_for(key) + "=") for pair in variables)

    def changes(self, texts: dict[str, str]) -> str:
        """For `change_files`, with the digest of the text that each was made from."""
        lines = ""
        for path, text in texts.items():
            if text != (old := read(path)):
                digest = hashlib.sha256(old.encode(errors="surrogateescape")).hexdigest()
                lines += line("change", self.on_host(path), digest, encoded(text))
        return lines
