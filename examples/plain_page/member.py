"""A process that counts the seconds. Without an argument, it starts a new cluster."""

import asyncio
import logging
import sys

from shared import Counter

from wraft.core import Node, Unavailable
from wraft.core.memory import MemoryStorage
from wraft.transport.common import Durability, new_key, new_node_id
from wraft.transport.webrtc.native import NativeTransport


async def main(key: str = "") -> None:
    """Join the cluster that has this key."""
    is_new = not key
    key = key or new_key(Durability.BROWSER)
    print(f"Key: {key}\nPage: http://localhost:8000/#{key}", flush=True)
    async with Node(
        Counter(),
        node_id=new_node_id(),
        storage=MemoryStorage(),
        transport=NativeTransport("ws://localhost:8765/v1", key),
        bootstrap=is_new,
    ) as node:
        while True:
            try:
                print("Count:", await node.propose(Counter.add(1)), flush=True)
            except Unavailable as error:
                print(error, flush=True)
            await asyncio.sleep(1)


if __name__ == "__main__":
    logging.basicConfig(format="%(message)s")
    logging.getLogger("wraft.core").setLevel(logging.INFO)
    asyncio.run(main(*sys.argv[1:]))
