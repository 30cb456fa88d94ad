"""A program that takes a lock, and says when it has it and when it has lost it."""

from __future__ import annotations

import asyncio
import sys

from wraft.coordination import Cluster, Coordination, LockLost
from wraft.node import Member


async def main(cluster_key: str, introducer: str) -> None:
    """Join a cluster, and hold the lock "job" until it is lost."""
    async with Member(Coordination(), cluster_key, introducer=introducer) as member:
        try:
            async with Cluster(member.node, ttl=3.0).lock("job") as lock:
                print(lock.token, flush=True)
                await asyncio.Event().wait()
        except LockLost:
            print("lost", flush=True)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
