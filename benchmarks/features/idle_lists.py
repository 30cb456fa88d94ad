"""What open, idle lists cost a keeper if their windows send every heartbeat."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from time import perf_counter
from typing import Final

from benchmarks.features.cases import Cases, Sizes
from benchmarks.keeper import OpenLists, running, watch

_LISTS_PER_SECOND: Final = 400


@asynccontextmanager
async def idle_lists(sizes: Sizes, data: Path) -> AsyncIterator[Cases]:
    """Run a keeper, and the leaders of its lists."""

    async def cores(seconds: float) -> float:
        """Scale to one heartbeat per list and second, so that a keeper gains nothing by lagging."""
        leaders.replies, started = 0, perf_counter()
        cost = await watch(process, max(seconds, 2))
        return cost.cores * sizes.lists * (perf_counter() - started) / leaders.replies

    with running(str(data), sizes.lists) as process:
        leaders = OpenLists(process.port, sizes.lists, sizes.lists / _LISTS_PER_SECOND)
        leaders.may_go_quiet = False
        async with asyncio.TaskGroup() as group:
            task = group.create_task(leaders.run())
            await leaders.all_open.wait()
            await asyncio.sleep(2)  # Each connection first asks for the size of its copy.
            yield {"keeper": cores}
            task.cancel()
