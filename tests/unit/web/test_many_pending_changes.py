"""One more pending change costs the same however many are waiting."""

import asyncio
import sys
from collections.abc import AsyncIterator
from typing import Any

import pytest
from msgspec import Struct

from tests.unit.web.fake_page import FakePage
from tests.unit.web.member_room import make_member
from wraft.core import Context, Node, Refused, command
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.web._shell.session.room import MemberRoom

pytestmark = pytest.mark.anyio


class Tally(Struct):
    total: int = 0

    @command
    def add(self, context: Context, amount: int) -> None:
        self.total += amount
        if amount < 0:
            raise Refused("No.")


@pytest.fixture
async def room(html: FakePage) -> AsyncIterator[MemberRoom]:
    """A room that is offline."""
    storage, transport = MemoryStorage(), MemoryNetwork().transport()
    node: Node[Any] = Node(Tally(), node_id="a" * 16, storage=storage, transport=transport)
    async with node:
        yield make_member(html, node)


async def lines_of_one_change(room: MemberRoom, waiting: int) -> int:
    """Count the lines of Python that run to add and show a change."""
    while len(room.changes) < waiting:
        room.do.add(1)
    assert room.optimistic_state.total == waiting
    await asyncio.sleep(0)
    lines = 0

    def count(*_: object) -> Any:
        nonlocal lines
        lines += 1
        return count

    before = sys.gettrace()
    sys.settrace(count)
    try:
        room.do.add(1)
        total = room.optimistic_state.total
    finally:
        sys.settrace(before)
    assert total == waiting + 1
    return lines


async def test_the_work_does_not_grow(room: MemberRoom) -> None:
    few = await lines_of_one_change(room, 10)
    assert await lines_of_one_change(room, 1000) < 1.5 * few


async def test_a_state_does_not_change_under_the_handler_that_has_read_it(room: MemberRoom) -> None:
    room.do.add(1)
    before = room.optimistic_state
    room.do.add(1)
    assert (room.optimistic_state.total, before.total) == (2, 1)


async def test_a_refused_change_leaves_no_trace(room: MemberRoom) -> None:
    for amount, total in (1, 1), (-5, 1), (2, 3):
        room.do.add(amount)
        assert room.optimistic_state.total == total
        await asyncio.sleep(0)
