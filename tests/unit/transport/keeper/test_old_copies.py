"""A recovered cluster accepts no writes while a keeper still has the old one."""

from contextlib import nullcontext
from unittest.mock import patch

import pytest

from tests.unit.core.kept_cluster import Items
from tests.unit.transport.keeper.keepers import Room, Visit, id_of, watch
from tests.waiting import eventually
from wraft.core import Unavailable
from wraft.core.memory import MemoryStorage
from wraft.core.recovery import force_new_cluster, restore_backup
from wraft.core.unstable import Level, describe_fault_tolerance

pytestmark = pytest.mark.real_clock

WITH_LOG = "restored with a log"


async def recover(room: Room, how: str, *, await_voters: bool = False) -> None:
    """Recover Ann's list, which lacks an item that the keeper has."""
    await room.begin("milk")
    async with room.visit("ann") as ann:
        with (
            patch.object(Items, "snapshot", side_effect=ValueError)
            if how == WITH_LOG
            else nullcontext()
        ):
            backup = await ann.node.admin.backup()
    await room.add("bob", "lost")
    ann_id = id_of("ann")
    if how == "forced":
        await force_new_cluster(
            room.storages["ann"], ann_id, others_are_lost=True, await_voters=await_voters
        )
        return
    if how == "restored twice":
        room.storages["ann"] = MemoryStorage()
        await restore_backup(backup, lambda: room.storages["ann"], ann_id)
        async with room.visit("ann") as ann:
            await ann.keep(replace=True)
            await ann.node.propose("lost")
    room.storages["ann"] = MemoryStorage()
    await restore_backup(backup, lambda: room.storages["ann"], ann_id, await_voters=await_voters)


async def refusal_of(member: Visit) -> str:
    with pytest.raises(Unavailable) as refused:
        await member.node.propose("early", timeout=0.3)
    return str(refused.value)


@pytest.mark.parametrize("how", ["forced", "restored", "restored twice", WITH_LOG])
async def test_writes_wait_until_the_old_copy_is_replaced(room: Room, how: str) -> None:
    await recover(room, how)
    async with room.visit("ann") as ann:
        await eventually(lambda: ann.transport.keepers[0].keeper_id)
        await eventually(lambda: ann.node.status().peers.old_copies)
        assert "keep(replace=True)" in await refusal_of(ann)
        assert describe_fault_tolerance(ann.node.status()).level is Level.HALTED
        async with watch(room) as watcher:
            await watcher.sees("milk", "lost")  # Nothing has deleted it.
        await ann.keep(replace=True)
        await ann.node.propose("eggs")
        items = ann.items
    assert items[0] == "milk"
    async with watch(room) as watcher:
        await watcher.sees(*items)
    assert await room.add("cy", "tea") == [*items, "tea"]


@pytest.mark.parametrize("how", ["forced", "restored"])
async def test_awaiting_voters_includes_keepers_that_are_down(room: Room, how: str) -> None:
    await recover(room, how, await_voters=True)
    await room.keepers[0].stop()
    async with room.visit("ann") as ann:
        assert "until more members vote" in await refusal_of(ann)
        await room.keepers[0].start()
        await ann.keep(replace=True)
        assert "eggs" in await ann.node.propose("eggs")
