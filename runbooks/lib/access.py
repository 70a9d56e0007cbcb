"""Reaches a member's REST API and PostgreSQL with the credentials in its configuration."""

from __future__ import annotations

import base64
import http.client
import importlib
import os
import sys
from typing import Any

import yaml
from member import MAX_RESPONSE, Json, RestApi, section, split_address

CHANGE_TIMEOUT = 300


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


def lookup(value: Any, key: str) -> Any:
    for name in key.split("."):
        value = section(value).get(name)
    return value


def request(settings: Json, method: str, path: str, body: str = "") -> tuple[int, str]:
    api = RestApi(settings, 0)
    headers = {"Content-Type": "application/json"}
    if method != "GET":
        if login := api.ctl.get("authentication") or api.restapi.get("authentication"):
            pair = f"{login['username']}:{login['password']}".encode()
            headers["Authorization"] = "Basic " + base64.b64encode(pair).decode()
        # "optional" requires a client certificate for changes.
        if api.restapi.get("verify_client") == "optional":
            api.restapi = {**api.restapi, "verify_client": "required"}
    connection = api.connect(api.address)
    if method != "GET":
        connection.timeout = CHANGE_TIMEOUT
    connection.request(method, path, body.encode() or None, headers)
    response = connection.getresponse()
    return response.status, response.read(MAX_RESPONSE).decode(errors="replace")


def postgres_environment(settings: Json) -> dict[str, str]:
    """The variables with which a client connects as Patroni does."""
    postgresql = section(settings.get("postgresql"))
    addresses, port = split_address(postgresql.get("listen", ""), 5432)
    listed = [address.strip() for address in addresses.split(",")]
    is_local = {"", "*", "0.0.0.0", "::", "127.0.0.1", "localhost"}.intersection(listed)
    address = "localhost" if is_local else listed[0]
    if postgresql.get("use_unix_socket"):
        try:
            with open(f"{postgresql.get('data_dir')}/postmaster.pid") as file:
                address = file.read().split("\n")[4] or address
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


def main() -> None:
    path, command, *arguments = sys.argv[1:]
    try:
        settings = effective_settings(path)
        if command == "setting":
            print(lookup(settings, arguments[0]) or "")
        elif command == "rest":
            status, text = request(settings, *arguments)
            print(text)
            sys.exit(0 if 200 <= status < 300 else 1)
        else:
            os.execvpe(arguments[0], arguments, postgres_environment(settings))
    except (OSError, ValueError, http.client.HTTPException) as error:
        print(f"{command}: {error}", file=sys.stderr)
        sys.exit(2)
