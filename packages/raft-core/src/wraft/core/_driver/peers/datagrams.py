"""Datagrams: messages between programs that bypass the log and arrive at most once.

In a large cluster, not all members are connected to each other, but all are connected to the
leader. The leader therefore relays broadcasts, and datagrams for members that the sender is not
connected to. Without a leader, only directly connected members receive them.

Datagrams must not delay the algorithm's messages, so they are rate limited: after each
transmission, the next one waits for `_seconds_for`. Datagrams queued meanwhile are sent together.
If the queue overflows, the oldest is dropped, since newer data usually supersedes it. The same
measure limits what each peer may send to this member.
"""

from collections import deque
from collections.abc import Callable
from collections.abc import Set as AbstractSet
from math import inf
from typing import Final, TypeAlias

from wraft.core._consensus.state import RaftState
from wraft.core._driver.peers.dropped_messages import DroppedMessages
from wraft.core._driver.timer_queue import Timed
from wraft.core._types import ALL_MEMBERS, LOCAL, NodeId
from wraft.core._wire.messages import MAX_DATAGRAM_BYTES, Datagram, Datagrams

OnDatagram: TypeAlias = Callable[[NodeId, bytes], None]
"""Called with the sender and the data."""

MAX_WAITING: Final = 256
"""The maximum number of queued datagrams."""
MAX_WAITING_BYTES: Final = 4 * MAX_DATAGRAM_BYTES
"""Their maximum total size."""
_TOLERANCE: Final = 1.0
"""The burst that a peer may send, in seconds' worth, since the network may have delayed it."""


class DatagramRouter(Timed):
    """One member's datagrams. The caller supplies the time.

    :param transmit: sends a message immediately
    """

    def __init__(
        self,
        raft: RaftState,
        dropped: DroppedMessages,
        transmit: Callable[[NodeId, Datagrams], None],
        on_datagram: OnDatagram = lambda _sender, _data: None,
    ) -> None:
        self._on_datagram = on_datagram
        self._raft = raft
        self._dropped = dropped
        self._transmit = transmit
        self._waiting: deque[Datagram] = deque()
        """Their `to` is never None."""
        self._waiting_bytes = 0
        self._next_transmission = -inf
        self._received_until: dict[NodeId, float] = {}
        """When each peer would have finished sending what it sent, at twice the allowed rate."""

    def send(self, data: bytes, to: NodeId, now: float) -> None:
        """Send a datagram to one member, or to `ALL_MEMBERS`."""
        self._add(Datagram(data, to=to))
        self._transmit_if_due(now)

    def on_datagrams(self, peer: NodeId, message: Datagrams, now: float) -> None:
        """Deliver the datagrams from `peer`, and relay those addressed to others."""
        if not self._is_allowed(peer, message, now):
            self._dropped.count += 1
            return
        own = self._raft.node_id
        for datagram in message.datagrams:
            to = datagram.to
            if to in (None, ALL_MEMBERS, own):
                self._on_datagram(datagram.sender or peer, datagram.data)
            if to is not None and to != own:
                self._add(Datagram(datagram.data, sender=peer, to=to))
        self._transmit_if_due(now)

    def due(self, now: float) -> None:
        if now >= self.deadline:
            self._transmit_all(now)

    def peers_changed(self, connected: AbstractSet[NodeId]) -> None:
        for peer in self._received_until.keys() - connected:
            del self._received_until[peer]

    def _add(self, datagram: Datagram) -> None:
        self._waiting.append(datagram)
        self._waiting_bytes += len(datagram.data)
        while len(self._waiting) > MAX_WAITING or self._waiting_bytes > MAX_WAITING_BYTES:
            self._waiting_bytes -= len(self._waiting.popleft().data)
            self._dropped.count += 1

    def _transmit_if_due(self, now: float) -> None:
        if self._waiting:
            self.wake_at(self._next_transmission)
            self.due(now)

    def _transmit_all(self, now: float) -> None:
        messages: dict[NodeId, list[Datagram]] = {}
        for datagram in self._waiting:
            receivers, routed = self._route(datagram)
            for peer in receivers:
                messages.setdefault(peer, []).append(routed)
        self._waiting.clear()
        self._waiting_bytes = 0
        self.deadline = inf
        seconds = 0.0
        for peer, datagrams in messages.items():
            message = Datagrams(tuple(datagrams))
            self._transmit(peer, message)
            seconds += _seconds_for(message)
        self._next_transmission = now + seconds

    def _route(self, datagram: Datagram) -> tuple[AbstractSet[NodeId], Datagram]:
        """Return a datagram's next hops, and the form in which to send it to them."""
        raft = self._raft
        sender = datagram.sender
        to = datagram.to
        peers = raft.connected & raft.configuration.replicas
        if to in peers:
            return {to}, Datagram(datagram.data, sender)
        if sender == LOCAL and raft.leader in peers:
            return {raft.leader}, Datagram(datagram.data, to=to)
        receivers = peers - {sender} if to == ALL_MEMBERS else frozenset()
        return receivers, Datagram(datagram.data, sender)

    def _is_allowed(self, peer: NodeId, message: Datagrams, now: float) -> bool:
        start = max(now, self._received_until.get(peer, now))
        if start > now + _TOLERANCE or any(
            len(datagram.data) > MAX_DATAGRAM_BYTES for datagram in message.datagrams
        ):
            return False
        self._received_until[peer] = start + _seconds_for(message) / 2
        return True


def _seconds_for(message: Datagrams) -> float:
    """Return how long a member must pause after sending this message to one peer.

    This allows 400 messages, 1600 datagrams or 256 KiB per second. More would disturb the algorithm
    when members share a busy CPU.
    """
    size = sum(len(datagram.data) for datagram in message.datagrams)
    return 0.002 + 0.0005 * len(message.datagrams) + size / (256 * 1024)
