"""A member's underlying components, for apps that measure the cluster or inject faults."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from wraft.core import is_keeper
from wraft.transport.common import CombinedTransport, PeerState

if TYPE_CHECKING:
    from wraft.core import Node
    from wraft.transport.common import Durability
    from wraft.transport.keeper import KeeperTransport
    from wraft.transport.webrtc.browser import BrowserTransport


class Link(NamedTuple):
    """The connection to another member."""

    state: str  # "waiting", "connecting", "connected"
    round_trip: float | None  # seconds, of the last ping; None before the first
    buffered: int  # bytes queued for sending
    via_keeper: bool  # a keeper relays it, because there is no WebRTC connection


class Internals:
    """The type of `FullRoom.internals`. Created by the shell."""

    def __init__(
        self,
        node: Node[Any],
        *,
        transport: BrowserTransport,
        keepers: KeeperTransport | None,
        storage: Any,
        durability: Durability,
        stop: Callable[[], None],
    ) -> None:
        self.durability = str(durability)
        """Where the members in windows store their journals: "disk" or "browser"."""
        self._node = node
        self._stop = stop
        self._transport = transport
        self._relays = () if keepers is None else (keepers,)
        self._storage = storage
        self._reconnect: asyncio.TimerHandle | None = None

    @property
    def storage_used(self) -> int:
        """The size of the journal: bytes on disk, or UTF-16 code units of local storage."""
        return int(self._storage.used)

    @property
    def storage_quota(self) -> int | None:
        """The site's storage quota in the same units; None if the browser does not report it."""
        quota: int | None = self._storage.quota
        return quota

    @property
    def links(self) -> dict[str, Link]:
        """The connections to all other members that are present, by member id."""
        direct = self._transport.stats()
        connected = {peer for peer in direct if direct[peer].state is PeerState.CONNECTED}
        relayed = {peer for relay in self._relays for peer in relay.stats()} - connected
        return {
            peer: Link(str(stats.state), stats.round_trip, stats.buffered, peer in relayed)
            for peer, stats in CombinedTransport(self._transport, *self._relays).stats().items()
            if not is_keeper(peer)
        }

    async def step_down(self) -> str:
        """Transfer leadership from the current leader to another member; return the new leader.

        Raises like `wraft.core.Admin.transfer_leadership`.
        """
        return await self._node.admin.transfer_leadership()

    def drop_link(self, peer: str) -> bool:
        """Drop the connection to `peer`, and return whether there was one. It reconnects."""
        return self._transport.drop(peer) or any(relay.drop(peer) for relay in self._relays)

    def stop(self) -> None:
        """Stop the member cleanly. It remains a voter, and the shell offers to start it again."""
        self._stop()

    def isolate(self, seconds: float) -> None:
        """Close the connections to all other members, and reject new ones for the given time.

        Keepers stay connected. A second call replaces the duration of the first.
        """
        if self._reconnect is not None:
            self._reconnect.cancel()
        self._set_isolated(is_isolated=seconds > 0)
        reconnect = partial(self._set_isolated, is_isolated=False)
        self._reconnect = asyncio.get_running_loop().call_later(seconds, reconnect)

    def _set_isolated(self, *, is_isolated: bool) -> None:
        self._transport.exclude_peers(frozenset(self.links if is_isolated else ()))
        for relay in self._relays:
            relay.pause_relay(is_paused=is_isolated)

    @property
    def isolated_for(self) -> float:
        """Seconds until the member reconnects; 0 if it is not isolated."""
        if self._reconnect is None:
            return 0.0
        return max(0.0, self._reconnect.when() - asyncio.get_running_loop().time())
