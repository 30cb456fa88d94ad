"""An introducer and members in this process, and a check that they leave nothing behind."""

import secrets
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack

import pytest

from tests.headless.transport.members import Member, connected
from tests.unit.transport.common.leftovers import Leftovers
from wraft import introducer
from wraft.introducer import Server
from wraft.transport.common import ConnectionSettings


@pytest.fixture
async def leftovers() -> AsyncIterator[Leftovers]:
    """Fail the test if it leaves a task, file or socket behind."""
    made = Leftovers()
    yield made
    await made.check()


@pytest.fixture
async def server(leftovers: Leftovers) -> AsyncIterator[Server]:
    """A running introducer."""
    async with introducer.serve() as running:
        yield running


@pytest.fixture
def key() -> str:
    return secrets.token_hex(16)


MakeMember = Callable[..., Member]


@pytest.fixture
async def make_member(server: Server, key: str) -> AsyncIterator[MakeMember]:
    """Make members, which are stopped at the end of the test."""
    async with AsyncExitStack() as stack:

        def make(number: int, settings: ConnectionSettings | None = None) -> Member:
            member = Member(str(number) * 16, server.url, key, settings)
            stack.push_async_callback(member.transport.stop)
            return member

        yield make


async def connect(
    make_member: MakeMember, count: int, settings: ConnectionSettings | None = None
) -> list[Member]:
    """Start members, and wait until all are connected."""
    members = [make_member(number + 1, settings) for number in range(count)]
    for member in members:
        await member.start()
    await connected(*members)
    return members
