"""1,000 connections of strangers: `python -m tests.unit.transport.tcp.attackers PORT`.

Half of them say nothing, half send nonsense. All connect again as soon as they are closed.
"""

import asyncio
import sys
from contextlib import suppress


async def _attack(port: int, greeting: bytes) -> None:
    while True:
        with suppress(OSError):
            # The members have other addresses than the attackers.
            reader, writer = await asyncio.open_connection(
                "127.0.0.1", port, local_addr=("127.0.0.2", 0)
            )
            writer.write(greeting)
            await reader.read()
            writer.close()


async def _main(port: int) -> None:
    nonsense = b"\x16\x03\x01\x40\x00" + bytes(1000)  # the beginning of a long TLS record
    await asyncio.gather(*(_attack(port, nonsense * (number % 2)) for number in range(1000)))


if __name__ == "__main__":
    asyncio.run(_main(int(sys.argv[1])))
