"""etcd's side. Its clients are h2load, etcdctl and a Go program: Python would limit it."""

import shutil
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from time import perf_counter
from typing import Final

from benchmarks.features.cases import Cases, Figures, Sizes, output_of, time_of
from benchmarks.features.clusters import LARGE_VALUE, fill, leader_of, rates, with_peak_memory
from benchmarks.servers.etcd import Etcd, etcd
from benchmarks.servers.system import measure, restarted, wait_until
from benchmarks.servers.wire import Load
from tools.harness.repository import ROOT

_GO_CLIENT: Final = ROOT / "build" / "etcd_client"


def missing_programs() -> list[str]:
    """Return the programs that this side needs and that are not installed."""
    return [name for name in ("etcd", "etcdctl", "h2load", "go") if not shutil.which(name)]


async def build_client() -> None:
    """Compile the Go client. The first time, Go downloads its modules."""
    source = Path(__file__).with_name("etcd_client")
    await output_of("go", "build", "-buildvcs=false", "-o", _GO_CLIENT, folder=source)


async def _etcdctl(cluster: Etcd) -> tuple[str, str]:
    return "etcdctl", f"--endpoints={cluster.urls[await leader_of(cluster)]}"


@asynccontextmanager
async def empty(_sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster for the rates."""
    async with etcd(data) as cluster:
        yield rates(cluster)


@asynccontextmanager
async def small(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster that has only the keys that are listed."""

    async def go(arguments: str, seconds: float) -> float:
        url = cluster.urls[await leader_of(cluster)]
        return float(await output_of(_GO_CLIENT, url, f"{seconds:f}", *arguments.split()))

    async def get(seconds: float) -> float:
        command = await _etcdctl(cluster)
        return await time_of(partial(output_of, *command, "get", "old 0000000"), seconds)

    async with etcd(data) as cluster:
        await fill(cluster, sizes.listed)
        many = sizes.watchers
        yield {
            "watch-one": partial(go, "watch 1 1 1"),
            "watch-busy": partial(go, f"watch {many} 1 1"),
            "watch-each": partial(go, f"watch {many} {many} 1"),
            "watch-clients": partial(go, f"watch {many} 1 {many}"),
            "lock-alone": partial(go, "lock 0"),
            "lock-beside": partial(go, f"lock {many}"),
            "put-small": partial(go, "put 100"),
            "put-large": partial(go, f"put {LARGE_VALUE}"),
            "list": partial(go, f"list {sizes.listed}"),
            "connect": partial(go, "connect"),
            "get": get,
        }


@asynccontextmanager
async def keys(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster with many keys. It takes a snapshot every 100,000 writes, and no digests."""

    async def longest_wait(seconds: float) -> float:
        result, _ = await measure(cluster, Load(sizes.in_flight, seconds))
        return result.longest

    async def case(seconds: float) -> Figures:
        wait, memory = await with_peak_memory(cluster, partial(longest_wait, seconds))
        return {"pause-keys": wait, "memory-keys": memory}

    async with etcd(data) as cluster:
        await fill(cluster, sizes.large)
        yield {"pause-keys": case}


@asynccontextmanager
async def stored(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a cluster to back up and to restart."""

    async def backup(_seconds: float) -> float:
        command = await _etcdctl(cluster)
        started = perf_counter()
        await output_of(*command, "snapshot", "save", data / "backup")
        return perf_counter() - started

    async def restart(_seconds: float) -> float:
        async def has_caught_up() -> bool:
            return await cluster.revision(follower) >= revision

        leader = await leader_of(cluster)
        follower, revision = (leader + 1) % 3, await cluster.revision(leader)
        started = perf_counter()
        await stack.enter_async_context(restarted(cluster.processes, follower))
        await wait_until(has_caught_up)
        return perf_counter() - started

    async with etcd(data) as cluster, AsyncExitStack() as stack:
        await fill(cluster, sizes.stored)
        yield {"backup": backup, "restart": restart}
