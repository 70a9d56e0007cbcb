"""A member's local configuration, and the login that it gives to PostgreSQL's clients."""

from __future__ import annotations

import importlib
import os

import yaml

from reprise_patroni.access.network import split_address
from reprise_patroni.documents import Json, lookup, section


def effective_settings(path: str) -> Json:
    """Patroni's own reader merges directories and variables, but is slow to import."""
    try:
        if path and not os.path.isdir(path):
            with open(path, "rb") as file:
                settings = section(yaml.safe_load(file))
            if not any(name.startswith("PATRONI_") for name in os.environ):
                return settings
        reader = importlib.import_module("patroni.config").Config
        # Patroni 3.0 has no public accessor.
        return section(reader(path, validator=None)._local_configuration)
    except yaml.YAMLError as error:
        # The error's own text quotes the line, which may hold a password.
        mark = getattr(error, "problem_mark", None)
        where = f"{mark.name}: invalid YAML at line {mark.line + 1}" if mark else ""
        raise ValueError(where or f"{path}: invalid YAML") from None


def postgres_environment(settings: Json) -> dict[str, str]:
    postgresql = section(settings.get("postgresql"))
    addresses, port = split_address(postgresql.get("listen", ""), 5432)
    listed = [address.strip() for address in addresses.split(",")]
    is_local = {"", "*", "0.0.0.0", "::", "127.0.0.1", "localhost"}.intersection(listed)
    address = "localhost" if is_local else listed[0]
    if postgresql.get("use_unix_socket"):
        try:
            with open(f"{postgresql.get('data_dir')}/postmaster.pid") as file:
                directory = file.read().split("\n")[4]
            # A container beside the member's does not have its socket.
            if os.path.exists(f"{directory}/.s.PGSQL.{port}"):
                address = directory
        except (OSError, IndexError):
            pass
    login = section(lookup(postgresql, "authentication.superuser"))
    variables = {
        "PATH": ":".join(filter(None, [postgresql.get("bin_dir"), os.environ.get("PATH")])),
        "PGHOST": address,
        "PGPORT": port,
        "PGDATABASE": postgresql.get("database", "postgres"),
        "PGUSER": login.get("username"),
        "PGPASSWORD": login.get("password"),
        "PGCONNECT_TIMEOUT": 10,
        **{"PG" + key.upper(): value for key, value in login.items() if key.startswith("ssl")},
    }
    return {**os.environ, **{name: str(value) for name, value in variables.items() if value}}
