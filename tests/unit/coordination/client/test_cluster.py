"""A program reads, writes and watches keys at any member."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from unittest.mock import AsyncMock

import pytest

from tests.unit.coordination.client.members import alone, three
from wraft.coordination import Conflict, Entry
from wraft.coordination._state.commands import MAX_DELETED
from wraft.core import NoLeader, OutcomeUnknown, Stopped


async def take(events: AsyncIterator[Entry], count: int) -> list[tuple[str, str | None]]:
    """Return the next events of a watch."""
    found = []
    for _ in range(count):
        event = await anext(events)
        found.append((event.key, event.value))
    return found


async def test_a_key_has_a_value_and_a_revision() -> None:
    async with alone() as cluster:
        assert await cluster.get("colour") is None
        revision = await cluster.put("colour", "red", revision=0)
        assert await cluster.get("colour") == "red"
        assert await cluster.entry("colour") == Entry("colour", "red", revision)
        with pytest.raises(Conflict):
            await cluster.put("colour", "blue", revision=0)
        with pytest.raises(Conflict):
            await cluster.delete("colour", revision=99)
        assert await cluster.delete("colour")
        assert not await cluster.delete("colour")
        assert not await cluster.delete("colour", revision=0), "the condition is true"


async def test_a_watch_has_all_changes_after_a_revision() -> None:
    async with three() as members:
        writer, watcher = members.program(0), members.program(1)
        await writer.put("config/a", "before")
        read = await watcher.entries("config/")
        for key, value in (("config/a", "1"), ("other", "1"), ("config/a", "2")):
            await writer.put(key, value)
        events = watcher.watch("config/", after=read.revision)
        assert await take(events, 2) == [("config/a", "1"), ("config/a", "2")]
        following = asyncio.create_task(take(events, 1))
        await writer.delete("config/a")
        assert await following == [("config/a", None)]


async def test_a_watch_begins_now_by_default() -> None:
    async with alone() as cluster:
        await cluster.put("a", "before")
        first = asyncio.create_task(take(cluster.watch(), 1))
        while not first.done():
            await cluster.put("a", "after")
            await asyncio.sleep(0)
        assert await first == [("a", "after")]


async def test_a_watch_ends_with_its_member() -> None:
    async with alone() as cluster:
        following = asyncio.create_task(take(cluster.watch("a", after=0), 1))
        await asyncio.sleep(0)
    with pytest.raises(Stopped):
        await following
    with pytest.raises(Stopped):
        await anext(cluster.watch("a", after=0))


async def test_a_prefix_that_is_deleted_in_part_is_an_unknown_outcome(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with alone() as cluster:
        propose = AsyncMock(side_effect=[NoLeader(""), MAX_DELETED, NoLeader("")])
        monkeypatch.setattr(cluster._connection, "propose", propose)
        with pytest.raises(NoLeader):
            await cluster.delete_prefix("jobs/")
        with pytest.raises(OutcomeUnknown, match="1000 keys were deleted"):
            await cluster.delete_prefix("jobs/")
