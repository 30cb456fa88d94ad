"""Combines several transports, such as TCP between servers and WebRTC to browser windows.

A peer is connected if any of the transports has a connection to it, and messages use the first
transport that does. The others drop their connection to that peer if they can, and reconnect when
it is needed again.
"""

import sys
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, Protocol

from wraft.transport.common.events import PeerState, PeerStats


class Transport(Protocol):
    """wraft.core's `Transport`, repeated so that the introducer does not depend on the core."""

    max_payload: int

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None: ...

    def send(self, peer: str, payload: bytes) -> bool: ...

    async def stop(self) -> None: ...


class CombinedTransport:
    """Combines transports into one `Transport`, `FencingTransport` and `SelectiveTransport`.

    Each optional method reaches the parts that have it. To avoid needless connections, a part may
    also have `exclude_peers(peers)`, which names the peers that an earlier part reaches, and
    `set_fallback_peers(peers)`, which names those that only other parts reach.

    :param parts: any number of transports that have not been started, in order of preference
    """

    def __init__(self, *parts: Transport) -> None:
        self.parts: Sequence[Transport] = parts
        """The transports, in order of preference."""
        self.max_payload = min((part.max_payload for part in parts), default=sys.maxsize)
        """The size in bytes of the largest message that `send` accepts."""
        self.is_transient = any(getattr(part, "is_transient", False) for part in parts)
        """Whether any part says that its member may leave at any time."""
        self._connected = [frozenset[str]()] * len(parts)
        """The connected peers of each transport. A part need not be hashable."""
        self._senders: dict[str, Callable[[str, bytes], bool]] = {}
        """The `send` of the first transport that has connected each peer."""
        self._peers_changed: Callable[[frozenset[str]], None]
        self._is_superseded = False

    def set_incarnation(
        self, number: int, nonces: tuple[str, ...], superseded: Callable[[], None]
    ) -> None:
        """Set the member's incarnation, before `start`. See wraft.core's `FencingTransport`."""

        def superseded_once() -> None:
            if not self._is_superseded:
                self._is_superseded = True
                superseded()

        for set_incarnation in self._optional("set_incarnation"):
            set_incarnation(number, nonces, superseded_once)

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Connect to some peers only. See wraft.core's `SelectiveTransport`."""
        for choose_peers in self._optional("choose_peers"):
            choose_peers(needed, accept_others=accept_others)

    def observe_limits(self, callback: Callable[[str, int], None]) -> None:
        """Report the size limits of keepers. See wraft.core's `KeepingTransport`."""
        for observe_limits in self._optional("observe_limits"):
            observe_limits(callback)

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        """Start all transports. If one cannot start, stop the others and raise its error."""
        self._peers_changed = peers_changed
        try:
            for number, part in enumerate(self.parts):
                await part.start(node_id, deliver, partial(self._on_peers, number))
        except BaseException:
            await self.stop()
            raise

    def send(self, peer: str, payload: bytes) -> bool:
        """Send a message. Returns False if the peer is not connected or the send queue is full.

        :raises ValueError: the payload is larger than `max_payload`.
        """
        if len(payload) > self.max_payload:
            raise ValueError(
                f"the payload has {len(payload)} bytes, but at most {self.max_payload} are allowed"
            )
        send = self._senders.get(peer)
        return send is not None and send(peer, payload)

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about all peers, from the transport that is used for each."""
        stats: dict[str, PeerStats] = {}
        for stats_of_part in self._optional("stats"):
            for peer, found in stats_of_part().items():
                if peer not in stats or stats[peer].state is not PeerState.CONNECTED:
                    stats[peer] = found
        return dict(sorted(stats.items()))

    async def stop(self) -> None:
        """Stop all transports. Idempotent."""
        for part in self.parts:
            await part.stop()

    def _optional(self, name: str) -> list[Callable[..., Any]]:
        return [getattr(part, name) for part in self.parts if hasattr(part, name)]

    def _on_peers(self, changed: int, peers: frozenset[str]) -> None:
        """Report the peers, and tell the later transports which ones they need not connect to."""
        self._connected[changed] = peers
        before = self._senders.keys()
        parts = list(zip(self.parts, self._connected, strict=True))
        self._senders = {peer: part.send for part, reached in reversed(parts) for peer in reached}
        if before != self._senders.keys():
            self._peers_changed(frozenset(self._senders))
        elsewhere = frozenset[str]()
        for number, part in enumerate(self.parts):
            if number > changed and hasattr(part, "exclude_peers"):
                part.exclude_peers(elsewhere)
            if hasattr(part, "set_fallback_peers"):
                part.set_fallback_peers(frozenset(self._senders) - self._connected[number])
            elsewhere |= self._connected[number]
