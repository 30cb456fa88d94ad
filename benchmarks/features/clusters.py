"""What is measured in the same way for WRaft and etcd."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, TypeAlias

from benchmarks.features.cases import Cases
from benchmarks.servers.clients import Servers
from benchmarks.servers.etcd import Etcd
from benchmarks.servers.system import MemberFailed, measure
from benchmarks.servers.wire import Load

AnyCluster: TypeAlias = Servers | Etcd

LARGE_VALUE: Final = 200_000
_BATCH: Final = 1000
_SAMPLE_INTERVAL: Final = 0.02


async def leader_of(cluster: AnyCluster) -> int:
    """Return the member that leads.

    :raises MemberFailed: none does
    """
    if (leader := await cluster.leader()) is None:
        raise MemberFailed(f"{cluster.name}: there is no leader")
    return leader


async def fill(cluster: AnyCluster, keys: int) -> None:
    """Put this many keys of `stored_items`."""
    leader = await leader_of(cluster)
    for first in range(0, keys, _BATCH):
        await cluster.fill(range(first, min(first + _BATCH, keys)), leader)


def rates(cluster: AnyCluster) -> Cases:
    """Return the cases that count answers per second."""

    async def rate(
        outstanding: int, seconds: float, *, clients: int = 1, reads: bool = False
    ) -> float:
        result, _ = await measure(cluster, Load(outstanding, seconds, reads, clients=clients))
        return result.answers / result.wall

    async def at_a_follower(seconds: float) -> float:
        result = await cluster.run(Load(1, seconds), (await leader_of(cluster) + 1) % 3)
        return result.answers / result.wall

    return {
        "single-writes": partial(rate, 1),
        "follower": at_a_follower,
        "16-clients": partial(rate, 16, clients=16),
        "256-writes": partial(rate, 256),
        "256-reads": partial(rate, 256, reads=True),
    }


async def with_peak_memory(
    cluster: AnyCluster, action: Callable[[], Awaitable[float]]
) -> tuple[float, float]:
    """Return the action's result, and the most bytes that any one member used meanwhile."""
    pids = [process.pid for process in cluster.processes.values()]
    task, peak = asyncio.ensure_future(action()), 0
    while not task.done():
        peak = max(peak, *await asyncio.to_thread(lambda: [*map(memory_of, pids)]))
        await asyncio.wait([task], timeout=_SAMPLE_INTERVAL)
    return task.result(), peak


def memory_of(pid: int) -> int:
    """Return the resident bytes of a process, plus those that its children do not share with it."""
    total = _bytes_in(Path(f"/proc/{pid}/status"), ["VmRSS"])
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(FileNotFoundError, ProcessLookupError):  # The thread or child has ended.
            for child in children.read_text().split():
                rollup = Path(f"/proc/{child}/smaps_rollup")
                total += _bytes_in(rollup, ["Private_Clean", "Private_Dirty"])
    return total


def _bytes_in(file: Path, fields: Iterable[str]) -> int:
    lines = (line.partition(":") for line in file.read_text().splitlines())
    return sum(1024 * int(value.split()[0]) for name, _, value in lines if name in fields)
