"""The longest wait of a write while the members of a large State take snapshots and digests."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from itertools import count
from pathlib import Path
from time import perf_counter

from benchmarks.features.cases import Cases, Figures, Sizes
from benchmarks.features.clusters import fill, leader_of, with_peak_memory
from benchmarks.servers.clients import CUSTOM, FREQUENT_DIGESTS, Servers, servers
from benchmarks.servers.closed_loop import Request, item
from benchmarks.servers.report import CLIENT
from benchmarks.shop import Shop, order
from benchmarks.state import fill_shop
from wraft.coordination import Cluster, Coordination


async def _longest_wait(cluster: Servers, write: Request, in_flight: int, seconds: float) -> float:
    numbers, longest = count(), 0.0

    async def keep_writing() -> None:
        nonlocal longest
        while not ended.done():
            sent = perf_counter()
            await write(next(numbers))
            longest = max(longest, perf_counter() - sent)

    ended = asyncio.gather(cluster.snapshots_and_digests(), asyncio.sleep(seconds))
    await asyncio.gather(ended, *(keep_writing() for _ in range(in_flight)))
    return longest


def _cases(name: str, cluster: Servers, write: Request, sizes: Sizes) -> Cases:
    async def case(seconds: float) -> Figures:
        action = partial(_longest_wait, cluster, write, sizes.in_flight, seconds)
        wait, memory = await with_peak_memory(cluster, action)
        return {f"pause-{name}": wait, f"memory-{name}": memory}

    return {f"pause-{name}": case}


@asynccontextmanager
async def keys(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster with many keys."""
    async with servers(CLIENT, data, module=FREQUENT_DIGESTS) as cluster:
        await fill(cluster, sizes.large)
        async with cluster.client(Coordination, await leader_of(cluster)) as client:
            put = Cluster(client).put
            yield _cases("keys", cluster, lambda number: put(*item(number)), sizes)


@asynccontextmanager
async def structs(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster with many orders, of four Structs each."""
    async with (
        servers(CUSTOM, data, custom=Shop, module=FREQUENT_DIGESTS) as cluster,
        cluster.client(Shop, await leader_of(cluster)) as client,
    ):
        await fill_shop(client, sizes.large // 4)
        yield _cases("structs", cluster, lambda number: client.propose(order(number)), sizes)
