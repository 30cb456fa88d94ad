"""aiortc's SCTP association, changed for one channel with many small messages.

aiortc accepts any amount of data, does not report what has arrived, makes a packet for each message
and each acknowledgement, and searches all data in flight for each of them. `PacketSender` and
`PacketReceiver` replace that for packets without a loss. This module decides which of the two sides
acts, and corrects faults of aiortc in what is left to it. Written for aiortc 1.16.

Only the associations of this package change: other users of aiortc in the process are not affected.
"""

import asyncio
from collections import deque
from math import inf

from aiortc import RTCDataChannel, RTCPeerConnection
from aiortc.rtcsctptransport import (
    SCTP_TSN_MODULO,
    USERDATA_MAX_LENGTH,
    WEBRTC_BINARY,
    Chunk,
    SackChunk,
)

from wraft.transport.webrtc.native.bytes_in_flight import BytesInFlight
from wraft.transport.webrtc.native.sctp_receiver import PacketReceiver
from wraft.transport.webrtc.native.sctp_sender import PacketSender
from wraft.transport.webrtc.native.sctp_state import AssociationState


class Association(AssociationState):
    """The association of a connection with one channel.

    `Association.of` makes it. The owner sets `received`, `drained` and `sender.put`.
    """

    sender: PacketSender
    _receiver: PacketReceiver
    _channel: RTCDataChannel

    @classmethod
    def of(cls, connection: RTCPeerConnection, channel: RTCDataChannel) -> "Association":
        """Turn a connection's association into one of this class.

        aiortc makes the association itself and has no parameter for its class.
        """
        sctp = connection.sctp
        sctp.__class__ = cls
        assert isinstance(sctp, Association)
        sctp.in_flight = BytesInFlight(USERDATA_MAX_LENGTH)
        sctp.loop = asyncio.get_running_loop()
        sctp.t3_deadline = inf
        sctp.sender = PacketSender(sctp, channel)
        sctp._acknowledged_tsn = sctp._last_sacked_tsn
        sctp._channel = channel
        sctp._receiver = PacketReceiver(sctp, sctp.sender, channel)
        return sctp

    def send(self, frame: bytes) -> None:
        """Send a frame on the channel."""
        self.in_flight.add(len(frame))
        self.sender.send(frame)

    def take(self, packet: bytes) -> None:
        """Handle a packet that did not come through aiortc."""
        if not self._receiver.take(packet):
            self.sender.run(super()._handle_data(packet))

    async def _handle_data(self, data: bytes) -> None:
        if not self._receiver.take(data):
            await super()._handle_data(data)

    async def _receive(self, stream_id: int, pp_id: int, data: bytes) -> None:
        is_frame = pp_id == WEBRTC_BINARY and stream_id == self._channel.id
        self.received(data if is_frame else b"")

    async def _send_chunk(self, chunk: Chunk) -> None:
        if isinstance(chunk, SackChunk):
            self.sender.unacknowledged = 0
        try:
            await super()._send_chunk(chunk)
        except ConnectionError:
            # Treat the packet as lost. aiortc would let the error escape from a task, and the end
            # of the connection is reported elsewhere.
            return

    # ---------------------------------------------------------------------------- lost packets

    async def _transmit(self) -> None:
        if self.sender.lossy:
            await super()._transmit()
            self._ensure_t3()
            self._check_for_losses()
            return
        # aiortc searches `_sent_queue` for chunks to retransmit. There are none, so hide it.
        sent, self._sent_queue = self._sent_queue, deque()
        try:
            await super()._transmit()
        finally:
            sent.extend(self._sent_queue)
            self._sent_queue = sent
            self._ensure_t3()

    def _ensure_t3(self) -> None:
        """Start T3 if data is in flight.

        aiortc does not if there is a `_t3_handle`. There this means that T3 runs, but not here.
        """
        if self._sent_queue and self.t3_deadline == inf:
            self._t3_start()

    def _check_for_losses(self) -> None:
        last: int | None = self._fast_recovery_exit  # its annotation in aiortc lacks the None
        self.sender.lossy = last is not None or any(
            chunk._retransmit or chunk._acked for chunk in self._sent_queue
        )

    def _t3_expired(self) -> None:
        self.sender.lossy = True
        super()._t3_expired()

    async def _receive_sack_chunk(self, chunk: SackChunk) -> None:
        if chunk.gaps:
            self.sender.lossy = True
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
