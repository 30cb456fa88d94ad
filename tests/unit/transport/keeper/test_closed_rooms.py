"""After a new link, a keeper has only a mark of the old one."""

import asyncio
import sqlite3
from contextlib import closing

import pytest
from msgspec.structs import replace

from tests.unit.core.kept_cluster import Items
from tests.unit.transport.keeper.keepers import Room, TappedKeeper, look_at
from tests.waiting import eventually
from wraft.core import OperationRefused, Viewer
from wraft.keeper._sqlite import FILE_NAME
from wraft.keeper._stored_copy import COPY_BYTES
from wraft.transport.keeper import SourceStatus, follow, frames, view_key_of
from wraft.transport.keeper.native import NativePlatform

pytestmark = pytest.mark.real_clock


def stored_rows(keeper: TappedKeeper) -> tuple[int, ...]:
    query = "SELECT (SELECT count(*) FROM keeper_entries), (SELECT count(*) FROM keeper_chunks)"
    with closing(sqlite3.connect(keeper.folder / FILE_NAME)) as connection:
        return tuple(connection.execute(query).fetchone())


async def test_a_mark_replaces_the_copy_and_nobody_starts_another_one(room: Room) -> None:
    room.config = replace(room.config, snapshot_entries=4, trailing_entries=0)
    keeper = await room.add_keeper()
    async with room.visit("ann", bootstrap=True) as ann:
        await ann.keep()
        while not all(stored_rows(keeper)):
            await ann.node.propose("milk")
    (before,) = await look_at(room.transport())
    assert before.keeper_id
    await room.transport().close_room(60)
    assert keeper.server.statistics().stored_bytes == COPY_BYTES
    assert stored_rows(keeper) == (0, 0)
    await keeper.stop()
    await keeper.start()

    async with room.visit("eve", bootstrap=True) as eve:
        await eventually(lambda: "replaced by a new one" in eve.error)
        with pytest.raises(OperationRefused, match="replaced by a new one"):
            await eve.keep(replace=True)
        seen = len(keeper.traffic)
        (connection,) = eve.transport._running().keepers  # as a changed program would
        connection.send(frames.Delete(before.keeper_id))
        connection.send(frames.Create())
        await eventually(lambda: frames.encode_frame(frames.Create()) in keeper.traffic[seen:])
    (after,) = await look_at(room.transport())
    assert (after.is_closed, after.keeper_id) == (True, None)


async def test_a_viewer_learns_that_its_link_was_replaced(room: Room) -> None:
    await room.begin("milk")
    platform, reports = NativePlatform(), [SourceStatus()]
    key, urls = await view_key_of(room.key, platform), [room.keepers[0].url]
    task = asyncio.create_task(follow(Viewer(Items()), key, urls, platform, report=reports.append))
    await eventually(lambda: reports[-1].has_data)
    await room.transport().close_room(60)
    await eventually(lambda: reports[-1].is_replaced)
    task.cancel()
    await asyncio.wait([task])


async def test_a_silent_keeper_is_an_error(room: Room) -> None:
    await (await room.add_keeper()).stop()
    with pytest.raises(OperationRefused, match="does not answer"):
        await room.transport().close_room(0.05)
