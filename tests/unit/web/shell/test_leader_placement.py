"""A writer takes the leadership from a distant leader, but leadership does not flap."""

import asyncio
from collections.abc import Sequence
from itertools import cycle, pairwise
from unittest.mock import AsyncMock, Mock

import pytest

from wraft.web._shell.model.leader_placement import LeaderPlacement


async def takeovers(reads: Sequence[float], ping: float) -> list[float]:
    """Write for ten minutes with these delays; return when the page asked for the leadership."""
    times: list[float] = []
    loop, delays = asyncio.get_running_loop(), cycle(reads)
    node = Mock()
    node.admin.confirm_leader = lambda: asyncio.sleep(next(delays))
    node.admin.transfer_leadership = AsyncMock(
        side_effect=lambda *_, **__: times.append(loop.time())
    )
    async with asyncio.TaskGroup() as tasks:
        document = Mock(spawn=tasks.create_task, is_hidden=lambda: False)
        placement = LeaderPlacement(document, node, lambda: asyncio.sleep(ping))
        for _ in range(600):
            placement.poll(node.status())
            await asyncio.sleep(1)
    return times


async def test_takeovers_that_do_not_help_become_rarer() -> None:
    pauses = [later - earlier for earlier, later in pairwise(await takeovers([1.5], 0.04))]
    assert len(pauses) == 4
    assert all(later > 1.5 * earlier for earlier, later in pairwise(pauses))


@pytest.mark.parametrize(
    "reads, ping",
    [([2.1], 0.7), ([1.5, 1.5, 0.1], 0.04), ([0.2], 0.001)],
    ids=["equal lines", "jitter", "unnoticeable"],
)
async def test_the_leader_stays_without_a_clear_gain(reads: list[float], ping: float) -> None:
    assert await takeovers(reads, ping) == []
