"""The parts below the member in this window, for apps that show or test them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, Protocol

from wraft.web.app import Link

if TYPE_CHECKING:
    from wraft.core import Node
    from wraft.transport.common.cluster_key import Durability
    from wraft.transport.webrtc import PeerStats
    from wraft.web.runtime.freezable_transport import FreezableTransport
    from wraft.web.storage.storage_choice import MemberStorage


class Links(Protocol):
    """The part of `BrowserTransport` that is used."""

    def stats(self) -> dict[str, PeerStats]: ...
    def drop(self, peer: str) -> bool: ...
    async def paths(self) -> Mapping[str, str]: ...


class WindowInternals:
    """A `wraft.web.app.Internals`, which documents the methods.

    :param stop: stops the member
    """

    def __init__(
        self,
        node: Node[Any, Any],
        *,
        freezable: FreezableTransport,
        transport: Links,
        storage: MemberStorage,
        durability: Durability,
        stop: Callable[[], None],
    ) -> None:
        self.durability = str(durability)
        self._node = node
        self._stop = stop
        self._freezable = freezable
        self._transport = transport
        self._storage = storage
        self._thaw: asyncio.TimerHandle | None = None

    @property
    def storage_used(self) -> int:
        """The size of the journal."""
        return self._storage.used

    @property
    def storage_quota(self) -> int | None:
        """What this site may store."""
        return self._storage.quota

    @property
    def links(self) -> dict[str, Link]:
        """The links by member."""
        return {
            peer: Link(str(stats.state), stats.round_trip, stats.buffered)
            for peer, stats in self._transport.stats().items()
        }

    async def paths(self) -> Mapping[str, str]:
        """How each connected member is reached."""
        return {peer: str(path) for peer, path in (await self._transport.paths()).items()}

    async def step_down(self) -> str:
        """Transfer the leadership."""
        return await self._node.admin.transfer_leadership()

    def drop_link(self, peer: str) -> bool:
        """Break a link."""
        return self._transport.drop(peer)

    def stop(self) -> None:
        """Stop the member cleanly."""
        self._resume()  # while its clock stands still, it would wait forever for its successor
        self._stop()

    def freeze(self, seconds: float) -> None:
        """Freeze the member for this time."""
        self._freezable.freeze()
        if self._thaw is not None:
            self._thaw.cancel()
        self._thaw = asyncio.get_running_loop().call_later(seconds, self._resume)

    @property
    def frozen_for(self) -> float:
        """Seconds until the member continues."""
        if self._thaw is None:
            return 0.0
        return max(0.0, self._thaw.when() - asyncio.get_running_loop().time())

    def _resume(self) -> None:
        if self._thaw is not None:
            self._thaw.cancel()
            self._thaw = None
        self._freezable.resume()
