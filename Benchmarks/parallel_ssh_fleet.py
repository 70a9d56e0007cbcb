"""parallel_ssh_fleet.py ADDRESS USER KEY COMMAND PORT…: runs one command on a host for each port."""

import sys

import gevent  # type: ignore[import-untyped]
from pssh.clients import ParallelSSHClient  # type: ignore[import-not-found]
from pssh.config import HostConfig  # type: ignore[import-not-found]


def main(address: str, user: str, key: str, command: str, *ports: str) -> None:
    # A silent host holds one of these threads, of which there are ten by default for 100 hosts at a time.
    gevent.get_hub().threadpool.maxsize = 100
    client = ParallelSSHClient(
        [address] * len(ports),
        host_config=[HostConfig(port=int(port)) for port in ports],
        user=user,
        pkey=key,
        allow_agent=False,
        timeout=10,
        num_retries=1,
    )
    client.join(client.run_command(command, stop_on_errors=False))


if __name__ == "__main__":
    main(*sys.argv[1:])
