"""Relays connections through a keeper, for members that cannot connect directly.

The member with the smaller id *offers* a channel with a random nonce, and the other one *accepts*
with a second nonce. The key of each direction comes from the cluster key, the sender, the receiver
and both nonces. Each frame has a number, which is its nonce for AES-GCM. So a keeper cannot forge a
frame, reflect it, redirect it to a third member, or replay it, even on a later channel.

Offers are not authenticated, but a forged one only opens a channel on which nothing arrives. A
channel ends if it loses a frame, which makes it ordered and reliable, as `PeerProtocol` requires.
"""

import os
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Final

import msgspec

from wraft.transport.common import LossReason
from wraft.transport.common.cipher import Cipher
from wraft.transport.common.fencing import Recency
from wraft.transport.common.peer_protocol import LOW_THRESHOLD, Channel, PeerProtocol
from wraft.transport.common.peer_table import PeerTable
from wraft.transport.keeper import frames
from wraft.transport.keeper._connection import KeeperConnection
from wraft.transport.keeper._sealing import Forged

# The data of a `frames.Relay` are one of these bytes, a nonce, and the rest.
_OFFER: Final = b"\x01"
"""With the sender's nonce."""
_ACCEPT: Final = b"\x02"
"""With the receiver's nonce, and then the sender's."""
_DATA: Final = b"\x03"
"""With the receiver's nonce, the number of the frame, and its ciphertext."""

_NONCE_BYTES: Final = 16
_NUMBER_BYTES: Final = 12
_TAG_BYTES: Final = 16
_MAX_HANDSHAKES: Final = 64
"""Offers sent or accepted per keeper and round, because a keeper can invent peers and offers. The
others wait for a later round."""


class RelayChannel:
    """One end of a relayed channel. Implements `ClosableChannel` and `PeerSession`."""

    def __init__(
        self,
        keeper: KeeperConnection,
        own: tuple[str, bytes],
        other: tuple[str, bytes],
        *,
        derive: Callable[[bytes], Cipher],
        make_protocol: Callable[[str, Channel], PeerProtocol],
        on_closed: Callable[[], object],
    ) -> None:
        """`own` and `other` are the id and the nonce of each end."""
        self.keeper = keeper
        self.nonce = own[1]
        self.peer, self.peer_nonce = other
        self.peer_connection = keeper.peers[self.peer]
        self.protocol = make_protocol(self.peer, self)
        self.receive: Callable[[bytes], None] = self.protocol.receive
        self._sending = derive(msgspec.msgpack.encode(("wraft keeper relay 1", own, other)))
        self._receiving = derive(msgspec.msgpack.encode(("wraft keeper relay 1", other, own)))
        self._on_closed = on_closed
        self._is_closed = False
        self._sent = self._received = self._buffered = 0

    @property
    def connection(self) -> RelayChannel:
        return self

    def transmit(self, frame: bytes) -> bool:
        size = len(frame) + _NUMBER_BYTES
        if self._is_closed or not self.keeper.enqueue(size, partial(self._seal, frame, size)):
            return False
        self._buffered += size
        return True

    def buffered(self) -> int:
        return self._buffered

    def close(self) -> None:
        """Close the channel. Frames that are already queued are still sent."""
        self._is_closed = True
        self._on_closed()

    async def on_data(self, data: bytes) -> None:
        """Handle a numbered frame.

        :raises Forged: it is not authentic, or is a replay
        """
        number, sealed = data[:_NUMBER_BYTES], data[_NUMBER_BYTES:]
        if len(sealed) < _TAG_BYTES or int.from_bytes(number) < self._received:
            raise Forged
        opened = await self._receiving.decrypt([(number, sealed, b"")])
        if opened is None:
            raise Forged
        if int.from_bytes(number) > self._received:
            self.protocol.end(LossReason.CLOSED, "the keeper has dropped a frame")
        elif not self._is_closed:
            self._received += 1
            self.receive(opened[0])

    async def _seal(self, frame: bytes, size: int) -> frames.Relay:
        number = self._sent.to_bytes(_NUMBER_BYTES)
        self._sent += 1
        [sealed] = await self._sending.encrypt([(number, frame, b"")])
        self._buffered -= size
        if self._buffered <= LOW_THRESHOLD < self._buffered + size:
            self.protocol.on_drained()
        return frames.Relay(self.peer, _DATA + self.peer_nonce + number + sealed)


