"""A program reads and writes keys at any member."""

from __future__ import annotations

from unittest.mock import AsyncMock

import pytest

from tests.unit.coordination.client.members import alone, client_of, member
from wraft.coordination import Conflict, Entry
from wraft.coordination._state import MAX_DELETED, MAX_KEY_BYTES
from wraft.core import NoLeader, OutcomeUnknown, Refused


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


async def test_a_client_can_read_the_longest_key_that_it_can_write() -> None:
    async with member() as node, client_of(node) as (cluster, _):
        key = "k" * MAX_KEY_BYTES
        await cluster.put(key, "1")
        assert await cluster.get(key) == "1"
        with pytest.raises(Refused, match="the limit is 32,000"):
            await cluster.put(key + "k", "1")
