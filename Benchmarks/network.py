"""Distance and limited bandwidth between the contestants and the server, through `relay.py`."""

import contextlib
import copy
import math
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from loopback import ADDRESS, Server

ROUND_TRIP = 0.040


@contextlib.contextmanager
def relayed_ports(
    server: Server, count: int, round_trip: float = ROUND_TRIP, rate: float = math.inf
) -> Iterator[list[int]]:
    program = Path(__file__).with_name("relay.py")
    command = [
        str(word) for word in (sys.executable, program, server.port, round_trip, rate, count)
    ]
    known = Path(server.known_hosts)
    before = known.read_text()
    key = before.splitlines()[0].split(maxsplit=1)[1]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as relay:
        assert relay.stdout
        ports = [int(word) for word in relay.stdout.readline().split()]
        known.write_text(before + "".join(f"[{ADDRESS}]:{port} {key}\n" for port in ports))
        yield ports
    known.write_text(before)


@contextlib.contextmanager
def far(server: Server, round_trip: float = ROUND_TRIP, rate: float = math.inf) -> Iterator[Server]:
    """The same server, reached through a relay."""
    distant = copy.copy(server)
    with relayed_ports(server, 1, round_trip, rate) as (distant.port,):
        yield distant