# mypy checks the bound before it knows the types of the attributes of `RelayChannel`.
@dataclass(eq=False, repr=False, kw_only=True)
class Relay(PeerTable[RelayChannel]):  # type: ignore[type-var]
    """The connections to all members that a keeper can reach, except the `excluded` ones."""

    keepers: Sequence[KeeperConnection]
    derive: Callable[[bytes], Cipher]
    """Returns the cipher for the `info` of HKDF."""
    excluded: frozenset[str]
    """The peers that another transport has connected."""
    needed: frozenset[str] | None = None
    """The only peers to connect to, or None for all."""
    is_paused: bool = False
    _channels: dict[bytes, RelayChannel] = field(default_factory=dict)
    """All channels by local nonce, including those to older incarnations, which `current` lacks."""
    _offers: dict[str, bytes] = field(default_factory=dict)
    _was_unneeded: frozenset[str] = frozenset()
    _rounds: int = 0
    _handshakes: Counter[KeeperConnection] = field(default_factory=Counter)

    def update(self) -> None:
        """End the connections that have lost their route, and offer the missing ones."""
        for channel in list(self.current.values()):
            if channel.keeper.peers.get(channel.peer) != channel.peer_connection:
                channel.protocol.abandon()  # A bye could only reach a later connection.
                self._on_ended(channel.protocol, LossReason.LEFT, "the keeper cannot reach it")
        self._offer(again=False)

    def tick(self) -> None:
        """Run the periodic checks of all connections."""
        now = self.clock()
        self._rounds += 1
        self._handshakes.clear()
        self.fence.tick(now)
        # Wait one round before closing an unneeded connection: messages may be in flight.
        before = self._was_unneeded
        self._was_unneeded = frozenset(peer for peer in self.current if not self._needs(peer))
        unneeded = before & self._was_unneeded
        for peer, channel in list(self.current.items()):
            if peer in unneeded and self.member < peer:
                channel.protocol.end(LossReason.UNNEEDED, "the relay is not needed")
            else:
                channel.protocol.tick(now)
        self._offer(again=True)

    async def on_relayed(self, keeper: KeeperConnection, peer: str, data: bytes) -> bool:
        """Handle data that a keeper has relayed. Return whether a member provably sent it.

        :raises Forged: it is not authentic
        """
        kind, nonce, rest = data[:1], data[1 : 1 + _NONCE_BYTES], data[1 + _NONCE_BYTES :]
        if kind == _DATA:
            channel = self._channels.get(nonce)  # If there is none, it has just ended.
            if channel is not None and channel.keeper is keeper:
                if channel.peer != peer:
                    raise Forged
                await channel.on_data(rest)
                return True
        elif self.is_paused or peer not in keeper.peers:
            return False
        elif kind == _OFFER and peer < self.member:
            channel = self.current.get(peer)
            # One keeper must not end a connection that works through another.
            is_elsewhere = channel and channel.protocol.connected and channel.keeper is not keeper
            if is_elsewhere or not self._may_begin(keeper):
                return False
            if channel is None or channel.peer_nonce != nonce:
                channel = self._open(keeper, os.urandom(_NONCE_BYTES), peer, nonce)
            channel.keeper.send(frames.Relay(peer, _ACCEPT + nonce + channel.nonce))
            channel.protocol.on_opened()
        elif kind == _ACCEPT and self._offers.get(peer) == nonce and len(rest) == _NONCE_BYTES:
            del self._offers[peer]  # A nonce serves one channel.
            self._open(keeper, nonce, peer, rest).protocol.on_opened()
        return False

    def _may_begin(self, keeper: KeeperConnection) -> bool:
        self._handshakes[keeper] += 1
        return self._handshakes[keeper] <= _MAX_HANDSHAKES

    def _needs(self, peer: str) -> bool:
        return peer not in self.excluded and (self.needed is None or peer in self.needed)

    def _offer(self, *, again: bool) -> None:
        if self.callbacks.stopped or self.is_paused:
            return
        routes: dict[str, list[KeeperConnection]] = {}
        for keeper in self.keepers:
            for peer in keeper.peers.keys() - self.current.keys():
                if self.member < peer and self._needs(peer):
                    routes.setdefault(peer, []).append(keeper)
        before = self._offers
        self._offers = {peer: before.get(peer) or os.urandom(_NONCE_BYTES) for peer in routes}
        for peer, keepers in routes.items():
            keeper = keepers[self._rounds % len(keepers)]
            if (again or peer not in before) and self._may_begin(keeper):
                keeper.send(frames.Relay(peer, _OFFER + self._offers[peer]))

    def _open(
        self, keeper: KeeperConnection, nonce: bytes, peer: str, peer_nonce: bytes
    ) -> RelayChannel:
        if (old := self.current.get(peer)) is not None:
            self.drop(old, LossReason.RESTARTED, "the peer has connected again")
        channel = self.current[peer] = self._channels[nonce] = RelayChannel(
            keeper,
            (self.member, nonce),
            (peer, peer_nonce),
            derive=self.derive,
            make_protocol=self._make_protocol,
            on_closed=lambda: self._channels.pop(nonce, None),
        )
        return channel

    def _on_connected(self, protocol: PeerProtocol) -> None:
        if self.fence.seen.add(protocol.peer, protocol.peer_incarnation) is Recency.OLDER:
            self.drop_older(self.current[protocol.peer])
        else:
            super()._on_connected(protocol)
