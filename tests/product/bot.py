"""A program in the same list as the people, as in docs/how_to/write_a_bot.md."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from tests.product.versions import Version
from wraft.core import RaftError
from wraft.node import Member


class Bot:
    """:param on_saved: called with each text whose addition has been acknowledged"""

    def __init__(self, version: Version, key: str, on_saved: Callable[[str], None]) -> None:
        self.version, self.key = version, key
        self.orders = asyncio.Queue[str]()
        """Texts to add. An empty one makes it modify what it has read, which is a common bug."""
        self._on_saved = on_saved

    async def run(self, **network: Any) -> None:
        """Follow orders until cancelled."""
        state = self.version.make_state()
        is_todo = self.version.app == "todo"
        async with Member(state, self.key, **network) as member:
            while True:
                text = await self.orders.get()
                with suppress(RaftError):
                    if text:
                        await member.node.propose(type(state).add(text))
                        self._on_saved(text)
                    else:
                        items = await member.node.read(lambda s: s.todos if is_todo else s.slots)
                        items.clear()
