"""Keys, watches and locks in `wraft run` processes, through `Client` and the command line."""

import asyncio
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from itertools import count
from pathlib import Path
from time import perf_counter
from typing import Final

from benchmarks.features.cases import Cases, Sizes, Step, median_of, output_of, time_of
from benchmarks.features.clusters import LARGE_VALUE, fill, leader_of, rates
from benchmarks.servers.clients import Servers, servers
from benchmarks.servers.report import CLIENT
from benchmarks.servers.system import MemberFailed, restarted, wait_until
from wraft.coordination import Cluster, Coordination

_PAUSE: Final = 0.01
"""Seconds between the starts of two watched writes, and for which a lock is held."""
_WRAFT: Final = Path(sys.executable).with_name("wraft")


@asynccontextmanager
async def _connected(cluster: Servers) -> AsyncIterator[Cluster]:
    async with cluster.client(Coordination, await leader_of(cluster)) as client:
        yield Cluster(client)


@asynccontextmanager
async def _watched(cluster: Servers, watchers: int, keys: int, clients: int) -> AsyncIterator[Step]:
    """Yield a step that writes one key, and times how long it takes to reach each watcher."""
    arrivals: asyncio.Queue[float] = asyncio.Queue()
    writes, leader = count(), await leader_of(cluster)

    async def follow(number: int) -> None:
        query = Coordination.entry(f"watched {number % keys}")
        async for _ in connections[number % clients].watch(query):
            arrivals.put_nowait(perf_counter())

    async def write() -> list[float]:
        sent = perf_counter()
        await writer.put(f"watched {next(writes) % keys}", str(sent))
        delays = [await arrivals.get() - sent for _ in range(watchers // keys)]
        await asyncio.sleep(sent + _PAUSE - perf_counter())
        return delays

    async with AsyncExitStack() as stack:
        writer = await stack.enter_async_context(_connected(cluster))
        connections = [
            await stack.enter_async_context(cluster.client(Coordination, leader))
            for _ in range(clients)
        ]
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(follow(number)) for number in range(watchers)]
            for _ in tasks:
                await arrivals.get()  # A watch begins with the current value.
            yield write
            for task in tasks:
                task.cancel()


async def _watch(cluster: Servers, watchers: int, keys: int, clients: int, seconds: float) -> float:
    async with _watched(cluster, watchers, keys, clients) as write:
        return await median_of(write, seconds)


async def _lock(cluster: Servers, seconds: float) -> float:
    async def acquire() -> float:
        async with waiter.lock("lock"):
            return perf_counter()

    async def hand_over() -> list[float]:
        async with holder.lock("lock"):
            acquired = asyncio.create_task(acquire())
            await asyncio.sleep(_PAUSE)
            released = perf_counter()
        return [await acquired - released]

    async with _connected(cluster) as holder, _connected(cluster) as waiter:
        return await median_of(hand_over, seconds)


async def _lock_beside(cluster: Servers, watchers: int, seconds: float) -> float:
    async with _watched(cluster, watchers, 1, 1) as write:
        locking = asyncio.create_task(_lock(cluster, seconds))
        while not locking.done():
            await write()
        return locking.result()


@asynccontextmanager
async def empty(_sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster for the rates."""
    async with servers(CLIENT, data) as cluster:
        yield rates(cluster)


@asynccontextmanager
async def small(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster that has only the keys that are listed."""

    async def put(size: int, seconds: float) -> float:
        async with _connected(cluster) as keys:
            return await time_of(partial(keys.put, "value", "x" * size), seconds)

    async def listing(seconds: float) -> float:
        async def once() -> None:
            if (found := len(await keys.entries("old "))) != sizes.listed:
                raise MemberFailed(f"listed {found} keys instead of {sizes.listed}")

        async with _connected(cluster) as keys:
            return await time_of(once, seconds)

    async def connect(seconds: float) -> float:
        async def once() -> None:
            async with cluster.client(Coordination, leader) as client:
                await Cluster(client).get("old 0000000")

        leader = await leader_of(cluster)
        return await time_of(once, seconds)

    async def get(seconds: float) -> float:
        options = cluster.client_options(await leader_of(cluster))
        return await time_of(partial(output_of, _WRAFT, "get", "old 0000000", *options), seconds)

    async with servers(CLIENT, data) as cluster:
        await fill(cluster, sizes.listed)
        many = sizes.watchers
        yield {
            "watch-one": partial(_watch, cluster, 1, 1, 1),
            "watch-busy": partial(_watch, cluster, many, 1, 1),
            "watch-each": partial(_watch, cluster, many, many, 1),
            "watch-clients": partial(_watch, cluster, many, 1, many),
            "lock-alone": partial(_lock, cluster),
            "lock-beside": partial(_lock_beside, cluster, many),
            "put-small": partial(put, 100),
            "put-large": partial(put, LARGE_VALUE),
            "list": listing,
            "connect": connect,
            "get": get,
        }


@asynccontextmanager
async def stored(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster to back up and to restart."""

    async def backup(_seconds: float) -> float:
        file, directory = data / "backup", data / str(await leader_of(cluster))
        file.unlink(missing_ok=True)
        started = perf_counter()
        await output_of(_WRAFT, "backup", "--data", directory, file)
        return perf_counter() - started

    async def restart(_seconds: float) -> float:
        leader = await leader_of(cluster)
        follower, index = (leader + 1) % 3, (await cluster.status(leader)).applied_index
        started = perf_counter()
        await stack.enter_async_context(restarted(cluster.processes, follower))
        await wait_until(partial(cluster.has_applied, follower, index))
        return perf_counter() - started

    async with servers(CLIENT, data) as cluster, AsyncExitStack() as stack:
        await fill(cluster, sizes.stored)
        yield {"backup": backup, "restart": restart}
