"""Moves a client that writes a lot to the leader, which saves two messages per batch.

The client keeps using its member until the leader has welcomed it on a second connection, so a
leader that it cannot reach delays no call. Clients that only read or watch stay where they are,
which spreads their load over the members.
"""

import asyncio
import logging
from collections.abc import Callable
from typing import Final, Protocol, runtime_checkable

from msgspec import DecodeError

from wraft.core.unstable import resolve
from wraft.node._client.batches import Batches
from wraft.node._client.reconnection import Link, Reconnection
from wraft.node._service.messages import Connection, LeaderChanged, Welcome, decode_from_member

_INTERVAL: Final = 0.25
_BUSY: Final = 8
"""The batches per `_INTERVAL` from which a move is worth its handshake."""
_PAUSE: Final = (5.0, 600.0)
"""Seconds from one attempt to the next. The pause doubles while the leader is the same, even if the
move succeeded, because the client may have had a reason to leave again."""
_CONNECT_TIMEOUT: Final = 10.0
_DRAIN_TIMEOUT: Final = 0.5
"""Seconds for which new commands may wait for those in flight."""

_log = logging.getLogger("wraft.node")


@runtime_checkable
class _Router(Protocol):
    """A `Connector` that can reach a particular member."""

    async def connect_to(
        self, member: str, on_message: Callable[[bytes], None], on_ended: Callable[[str], None], /
    ) -> Connection: ...


@runtime_checkable
class _Identified(Protocol):
    """A `Connection` that knows the member at its other end."""

    peer: str


class LeaderAffinity:
    """Decides when a client moves to the leader, and moves it.

    :param accepts: whether the client may use the member that has sent this `Welcome`
    """

    def __init__(
        self, reconnection: Reconnection, batches: Batches, accepts: Callable[[Welcome], bool]
    ) -> None:
        self._reconnection = reconnection
        self._batches = batches
        self._accepts = accepts
        self._tried = ""
        """The leader of the latest attempt."""
        self._tried_at = -float("inf")
        self._pause = _PAUSE[0]

    async def follow(self, leader: str) -> None:
        """Return when the client uses `leader`, or never can. Cancel this if its member is lost."""
        router, link = self._reconnection.connector, self._reconnection.link
        if link is None or not isinstance(router, _Router):
            return
        if not isinstance(link.connection, _Identified) or link.connection.peer == leader:
            return
        clock = asyncio.get_running_loop().time
        while True:
            answers = self._batches.answers
            await asyncio.sleep(_INTERVAL)
            is_same = leader == self._tried
            pause = self._pause if is_same else _PAUSE[0]
            if self._batches.answers - answers < _BUSY or clock() < self._tried_at + pause:
                continue
            self._tried, self._tried_at = leader, clock()
            self._pause = min(2 * pause, _PAUSE[1]) if is_same else pause
            try:
                await self._move(router, leader)
            except OSError as error:  # also a TimeoutError
                _log.info("the client cannot move to the leader: %s", str(error) or "no answer")
            else:
                return

    async def _move(self, router: _Router, leader: str) -> None:
        link = Link()
        is_suitable: asyncio.Future[bool] = asyncio.get_running_loop().create_future()

        def on_message(message: bytes) -> None:
            link.on_message(message)
            if not is_suitable.done() and (verdict := self._judge(message, leader)) is not None:
                is_suitable.set_result(verdict)

        link.ended.add_done_callback(lambda _: resolve(is_suitable, False))
        async with asyncio.timeout(_CONNECT_TIMEOUT):
            link.connection = await router.connect_to(leader, on_message, link.end)
        try:
            link.send(self._reconnection.hello)
            async with asyncio.timeout(_CONNECT_TIMEOUT):
                if not await is_suitable:
                    raise ConnectionError("it does not serve this client as the leader")
            # A batch that changes members cannot be renewed if its session has expired.
            async with asyncio.timeout(_DRAIN_TIMEOUT):
                await self._batches.drain()
            if link.ended.done():
                raise ConnectionError(link.ended.result())
        except BaseException:
            link.close()
            raise
        self._batches.on_lost()  # What was held back is for the leader.
        self._reconnection.adopt(link)

    def _judge(self, message: bytes, leader: str) -> bool | None:
        """Return whether to move to the sender of a reply to `Hello`, or None if more must come."""
        try:
            reply = decode_from_member(message)
        except DecodeError:
            return False
        if isinstance(reply, Welcome):
            return None if self._accepts(reply) else False
        return isinstance(reply, LeaderChanged) and reply.leader == leader
