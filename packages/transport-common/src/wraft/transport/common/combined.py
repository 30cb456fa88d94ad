"""A transport that combines several, for example TCP among servers and WebRTC to browser windows.

A peer is connected if one of the transports has connected it. Messages take the first one that has.
The others give up their connection to it, if they can, and make it again when it is needed.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Protocol, runtime_checkable

from wraft.transport.common.events import PeerState, PeerStats


class PartTransport(Protocol):
    """What each of the transports must have. See wraft.core's `Transport` and its additions."""

    max_payload: int

    def set_incarnation(
        self,
        number: int,
        nonces: tuple[str, ...],
        superseded: Callable[[], None],
        cloned: Callable[[], None],
    ) -> None:
        """Set the member's incarnation."""

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Connect to some peers only."""

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        """Begin to connect."""

    def send(self, peer: str, payload: bytes) -> bool:
        """Send a message."""

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about the peers."""

    async def stop(self) -> None:
        """Close everything."""


@runtime_checkable
class ExcludingTransport(Protocol):
    """A transport that can leave peers to another one."""

    def exclude_peers(self, peers: frozenset[str]) -> None:
        """Connect to all but these, which are connected otherwise. Replaces an earlier call."""


class CombinedTransport:
    """Has the methods of wraft.core's `Transport`, `FencingTransport` and `SelectiveTransport`.

    :param parts: the transports, which are not started, the preferred one first
    """

    def __init__(self, *parts: PartTransport) -> None:
        self.parts: Sequence[PartTransport] = parts
        """The transports, the preferred one first."""
        self.max_payload = min(part.max_payload for part in parts)
        """Bytes of the largest message that `send` takes."""
        self._connected: dict[PartTransport, frozenset[str]] = {}
        """The connected peers of each transport."""
        self._senders: dict[str, Callable[[str, bytes], bool]] = {}
        """The `send` of the first transport that has connected each peer."""
        self._peers_changed: Callable[[frozenset[str]], None]
        self._is_superseded = False
        self._calls: dict[str, Callable[[PartTransport], None]] = {}
        """What each part was told, for one that comes later."""
        self._start: Callable[[PartTransport], Awaitable[None]] | None = None

    def set_incarnation(
        self,
        number: int,
        nonces: tuple[str, ...],
        superseded: Callable[[], None],
        cloned: Callable[[], None],
    ) -> None:
        """Set the member's incarnation, before `start`. See wraft.core's `FencingTransport`."""

        def superseded_once() -> None:
            if not self._is_superseded:
                self._is_superseded = True
                superseded()

        self._tell(
            "start", lambda part: part.set_incarnation(number, nonces, superseded_once, cloned)
        )

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Connect to some peers only. See wraft.core's `SelectiveTransport`."""
        self._tell("peers", lambda part: part.choose_peers(needed, accept_others=accept_others))

    def _tell(self, what: str, call: Callable[[PartTransport], None]) -> None:
        self._calls[what] = call
        for part in self.parts:
            call(part)

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        """Start all transports. If one cannot start, stop the others and raise its error."""
        self._peers_changed = peers_changed
        self._start = lambda part: part.start(node_id, deliver, partial(self._on_peers, part))
        try:
            for part in self.parts:
                await self._start(part)
        except BaseException:
            await self.stop()
            raise

    async def set_parts(self, *parts: PartTransport) -> None:
        """Go on with these transports: start the new ones, and stop all others."""
        before, self.parts = self.parts, parts
        for part in parts:
            if part not in before:
                for call in self._calls.values():
                    call(part)
                if self._start is not None:
                    await self._start(part)
        if self._start is not None:
            gone = [part for part in before if part not in parts]
            for part in gone:
                self._connected.pop(part, None)
            self._update(parts)
            await asyncio.gather(*(part.stop() for part in gone))

    def peers_of(self, part: PartTransport) -> frozenset[str]:
        """Return the peers that one of the transports has connected."""
        return self._connected.get(part, frozenset())

    def send(self, peer: str, payload: bytes) -> bool:
        """Send a message. False: the peer is not connected, or too much waits already.

        :raises ValueError: the payload has more than `max_payload` bytes.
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
        for part in self.parts:
            for peer, found in part.stats().items():
                if peer not in stats or stats[peer].state is not PeerState.CONNECTED:
                    stats[peer] = found
        return dict(sorted(stats.items()))

    async def stop(self) -> None:
        """Stop all transports. Idempotent."""
        for part in self.parts:
            await part.stop()

    def _on_peers(self, part: PartTransport, peers: frozenset[str]) -> None:
        if part in self.parts:
            self._connected[part] = peers
            self._update(self.parts[self.parts.index(part) + 1 :])

    def _update(self, affected: Sequence[PartTransport]) -> None:
        """Report the peers, and tell these transports which peers they need not connect to."""
        before = self._senders.keys()
        self._senders = {
            peer: part.send for part in reversed(self.parts) for peer in self.peers_of(part)
        }
        if before != self._senders.keys():
            self._peers_changed(frozenset(self._senders))
        elsewhere = frozenset[str]()
        for part in self.parts:
            if part in affected and isinstance(part, ExcludingTransport):
                part.exclude_peers(elsewhere)
            elsewhere |= self.peers_of(part)
