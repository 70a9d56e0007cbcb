"""Addresses as Patroni's configuration writes them."""

from __future__ import annotations

import socket


def split_address(address: object, default_port: int) -> tuple[str, int]:
    name, colon, port = str(address).rpartition(":")
    if colon and port.isdigit():
        return name.strip("[]"), int(port)
    return str(address).strip("[]"), default_port


def is_open(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), 5).close()
    except (OSError, ValueError, OverflowError):
        return False
    return True
