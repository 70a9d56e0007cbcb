"""Addresses as Patroni's configuration writes them."""

from __future__ import annotations

import socket


def split_address(address: object, default_port: int) -> tuple[str, int]:
    name, colon, port = str(address).rpartition(":")
    if colon and port.isdigit():
        return name.strip("[]"), int(port)
    return str(address).strip("[]"), default_port


def connection_error(address: str, port: int, seconds: float = 5) -> str:
    """Why no TCP connection can be made, or nothing."""
    try:
        socket.create_connection((address, port), seconds).close()
    except (OSError, ValueError, OverflowError) as error:
        return getattr(error, "strerror", None) or str(error)
    return ""


def is_open(address: str, port: int, seconds: float = 5) -> bool:
    return not connection_error(address, port, seconds)
