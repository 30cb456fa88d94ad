"""Freezes a member without its window, to test how the cluster copes.

To the other members it looks like a stopped process (SIGSTOP): it receives and sends nothing, and
its clock stands still. Afterwards it gets the messages that arrived meanwhile, all at once. The
links stay up, because the transport below still answers their pings.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from wraft.core import FencingTransport, SelectiveTransport

if TYPE_CHECKING:
    from wraft.core import NodeId, Transport

MAX_MESSAGES: Final = 4096
"""Messages stored while frozen. Later ones are lost, as they may be in any network."""


class FreezableTransport:
    """A `wraft.core.Transport` around another one. Give `clock` to the node as well.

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
        """See `wraft.core.FencingTransport`. A superseded member stops even while it is frozen."""
        if isinstance(self._transport, FencingTransport):
            self._transport.set_incarnation(number, nonces, superseded)

    def choose_peers(self, needed: frozenset[NodeId] | None, *, accept_others: bool) -> None:
        """See `wraft.core.SelectiveTransport`."""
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
