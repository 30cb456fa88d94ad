"""A program in the same list as the people, as in docs/how_to/write_a_bot.md."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from operator import attrgetter
from typing import Any

from tests.product.versions import Version
from wraft.core import Config, Node, RaftError
from wraft.core.errors import InvalidState
from wraft.core.memory import MemoryStorage
from wraft.node import Member
from wraft.transport.common import new_node_id


def new_disk() -> dict[str, Any]:
    """Return options that act as a data directory, whose threads cannot run in virtual time."""
    config = Config(voter_priority=0, is_volatile=False)
    return {"storage": MemoryStorage(), "node_id": new_node_id(""), "config": config}


class Bot:
    """A headless member that adds items to the list.

    :param on_saved: called with each text whose addition has been acknowledged
    :param disk: from `new_disk`, or empty for a bot that stores nothing
    :param is_released: otherwise the bot may refuse to start, which protects its disk
    """

    def __init__(
        self,
        version: Version,
        key: str,
        on_saved: Callable[[str], None],
        disk: dict[str, Any],
        *,
        is_released: bool = True,
    ) -> None:
        self.version, self.key = version, key
        self.orders = asyncio.Queue[str | int]()
        """Texts to add. A number makes it modify the state outside a command, a common bug."""
        self._on_saved = on_saved
        self._disk = disk
        self._is_released = is_released

    async def run(self, **network: Any) -> None:
        """Follow orders until cancelled."""
        state = self.version.make_state()
        async with AsyncExitStack() as stack:
            try:
                member = await stack.enter_async_context(
                    Member(state, self.key, **self._disk, **network)
                )
            except InvalidState as error:
                if self._is_released or "_releases" not in str(error):
                    raise
                return
            while True:
                order = await self.orders.get()
                with suppress(RaftError):
                    if isinstance(order, str):
                        await member.node.propose(type(state).add(order))
                        self._on_saved(order)
                    else:
                        await self._meddle(member.node, state, order)

    async def _meddle(self, node: Node[Any], instance: object, route: int) -> None:
        items_of = attrgetter(self.version.items)
        if route == 0:
            (await node.read(items_of)).clear()
        elif route == 1:
            items_of(node.state).clear()
        elif route == 2:
            items_of(instance).clear()
        else:
            node.observe_state(lambda: items_of(node.state).clear())
            node.observe_applied(lambda *_: items_of(instance).clear())
