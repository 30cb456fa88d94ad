"""Links between clients and members of this process. They break again and again."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from random import Random
from typing import Any

from wraft.core import Node
from wraft.node import ALL_RIGHTS
from wraft.node._service.client_server import ClientServer
from wraft.node._service.rights import Caller

OPERATOR = Caller("", "a test", ALL_RIGHTS)


async def _take_no_request(_request: bytes, _caller: Caller) -> None:
    raise AssertionError("only commands send requests")


class MemoryLink:
    """One end of a link. Messages arrive in order, until one end closes it."""

    other: MemoryLink
    on_message: Callable[[bytes], None]
    on_ended: Callable[[str], None]

    def __init__(self) -> None:
        self.is_open = True

    def send(self, message: bytes) -> bool:
        if self.is_open:
            asyncio.get_running_loop().call_soon(self.other._receive, message)
        return self.is_open

    def close(self, reason: str) -> None:
        if self.is_open:
            self.is_open = False
            asyncio.get_running_loop().call_soon(self.other._end, reason)

    def _receive(self, message: bytes) -> None:
        if self.is_open:
            self.on_message(message)

    def _end(self, reason: str) -> None:
        if self.is_open:
            self.is_open = False
            self.on_ended(reason)


class MemoryConnector:
    """Connects a client to one node after the other."""

    def __init__(self, nodes: Sequence[Node[Any]], rng: Random, caller: Caller = OPERATOR) -> None:
        self._caller = caller
        self.connections = 0
        self._servers = []
        for node in nodes:
            self._servers.append(ClientServer(_take_no_request))
            self._servers[-1].start(node, ())
        self._rng = rng
        self._link: MemoryLink | None = None

    async def connect(
        self, on_message: Callable[[bytes], None], on_ended: Callable[[str], None]
    ) -> MemoryLink:
        """See `Connector`."""
        client, member = MemoryLink(), MemoryLink()
        client.other, member.other = member, client
        client.on_message, client.on_ended = on_message, on_ended
        served = self._rng.choice(self._servers).serve(member, self._caller)
        member.on_message, member.on_ended = served.on_message, lambda _: served.on_closed()
        self._link = client
        self.connections += 1
        return client

    def break_link(self) -> None:
        """Lose the connection, and all messages that are in flight."""
        if self._link is not None and self._link.is_open:
            self._link._end("it broke")
            self._link.other._end("it broke")
