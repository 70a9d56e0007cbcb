"""relay.py PORT SECONDS RATE COUNT: forwards connections to a port of loopback.

It adds that round-trip time, and passes at most RATE bytes a second in each direction of a connection.
It listens on COUNT ports, prints them, and ends with its standard input.
"""

import asyncio
import contextlib
import sys

from loopback import ADDRESS


async def forward(
    source: asyncio.StreamReader, sink: asyncio.StreamWriter, delay: float, rate: float
) -> None:
    """Delivers each piece `delay` after the link has taken it, while later ones keep arriving."""
    loop = asyncio.get_running_loop()
    queue: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue(maxsize=1024)

    async def receive() -> None:
        busy_until = 0.0
        with contextlib.suppress(ConnectionError):
            while piece := await source.read(1 << 16):
                busy_until = max(busy_until, loop.time()) + len(piece) / rate
                await queue.put((busy_until + delay, piece))
        await queue.put((loop.time() + delay, b""))

    receiver = asyncio.create_task(receive())
    with contextlib.suppress(ConnectionError):
        while True:
            due, piece = await queue.get()
            await asyncio.sleep(due - loop.time())
            if not piece:
                break
            sink.write(piece)
            await sink.drain()
    receiver.cancel()
    sink.close()


async def serve(port: int, round_trip: float, rate: float, count: int) -> None:
    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        delay = round_trip / 2
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(round_trip)  # TCP's own handshake.
            far_reader, far_writer = await asyncio.open_connection(ADDRESS, port)
            await asyncio.gather(
                forward(reader, far_writer, delay, rate), forward(far_reader, writer, delay, rate)
            )

    servers = [await asyncio.start_server(connect, ADDRESS, 0) for _ in range(count)]
    print(*(server.sockets[0].getsockname()[1] for server in servers), flush=True)
    await asyncio.to_thread(sys.stdin.read)


if __name__ == "__main__":
    asyncio.run(serve(int(sys.argv[1]), float(sys.argv[2]), float(sys.argv[3]), int(sys.argv[4])))
