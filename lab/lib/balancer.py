"""The load balancer before the proxies: hands each connection to the next of them that accepts one.

balancer.py ADDRESS PORT TARGET…
"""

import asyncio
import itertools
import sys

ADDRESS, PORT, TARGETS = sys.argv[1], int(sys.argv[2]), sys.argv[3:]
turns = itertools.cycle(range(len(TARGETS)))


async def copy(reader, writer):
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    except OSError:
        pass
    finally:
        writer.close()


async def serve(reader, writer):
    first = next(turns)
    for target in TARGETS[first:] + TARGETS[:first]:
        try:
            there = await asyncio.wait_for(asyncio.open_connection(target, PORT), 2)
        except (OSError, asyncio.TimeoutError):
            continue
        await asyncio.gather(copy(reader, there[1]), copy(there[0], writer))
        return
    writer.close()


async def main():
    async with await asyncio.start_server(serve, ADDRESS, PORT) as server:
        await server.serve_forever()


asyncio.run(main())
