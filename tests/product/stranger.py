"""Somebody who has none of the list's invite links, and makes a list to lure people into."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

from tests.product.bot import Bot
from tests.product.versions import Version
from wraft.node import Member
from wraft.transport.common import new_key
from wraft.transport.common.cluster_key import room_id


class Stranger(Bot):
    """Runs an empty list, which claims to succeed the list in a room that an introducer has seen.

    :param seen: the metadata that a view-only link shows, which it copies instead if it has a claim
    """

    def __init__(self, version: Version, victim: str, seen: Mapping[str, bytes]) -> None:
        super().__init__(version, new_key(), print, {})
        self.may_leave = asyncio.Event()
        self._metadata = {"link/earlier": f"{room_id(victim)[:16]}:nobody".encode(), **seen}

    async def run(self, **network: Any) -> None:
        state = self.version.make_state()
        async with Member(state, self.key, **network) as member:
            member.node.admin.bootstrap()
            await member.node.admin.set_metadata(self._metadata)
            await self.may_leave.wait()
