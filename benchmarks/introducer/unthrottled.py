"""An introducer without a rate limit: `python -m benchmarks.introducer.unthrottled PORT CLIENTS`.

With several clients at a time, one of them sends more than a member ever does.
"""

import asyncio
import sys

from wraft.introducer import Limits, serve


async def main(port: int, connections: int) -> None:
    """Serve until the process is killed."""
    limits = Limits(connections=connections, rooms=connections, rate=1_000_000, burst=1_000_000)
    async with serve(port=port, limits=limits):
        await asyncio.Future()


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1]), int(sys.argv[2])))
