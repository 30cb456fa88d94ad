"""Members in this process that serve clients over TCP."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any

from tests.unit.core.cluster import QUICK
from tests.unit.node.store import Store
from tests.waiting import eventually
from wraft.core import State
from wraft.core.memory import MemoryStorage
from wraft.node import ALL_RIGHTS, Client, Member
from wraft.transport.tcp import TcpTransport

KEY = "0123456789abcdef" * 2
ID = "a" * 16


class Members:
    """A cluster. Each member can be stopped individually."""

    def __init__(self) -> None:
        self.members: list[Member[Any]] = []
        self.addresses: list[str] = []
        self.token = ""
        """It has all rights."""
        self._stacks: list[AsyncExitStack] = []

    async def add(self, state: State) -> None:
        """Start a member. The first one starts the cluster."""
        transport = TcpTransport(KEY, listen="127.0.0.1:0", join=self.addresses)
        member = Member(state, KEY, transport=transport)
        stack = AsyncExitStack()
        await stack.enter_async_context(member)
        if not self.members:
            member.node.admin.bootstrap()
        self._stacks.append(stack)
        self.members.append(member)
        self.addresses.append(f"127.0.0.1:{transport.port}")

    async def stop(self, number: int) -> None:
        """Stop a member."""
        await self._stacks[number].aclose()

    async def close(self) -> None:
        """Stop all members."""
        for stack in self._stacks:
            await stack.aclose()

    def client(self, number: int = 0, **options: Any) -> Client[Store]:
        """Make a client that knows one member."""
        return Client(Store, self.addresses[number], self.token, **options)


@asynccontextmanager
async def cluster(size: int = 1, state: Callable[[], State] = Store) -> AsyncIterator[Members]:
    """Run a complete cluster."""
    members = Members()
    try:
        for _ in range(size):
            await members.add(state())
        await eventually(
            lambda: all(len(member.node.status().voters) == size for member in members.members)
        )
        members.token = await members.members[0].tokens.create(ALL_RIGHTS)
        yield members
    finally:
        await members.close()


@asynccontextmanager
async def member_at(address: str, storage: MemoryStorage) -> AsyncIterator[Member[Any]]:
    async with Member(
        Store(), KEY, listen=address, storage=storage, node_id=ID, config=QUICK
    ) as member:
        yield member
