"""Carries a member's configuration over to other directories and another version of PostgreSQL."""

from __future__ import annotations

import fnmatch
import json
import os
import re
import shutil

import yaml

from reprise_patroni.postgres.places import flush, remove
from reprise_patroni.refusal import Refusal, require
from reprise_patroni.system import attempt, read, tail, write

# What is neither configuration nor a certificate. Of pg_*, only these are.
NOT_CARRIED = """base global PG_VERSION postmaster.* backup_label* backup_manifest tablespace_map*
    *.signal recovery.* current_logfiles lost+found *.log *.csv reprise-* pgsql_tmp*""".split()
CLIENT_RULES = ("pg_hba*", "pg_ident*")
MAX_FILE = 1 << 20
UNKNOWN = re.compile(r'unrecognized configuration parameter "(.+)" in file "(.+)" line (\d+)')


def is_carried(path: str) -> bool:
    name = os.path.basename(path)
    if name.startswith("pg_") and not name.endswith(".conf"):
        return any(fnmatch.fnmatch(name, pattern) for pattern in CLIENT_RULES)
    if name == "log":
        return os.path.islink(path)
    return not any(fnmatch.fnmatch(name, pattern) for pattern in NOT_CARRIED)


def translate(text: str, renamed: dict[str, str]) -> str:
    for old, new in renamed.items():
        text = new.join(re.split(rf"(?<![\w./-]){re.escape(old)}(?![\w.-])", text))
    return text


def copy_configuration(source: str, destination: str, renamed: dict[str, str]) -> None:
    for entry in os.scandir(source):
        target = f"{destination}/{entry.name}"
        if not is_carried(entry.path):
            continue
        if entry.is_symlink():
            remove(target)
            os.symlink(translate(os.readlink(entry.path), renamed), target)
        elif entry.is_dir():
            os.makedirs(target, entry.stat().st_mode & 0o777, exist_ok=True)
            copy_configuration(entry.path, target, renamed)
        elif entry.is_file() and entry.stat().st_size <= MAX_FILE:
            remove(target)
            shutil.copy(entry.path, target)
            if entry.name.endswith(".conf") and renamed:
                write(target, translate(read(target), renamed))
            flush(target)
    flush(destination)


def disable_unknown_parameters(bin_dir: str, file: str, copies: list[str]) -> list[str]:
    """Comments out what this version does not know, in `copies` only, and returns the names.
    The first copy is the data directory, whose postgresql.auto.conf is read too."""
    data = copies[0]
    options = ("-D", data, f"--config_file={file}", f"--data_directory={data}", "--lc_messages=C")
    disabled = []
    while (done := attempt(f"{bin_dir}/postgres", *options, "-C", "port")).returncode:
        if not (unknown := UNKNOWN.search(done.stderr)):
            raise Refusal(f"the new version rejects the configuration:\n{tail(done.stderr)}")
        name, path, number = unknown.groups()
        require(
            any(os.path.realpath(path).startswith(os.path.realpath(own) + "/") for own in copies),
            f"the new version has no parameter {name}: remove it from {path}",
        )
        lines = read(path).split("\n")
        require(name.lower() in lines[int(number) - 1].lower(), tail(done.stderr))
        lines[int(number) - 1] = "# Unknown to this version: " + lines[int(number) - 1]
        write(path, "\n".join(lines))
        disabled.append(name)
    return disabled


def with_bin_dir(text: str, bin_dir: str) -> str:
    """Patroni's YAML with postgresql.bin_dir replaced, or added before data_dir. Comments stay."""
    root = yaml.compose(text, yaml.SafeLoader)
    for name, postgresql in root.value if isinstance(root, yaml.MappingNode) else []:
        if name.value != "postgresql" or not isinstance(postgresql, yaml.MappingNode):
            continue
        nodes = {key.value: (key, value) for key, value in postgresql.value}
        if "bin_dir" in nodes:
            key, value = nodes["bin_dir"]
            start, end, separator = key.start_mark.index, value.end_mark.index, ""
        elif "data_dir" in nodes:
            mark = nodes["data_dir"][0].start_mark
            start = end = mark.index
            separator = ", " if postgresql.flow_style else "\n" + " " * mark.column
        else:
            continue
        return f"{text[:start]}bin_dir: {json.dumps(bin_dir)}{separator}{text[end:]}"
    return text
