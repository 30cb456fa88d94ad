"""The parts below a member, for an app that measures the cluster or injects faults."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from wraft.core.interfaces import FencingTransport, SelectiveTransport

if TYPE_CHECKING:
    from wraft.core import Node, NodeId, Transport
    from wraft.transport.common.cluster_key import Durability
    from wraft.transport.webrtc.browser.transport import BrowserTransport

MAX_MESSAGES: Final = 4096
"""Messages stored while frozen. Later ones are lost, as they may be in any network."""


class Link(NamedTuple):
    """The link to another member."""

    state: str  # "waiting", "connecting", "connected"
    round_trip: float | None  # seconds, of the last ping; None before the first
    buffered: int  # bytes that wait to be sent


class Internals:
    """`FullRoom.internals`. The shell makes it."""

    def __init__(
        self,
        node: Node[Any, Any],
        *,
        freezable: FreezableTransport,
        transport: BrowserTransport,
        storage: Any,
        durability: Durability,
        stop: Callable[[], None],
    ) -> None:
        self.durability = str(durability)
        """Where the members in windows store their journals: "disk" or "browser"."""
        self._node = node
        self._stop = stop
        self._freezable = freezable
        self._transport = transport
        self._storage = storage
        self._thaw: asyncio.TimerHandle | None = None

    @property
    def storage_used(self) -> int:
        """The size of the journal: bytes on disk, or UTF-16 code units of local storage."""
        return int(self._storage.used)

    @property
    def storage_quota(self) -> int | None:
        """What this site may store, in the same units; None if the browser does not say."""
        quota: int | None = self._storage.quota
        return quota

    @property
    def links(self) -> dict[str, Link]:
        """The links to all other members that are connected to the introducer, by member."""
        return {
            peer: Link(str(stats.state), stats.round_trip, stats.buffered)
            for peer, stats in self._transport.stats().items()
        }

    async def paths(self) -> Mapping[str, str]:
        """How each connected member is reached: "direct" or "relayed".

        Members of which the browser does not say it are missing. A call takes a few milliseconds.
        """
        return {peer: str(path) for peer, path in (await self._transport.paths()).items()}

    async def step_down(self) -> str:
        """Transfer the leadership from the current leader to another member; return the new leader.

        Raises as `wraft.core.Admin.transfer_leadership`.
        """
        return await self._node.admin.transfer_leadership()

    def drop_link(self, peer: str) -> bool:
        """Break the link to `peer`, and return whether there was one. The members reconnect."""
        return self._transport.drop(peer)

    def stop(self) -> None:
        """Stop the member cleanly. It remains a voter, and the shell offers to start it again."""
        self._resume()  # while its clock stands still, it would wait forever for its successor
        self._stop()

    def freeze(self, seconds: float) -> None:
        """Freeze the member for this time: it receives and sends nothing, and its clock stops.

        The window and the links continue. A second call replaces the time of the first.
        """
        self._freezable.freeze()
        if self._thaw is not None:
            self._thaw.cancel()
        self._thaw = asyncio.get_running_loop().call_later(seconds, self._resume)

    @property
    def frozen_for(self) -> float:
        """Seconds until the member continues; 0 if it is not frozen."""
        if self._thaw is None:
            return 0.0
        return max(0.0, self._thaw.when() - asyncio.get_running_loop().time())

    def _resume(self) -> None:
        if self._thaw is not None:
            self._thaw.cancel()
            self._thaw = None
        self._freezable.resume()


class FreezableTransport:
    """A `wraft.core.Transport` around another one. Give `clock` to the node as well.

    A frozen member looks like a stopped process (SIGSTOP): it receives and sends nothing, and its
    clock stands still. Afterwards it gets all messages that arrived meanwhile. The connections stay
    up, because the transport below still answers their pings.

    :param clock: seconds, monotonic
    """

    def __init__(self, transport: Transport, clock: Callable[[], float]) -> None:
        self.max_payload = transport.max_payload
        self._transport = transport
        self._clock = clock
        self._frozen_at: float | None = None
        self._messages: list[tuple[NodeId, bytes]] = []
        self._peers: frozenset[NodeId] | None = None
        self._deliver: Callable[[NodeId, bytes], None]
        self._peers_changed: Callable[[frozenset[NodeId]], None]

    @property
    def frozen(self) -> bool:
        """Whether the member is frozen."""
        return self._frozen_at is not None

    def clock(self) -> float:
        """The member's time, which stands still while it is frozen."""
        return self._clock() if self._frozen_at is None else self._frozen_at

    def freeze(self) -> None:
        """Freeze the member; idempotent."""
        if self._frozen_at is None:
            self._frozen_at = self._clock()

    def resume(self) -> None:
        """Let the member continue, and deliver what arrived meanwhile; idempotent."""
        if self._frozen_at is None:
            return
        self._frozen_at = None
        messages, self._messages = self._messages, []
        for peer, payload in messages:
            self._deliver(peer, payload)
        peers, self._peers = self._peers, None
        if peers is not None:
            self._peers_changed(peers)

    def set_incarnation(
        self, number: int, nonces: tuple[str, ...], superseded: Callable[[], None]
    ) -> None:
        """See `FencingTransport`. A superseded member stops even while it is frozen."""
        if isinstance(self._transport, FencingTransport):
            self._transport.set_incarnation(number, nonces, superseded)

    def choose_peers(self, needed: frozenset[NodeId] | None, *, accept_others: bool) -> None:
        """See `SelectiveTransport`."""
        if isinstance(self._transport, SelectiveTransport):
            self._transport.choose_peers(needed, accept_others=accept_others)

    async def start(
        self,
        node_id: NodeId,
        deliver: Callable[[NodeId, bytes], None],
        peers_changed: Callable[[frozenset[NodeId]], None],
    ) -> None:
        """See `wraft.core.Transport`."""
        self._deliver, self._peers_changed = deliver, peers_changed
        await self._transport.start(node_id, self._on_message, self._on_peers)

    def send(self, peer: NodeId, payload: bytes) -> bool:
        """See `wraft.core.Transport`. False while frozen."""
        return self._frozen_at is None and self._transport.send(peer, payload)

    async def stop(self) -> None:
        """See `wraft.core.Transport`."""
        await self._transport.stop()
        self._messages.clear()

    def _on_message(self, peer: NodeId, payload: bytes) -> None:
        if self._frozen_at is None:
            self._deliver(peer, payload)
        elif len(self._messages) < MAX_MESSAGES:
            self._messages.append((peer, payload))

    def _on_peers(self, peers: frozenset[NodeId]) -> None:
        if self._frozen_at is None:
            self._peers_changed(peers)
        else:
            self._peers = peers
