"""Corrections of aiortc's SCTP association (RFC 9260), for a connection with one data channel.

aiortc accepts any amount of data, does not report what has arrived, retransmits late, and has two
faults that are named below.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import Self

from aiortc import RTCDataChannel, RTCPeerConnection
from aiortc.rtcdtlstransport import SSL
from aiortc.rtcsctptransport import (
    SCTP_RTO_MAX,
    SCTP_TSN_MODULO,
    USERDATA_MAX_LENGTH,
    WEBRTC_BINARY,
    Chunk,
    RTCSctpTransport,
    SackChunk,
)

from wraft.transport.common.link import LOW_THRESHOLD
from wraft.transport.webrtc.native.corrections.ice import enlarge_buffers

MAX_IN_FLIGHT = 128 * 2**10
"""The largest congestion window, in bytes. aiortc does not respect the peer's receiver window."""

_RTO_MIN = 0.2
"""The shortest retransmission timeout, in seconds. aiortc has the second of RFC 9260, section 16.
With one packet in a hundred lost, every hundredth message would take that long."""


class CorrectedAssociation(RTCSctpTransport):
    """An association in which aiortc handles every packet.

    `of` makes it. The owner sets `received` and `drained`.
    """

    received: Callable[[bytes], None]
    """Called with each frame, and with an empty one for anything that is not a frame."""
    drained: Callable[[], None]
    """Called when the bytes in flight fall to `LOW_THRESHOLD`."""
    in_flight: BytesInFlight
    _acknowledged_tsn: int
    _channel: RTCDataChannel

    @classmethod
    def of(cls, connection: RTCPeerConnection, channel: RTCDataChannel) -> Self:
        """Turn a connection's association into one of this class.

        aiortc makes the association itself and has no parameter for its class.
        """
        sctp = connection.sctp
        sctp.__class__ = cls
        assert isinstance(sctp, cls)
        sctp.in_flight = BytesInFlight(USERDATA_MAX_LENGTH)
        sctp._acknowledged_tsn = sctp._last_sacked_tsn
        sctp._channel = channel
        return sctp

    def attach(self) -> None:
        """Call it once, when the connection has its sockets."""
        enlarge_buffers(self)

    def detach(self) -> None:
        """Call it before the connection is closed."""

    def send(self, frame: bytes) -> None:
        """Send a frame on the channel."""
        self.in_flight.add(len(frame))
        self._data_channel_send(self._channel, frame)

    def on_acknowledged(self) -> None:
        """Update the bytes in flight after an acknowledgement of the peer."""
        self._cwnd = min(self._cwnd, MAX_IN_FLIGHT)
        in_flight = self.in_flight
        before = in_flight.size
        in_flight.acknowledge((self._last_sacked_tsn - self._acknowledged_tsn) % SCTP_TSN_MODULO)
        self._acknowledged_tsn = self._last_sacked_tsn
        if in_flight.size <= LOW_THRESHOLD < before:
            self.drained()

    def _update_rto(self, R: float) -> None:  # noqa: N803 - its name in aiortc and in the RFC
        super()._update_rto(R)
        if self._srtt is not None and self._rttvar is not None:
            self._rto = max(_RTO_MIN, min(self._srtt + 4 * self._rttvar, SCTP_RTO_MAX))

    async def _receive(self, stream_id: int, pp_id: int, data: bytes) -> None:
        is_frame = pp_id == WEBRTC_BINARY and stream_id == self._channel.id
        self.received(data if is_frame else b"")

    async def _send_chunk(self, chunk: Chunk) -> None:
        try:
            await super()._send_chunk(chunk)
        except (ConnectionError, SSL.Error):
            # Treat the packet as lost. aiortc would let the error escape from a task, and the end
            # of the connection is reported elsewhere. DTLS raises its own error between its
            # shutdown and the change of its state.
            return

    async def _receive_sack_chunk(self, chunk: SackChunk) -> None:
        await super()._receive_sack_chunk(chunk)
        self.on_acknowledged()

    def _mark_received(self, tsn: int) -> bool:
        is_duplicate: bool = super()._mark_received(tsn)
        # aiortc sorts the chunks that came out of order by TSN. But a TSN starts again at 0 after
        # the highest one (RFC 1982), and then aiortc never acknowledges them.
        last = self._last_received_tsn
        assert last is not None, "the handshake has set it"
        while (tsn := (last + 1) % SCTP_TSN_MODULO) in self._sack_misordered:
            self._sack_misordered.remove(tsn)
            last = self._last_received_tsn = tsn
        return is_duplicate


class BytesInFlight:
    """The messages in flight on one SCTP association, in the order they were sent.

    :param fragment_size: SCTP cuts messages into fragments of this size, and acknowledges those
    """

    __slots__ = ("_acknowledged", "_fragment_size", "_messages", "size")

    def __init__(self, fragment_size: int) -> None:
        self.size = 0
        """Bytes of the messages that the peer does not have as a whole yet."""
        self._fragment_size = fragment_size
        self._messages: deque[tuple[int, int]] = deque()
        """The bytes and the fragments of each message."""
        self._acknowledged = 0
        """Acknowledged fragments of the first message."""

    def add(self, size: int) -> None:
        """Add a message of `size` bytes, at least one."""
        self.size += size
        self._messages.append((size, -(-size // self._fragment_size)))

    def acknowledge(self, fragments: int) -> None:
        """Take off the next fragments, which the peer has received."""
        self._acknowledged += fragments
        messages = self._messages
        while messages and messages[0][1] <= self._acknowledged:
            size, count = messages.popleft()
            self.size -= size
            self._acknowledged -= count
        if not messages:
            self._acknowledged = 0  # a peer can claim more than was sent
