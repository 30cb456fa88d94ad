"""Members that are stopped at the end of a test, and leave nothing behind."""

from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack
from typing import Any

import pytest

from tests.unit.transport.common.leftovers import Leftovers
from tests.unit.transport.tcp.members import Member

StartMember = Callable[..., Any]


@pytest.fixture
async def start() -> AsyncIterator[StartMember]:
    """Start members: `await start(1, join=...)`."""
    leftovers = Leftovers()
    async with AsyncExitStack() as stack:

        async def start(number: int | str, *, incarnation: int = 0, **options: Any) -> Member:
            member = Member(number, **options)
            if incarnation:
                member.count_incarnation(incarnation)
            stack.push_async_callback(member.transport.stop)
            await member.start()
            return member

        yield start
    await leftovers.check()
