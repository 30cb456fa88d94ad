"""Handles the SCTP packets that come all the time without aiortc's task and objects for each.

These packets have data in order, and acknowledgements without a gap. Everything else is left to
aiortc: the handshake, losses, duplicates and the end. Both work on the same association, so either
can handle the next chunk.
"""

import struct
import time

from aiortc import RTCDataChannel
from aiortc.rtcsctptransport import (
    CHUNK_TYPES,
    SCTP_COMMON_HEADER_LENGTH,
    SCTP_DATA_FIRST_FRAG,
    SCTP_DATA_LAST_FRAG,
    SCTP_DATA_UNORDERED,
    SCTP_PACKET_MINIMUM_LENGTH,
    SCTP_TSN_MODULO,
    USERDATA_MAX_LENGTH,
    WEBRTC_BINARY,
    Chunk,
    DataChunk,
    RTCSctpTransport,
    crc32c,
)

from wraft.transport.webrtc.native.sctp_format import (
    CHECKSUM,
    CHECKSUM_OFFSET,
    CHUNK_HEADER,
    DATA,
    DATA_FIELDS,
    DATA_HEADER,
    PACKET_HEADER,
    SACK,
    SACK_CHUNK,
    TSN,
)
from wraft.transport.webrtc.native.sctp_sender import PacketSender
from wraft.transport.webrtc.native.sctp_state import AssociationState

_ESTABLISHED = RTCSctpTransport.State.ESTABLISHED
_WHOLE = SCTP_DATA_FIRST_FRAG | SCTP_DATA_LAST_FRAG


class PacketReceiver:
    """Receives the packets of one association with one channel."""

    def __init__(
        self, sctp: AssociationState, sender: PacketSender, channel: RTCDataChannel
    ) -> None:
        self._sctp = sctp
        self._sender = sender
        self._channel = channel

    def take(self, packet: bytes) -> bool:
        """Handle a packet. False: aiortc has to handle it."""
        sctp = self._sctp
        if (
            sctp._association_state is not _ESTABLISHED
            or len(packet) < SCTP_PACKET_MINIMUM_LENGTH
            or PACKET_HEADER.unpack_from(packet)[2] != sctp._local_verification_tag
        ):
            return False
        (checksum,) = CHECKSUM.unpack_from(packet, CHECKSUM_OFFSET)
        if checksum != crc32c(
            packet[:CHECKSUM_OFFSET] + b"\0\0\0\0" + packet[SCTP_COMMON_HEADER_LENGTH:]
        ):
            return True
        sender = self._sender
        sender.corked = True
        try:
            self._take_chunks(packet)
        finally:
            sender.uncork()
        return True

    def _take_chunks(self, packet: bytes) -> None:
        length = len(packet)
        start = SCTP_COMMON_HEADER_LENGTH
        while start <= length - CHUNK_HEADER.size:
            kind, flags, size = CHUNK_HEADER.unpack_from(packet, start)
            end = start + size
            if size < CHUNK_HEADER.size or end > length:
                return  # malformed: nothing after it can be found
            if not (
                (kind == DATA and self._take_data(flags, packet, start, end))
                or (kind == SACK and self._take_sack(packet, start, end))
            ):
                chunk = _decode_chunk(kind, flags, packet[start + CHUNK_HEADER.size : end])
                if chunk is not None:
                    self._sender.run(self._give_to_aiortc(chunk))
            start = end + (-size & 3)

    def _take_data(self, flags: int, packet: bytes, start: int, end: int) -> bool:
        """Handle a data chunk if it is the next one, and on our stream."""
        if end - start <= DATA_HEADER.size:
            return False
        sctp = self._sctp
        body = start + CHUNK_HEADER.size
        tsn, stream_id, sequence, protocol = DATA_FIELDS.unpack_from(packet, body)
        if (
            sctp._last_received_tsn is None
            or tsn != (sctp._last_received_tsn + 1) % SCTP_TSN_MODULO
            or stream_id != self._channel.id
            or protocol != WEBRTC_BINARY
            or flags & SCTP_DATA_UNORDERED
            or sctp._sack_misordered
            or sctp._reconfig_deferred is not None
        ):
            return False
        sctp._last_received_tsn = tsn
        self._sender.unacknowledged += 1
        stream = sctp._get_inbound_stream(stream_id)
        if (
            flags & _WHOLE == _WHOLE
            and sequence == stream.sequence_number
            and not stream.reassembly
        ):
            stream.sequence_number = (sequence + 1) & 0xFFFF
            sctp.received(packet[start + DATA_HEADER.size : end])
            return True
        stream.add_chunk(DataChunk(flags, packet[body:end]))
        sctp._advertised_rwnd -= end - start - DATA_HEADER.size
        if flags & SCTP_DATA_LAST_FRAG:  # only then a message can be complete
            for _, _, message in stream.pop_messages():
                sctp._advertised_rwnd += len(message)
                sctp.received(message)
        return True

    def _take_sack(self, packet: bytes, start: int, end: int) -> bool:
        """Handle an acknowledgement if it reports no gap and nothing was lost before."""
        if end - start != SACK_CHUNK.size or self._sender.lossy:
            return False
        sctp = self._sctp
        (tsn,) = TSN.unpack_from(packet, start + CHUNK_HEADER.size)
        count = (tsn - sctp._last_sacked_tsn) % SCTP_TSN_MODULO
        sent = sctp._sent_queue
        if not count:
            return True  # acknowledged before
        if count > len(sent) or sent[count - 1].tsn != tsn:
            return False
        first = sent[0]
        was_full = sctp._flight_size >= sctp._cwnd
        size = 0
        for _ in range(count):
            chunk = sent.popleft()
            chunk._in_flight = False
            size += chunk._book_size
        sctp._flight_size -= size
        sctp._last_sacked_tsn = sctp._advanced_peer_ack_tsn = tsn
        if first._sent_count == 1 and first._sent_time is not None:
            sctp._update_rto(time.time() - first._sent_time)
        if was_full:
            self._grow_window(size)
        if sent:
            sctp._t3_restart()
        else:
            sctp._t3_cancel()
        sctp.on_acknowledged()
        if sctp._outbound_queue or sctp._data_channel_queue:
            self._sender.flush()
        return True

    def _grow_window(self, size: int) -> None:
        """Grow the congestion window: slow start and congestion avoidance (RFC 9260, 7.2)."""
        sctp = self._sctp
        if sctp._cwnd <= sctp._ssthresh:
            sctp._cwnd += min(size, USERDATA_MAX_LENGTH)
        else:
            sctp._partial_bytes_acked += size
            if sctp._partial_bytes_acked >= sctp._cwnd:
                sctp._partial_bytes_acked -= sctp._cwnd
                sctp._cwnd += USERDATA_MAX_LENGTH

    async def _give_to_aiortc(self, chunk: Chunk) -> None:
        """Handle a chunk as `RTCSctpTransport._handle_data` does."""
        sctp = self._sctp
        await sctp._receive_chunk(chunk)
        if sctp._sack_needed:
            await sctp._send_sack()


def _decode_chunk(kind: int, flags: int, body: bytes) -> Chunk | None:
    """Make a chunk object of aiortc; None if the type is unknown or the chunk is malformed."""
    chunk_class = CHUNK_TYPES.get(kind)
    try:
        return None if chunk_class is None else chunk_class(flags=flags, body=body)
    except (struct.error, ValueError):
        return None
