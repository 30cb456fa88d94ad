"""A fast path beside aiortc's SCTP, for one channel with many small messages.

aiortc makes a task and a packet for each message and each acknowledgement, and searches all data in
flight for each of them. `PacketSender` and `PacketReceiver` replace that while no packet is lost.
They work on aiortc's own association, so either side can handle the next chunk. Written for aiortc
1.16.

With it, a cluster of three processes on one machine is 2.1 times as fast with single writes, 1.75
times with 256 writes in flight, and 5 times with writes of the size of a snapshot's chunks.
`python -m benchmarks.servers.sctp` measures that. Below 1.5 times, this module should be deleted:
`CorrectedAssociation` works without it.
"""

from __future__ import annotations

import asyncio
import struct
import time
from collections import deque
from collections.abc import Callable, Coroutine
from math import inf
from struct import Struct
from typing import Any, Self

from aiortc import RTCDataChannel, RTCPeerConnection
from aiortc.rtcdtlstransport import SSL, State
from aiortc.rtcsctptransport import (
    CHUNK_TYPES,
    SCTP_COMMON_HEADER_LENGTH,
    SCTP_DATA_FIRST_FRAG,
    SCTP_DATA_LAST_FRAG,
    SCTP_DATA_UNORDERED,
    SCTP_MAX_PACKET_LENGTH,
    SCTP_PACKET_MINIMUM_LENGTH,
    SCTP_TSN_MODULO,
    USERDATA_MAX_LENGTH,
    WEBRTC_BINARY,
    Chunk,
    DataChunk,
    RTCSctpTransport,
    SackChunk,
    crc32c,
)

from wraft.transport.webrtc.native.corrections.association import CorrectedAssociation


class FastAssociation(CorrectedAssociation):
    """Decides whether aiortc or the fast path handles a packet."""

    sender: PacketSender
    t3_deadline: float
    """When the retransmission timer T3 expires; infinite while nothing is in flight."""
    _loop: asyncio.AbstractEventLoop  # aiortc has set it
    _receiver: PacketReceiver
    _datagrams: Datagrams

    @classmethod
    def of(cls, connection: RTCPeerConnection, channel: RTCDataChannel) -> Self:
        """See `CorrectedAssociation`."""
        sctp = super().of(connection, channel)
        sctp.t3_deadline = inf
        sctp.sender = PacketSender(sctp, channel)
        sctp._receiver = PacketReceiver(sctp, sctp.sender, channel)
        sctp._datagrams = Datagrams(sctp)
        return sctp

    def attach(self) -> None:
        """See `CorrectedAssociation`."""
        super().attach()
        self._datagrams.attach()

    def detach(self) -> None:
        """Send what waits, and leave all further packets to aiortc."""
        self.sender.close()
        self._datagrams.close()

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

    async def _send_chunk(self, chunk: Chunk) -> None:
        if isinstance(chunk, SackChunk):
            self.sender.unacknowledged = 0
        await super()._send_chunk(chunk)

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

    # Every packet and every acknowledgement starts, moves or cancels T3 (RFC 9260, section 6.3.2).
    # aiortc makes a new timer each time. Here that only changes `t3_deadline`, and the event loop's
    # timer, when it fires too early, is set again.

    def _t3_start(self) -> None:
        self.t3_deadline = self._loop.time() + self._rto
        if self._t3_handle is None:
            self._t3_handle = self._loop.call_at(self.t3_deadline, self._on_t3_timer)

    def _t3_restart(self) -> None:
        self._t3_start()

    def _t3_cancel(self) -> None:
        self.t3_deadline = inf
        if self._association_state is not RTCSctpTransport.State.ESTABLISHED:
            super()._t3_cancel()

    def _on_t3_timer(self) -> None:
        self._t3_handle = None
        if self.t3_deadline <= self._loop.time():
            self.t3_deadline = inf
            self._t3_expired()
        elif self.t3_deadline < inf:
            self._t3_handle = self._loop.call_at(self.t3_deadline, self._on_t3_timer)


# ------------------------------------------------------- the bytes of packets (RFC 9260, section 3)


PACKET_HEADER = Struct("!HHL")
"""The two ports and the verification tag. The checksum follows."""
CHECKSUM = Struct("<L")
CHECKSUM_OFFSET = PACKET_HEADER.size
CHUNK_HEADER = Struct("!BBH")
"""Type, flags and length."""

DATA, SACK = DataChunk.type, SackChunk.type
DATA_HEADER = Struct("!BBHLHHL")
"""The chunk's header, TSN, stream, number in the stream and payload protocol."""
DATA_FIELDS = Struct("!LHHL")
"""The same without the chunk's header."""
SACK_CHUNK = Struct("!BBHLLHH")
"""The chunk's header, acknowledged TSN, receiver window, and no gaps and duplicates."""
TSN = Struct("!L")


# ------------------------------------------------------------------------------------------ sending


BURST = 16 * USERDATA_MAX_LENGTH
"""Bytes that may leave at once. RFC 9260, section 6.1, advises four packets, to spare routers. But
a batch of commands is larger, and would take several round trips."""

SACK_DELAY = 0.02
"""Seconds that the acknowledgement of a single packet waits for data. RFC 9260, section 6.2, has
0.2, but after that time the peers of this package retransmit."""

_ESTABLISHED = RTCSctpTransport.State.ESTABLISHED
_WHOLE = SCTP_DATA_FIRST_FRAG | SCTP_DATA_LAST_FRAG
_MAX_CHUNKS = SCTP_MAX_PACKET_LENGTH - SCTP_COMMON_HEADER_LENGTH
"""Bytes of chunks in a packet."""
_PADDING = b"\0\0\0"


class _Fragment(DataChunk):
    """A `DataChunk` that is quick to make: class attributes replace most of aiortc's `__init__`."""

    protocol = WEBRTC_BINARY
    _abandoned = _acked = _in_flight = _retransmit = False
    _expiry = _max_retransmits = _sent_time = None
    _misses = _sent_count = 0

    def __init__(self, flags: int, tsn: int, stream_id: int, sequence: int, data: bytes) -> None:
        self.flags = flags
        self.tsn = tsn
        self.stream_id = stream_id
        self.stream_seq = sequence
        self.user_data = data
        self._book_size = len(data)


class PacketSender:
    """Sends the frames of one association on its one channel.

    The first frame of a turn of the event loop leaves at once, and the others of that turn share
    packets. An acknowledgement travels with data if there is any soon (RFC 9260, section 6.2).
    While packets are lost, aiortc sends instead.
    """

    put: Callable[[bytes], None]
    """Puts a packet on the network."""

    def __init__(self, sctp: FastAssociation, channel: RTCDataChannel) -> None:
        self.lossy = False
        """A packet was lost, so aiortc sends. `FastAssociation` sets this."""
        self.corked = False
        """Frames wait until `uncork`."""
        self.unacknowledged = 0
        """Packets of the peer that are not acknowledged yet."""
        self._sctp = sctp
        self._channel = channel
        self._loop = asyncio.get_running_loop()
        self._waiting: deque[bytes] = deque()
        self._flush_soon: asyncio.Handle | None = None
        self._sack_soon: asyncio.Handle | None = None
        self._sack_later: asyncio.TimerHandle | None = None
        self._tasks: set[asyncio.Task[None]] = set()

    def send(self, frame: bytes) -> None:
        """Send a frame at once if it is the first one of this turn of the event loop."""
        self._waiting.append(frame)
        if not self.corked and self._flush_soon is None:
            self.flush()
            self._flush_soon = self._loop.call_soon(self._flush_rest)

    def uncork(self) -> None:
        """Send what waits after a packet of the peer was handled, and acknowledge the packet."""
        self.corked = False
        if self._waiting:
            self.flush()
        if self.unacknowledged > 1:
            if self._sack_soon is None:  # one for all packets of this turn of the event loop
                self._sack_soon = self._loop.call_soon(self._send_sack_soon)
        elif self.unacknowledged and self._sack_later is None:
            self._sack_later = self._loop.call_later(SACK_DELAY, self._send_sack_later)

    def run(self, coroutine: Coroutine[Any, Any, None]) -> None:
        """Run a coroutine of aiortc in a task."""
        task = self._loop.create_task(coroutine)
        self._tasks.add(task)  # the event loop itself does not keep it
        task.add_done_callback(self._tasks.discard)

    def close(self) -> None:
        """Send what waits, and cancel the timers."""
        if self._waiting:
            self.flush()
        for handle in (self._flush_soon, self._sack_soon, self._sack_later):
            if handle is not None:
                handle.cancel()

    def flush(self) -> None:
        """Send what waits in as few packets as possible, as far as the congestion window allows."""
        sctp = self._sctp
        if self.lossy or sctp._association_state is not _ESTABLISHED:
            self._give_to_aiortc()
            return
        if sctp._data_channel_queue:
            self._take_from_aiortc()
        outbound = sctp._outbound_queue
        limit = min(sctp._cwnd, sctp._flight_size + BURST)
        chunks: list[bytes] = []
        room = _MAX_CHUNKS - SACK_CHUNK.size if self.unacknowledged else _MAX_CHUNKS
        while True:
            while outbound and sctp._flight_size < limit:
                data = self._encode(outbound.popleft())
                if len(data) > room:
                    if chunks:
                        self._send_packet(b"".join(chunks))
                    chunks, room = [], _MAX_CHUNKS
                chunks.append(data)
                room -= len(data)
            if outbound or not self._waiting:
                break
            self._fragment(self._waiting.popleft())
        if chunks:
            self._send_packet(b"".join(chunks))

    def _flush_rest(self) -> None:
        self._flush_soon = None
        if self._waiting:
            self.flush()

    def _give_to_aiortc(self) -> None:
        sctp = self._sctp
        for frame in self._waiting:
            self._channel._addBufferedAmount(len(frame))
            sctp._data_channel_queue.append((self._channel, WEBRTC_BINARY, frame))
        self._waiting.clear()
        self.run(sctp._data_channel_flush())

    def _take_from_aiortc(self) -> None:
        """Take back the frames that aiortc has not sent. They go before those that wait here."""
        queue = self._sctp._data_channel_queue
        while queue:
            _, _, frame = queue.pop()
            self._channel._addBufferedAmount(-len(frame))
            self._waiting.appendleft(frame)

    def _fragment(self, frame: bytes) -> None:
        """Cut a frame into chunks, and queue them."""
        sctp = self._sctp
        stream_id = self._channel.id
        assert stream_id is not None, "the channel is negotiated"
        sequence = sctp._outbound_stream_seq.get(stream_id, 0)
        sctp._outbound_stream_seq[stream_id] = (sequence + 1) & 0xFFFF
        if len(frame) <= USERDATA_MAX_LENGTH:
            tsn = sctp._local_tsn
            sctp._outbound_queue.append(_Fragment(_WHOLE, tsn, stream_id, sequence, frame))
            sctp._local_tsn = (tsn + 1) % SCTP_TSN_MODULO
            return
        flags = SCTP_DATA_FIRST_FRAG
        last = (len(frame) - 1) // USERDATA_MAX_LENGTH * USERDATA_MAX_LENGTH
        for start in range(0, len(frame), USERDATA_MAX_LENGTH):
            if start == last:
                flags = SCTP_DATA_LAST_FRAG
            data = frame[start : start + USERDATA_MAX_LENGTH]
            tsn = sctp._local_tsn
            sctp._outbound_queue.append(_Fragment(flags, tsn, stream_id, sequence, data))
            sctp._local_tsn = (tsn + 1) % SCTP_TSN_MODULO
            flags = 0

    def _encode(self, chunk: DataChunk) -> bytes:
        """Encode a chunk, which is in flight from now on."""
        sctp = self._sctp
        sctp._sent_queue.append(chunk)
        chunk._in_flight = True
        chunk._sent_count = 1
        chunk._sent_time = time.time()
        sctp._flight_size += chunk._book_size
        if sctp.t3_deadline == inf:
            sctp._t3_start()
        size = chunk._book_size + DATA_HEADER.size
        head = DATA_HEADER.pack(
            DATA, chunk.flags, size, chunk.tsn, chunk.stream_id, chunk.stream_seq, chunk.protocol
        )
        return head + chunk.user_data + _PADDING[: -size & 3]

    def _send_packet(self, chunks: bytes) -> None:
        """Send chunks, after the acknowledgement that is due if there is room for it."""
        sctp = self._sctp
        if self.unacknowledged and len(chunks) + SACK_CHUNK.size <= _MAX_CHUNKS:
            self.unacknowledged = 0
            window = max(0, sctp._advertised_rwnd)
            tsn = sctp._last_received_tsn
            chunks = SACK_CHUNK.pack(SACK, 0, SACK_CHUNK.size, tsn, window, 0, 0) + chunks
        header = PACKET_HEADER.pack(
            sctp._local_port, sctp._remote_port, sctp._remote_verification_tag
        )
        checksum = CHECKSUM.pack(crc32c(header + b"\0\0\0\0" + chunks))
        self.put(header + checksum + chunks)

    def _send_sack_soon(self) -> None:
        self._sack_soon = None
        if self.unacknowledged:
            self._send_packet(b"")

    def _send_sack_later(self) -> None:
        self._sack_later = None
        if self.unacknowledged:
            self._send_packet(b"")


# ---------------------------------------------------------------------------------------- receiving
class PacketReceiver:
    """Receives the packets of one association with one channel.

    It handles data in order, and acknowledgements without a gap. Everything else is left to aiortc:
    the handshake, losses, duplicates and the end.
    """

    def __init__(
        self, sctp: FastAssociation, sender: PacketSender, channel: RTCDataChannel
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


# -------------------------------------------------------------------------------------- the sockets


_APPLICATION_DATA = b"\x17"
"""The first byte of a DTLS 1.2 record with application data (RFC 6347, section 4.1)."""

_MAX_DATAGRAM = 1500
"""Bytes, as in aiortc."""


class Datagrams:
    """The direct path between the sockets of a connection and its association.

    aiortc first tries to read each datagram as a STUN message, puts it into a queue that a task
    reads, and asks OpenSSL for an answer each time. DTLS records with application data need none of
    that, so they are decrypted at once. Everything else goes through aiortc, and so do all
    datagrams while some wait in its queue.
    """

    def __init__(self, association: FastAssociation) -> None:
        self._take_packet = association.take
        self._dtls = association.transport
        self._ice = self._dtls.transport._connection
        self._closed = False
        association.sender.put = self.put

    def attach(self) -> None:
        """Take over the sockets. Call it once, when the connection has them."""
        for protocol in self._ice._protocols:
            self._attach(protocol)

    def close(self) -> None:
        """Leave all further datagrams to aiortc."""
        self._closed = True

    def put(self, packet: bytes) -> None:
        """Encrypt and send an SCTP packet. If that fails, the packet is lost."""
        ssl = self._dtls._ssl
        pair = self._ice._nominated.get(1)
        if self._dtls._state is not State.CONNECTED or ssl is None or pair is None:
            return  # the end of the connection is reported elsewhere
        try:
            ssl.send(packet)
            pair.protocol.transport.sendto(ssl.bio_read(_MAX_DATAGRAM), pair.remote_addr)
        except (SSL.Error, OSError):
            return

    def _attach(self, protocol: Any) -> None:  # a protocol of aioice, which has no types
        take = protocol.datagram_received

        def datagram_received(data: bytes | str, addr: tuple[Any, ...]) -> None:
            if (
                isinstance(data, str)  # aioice's annotation allows it
                or data[:1] != _APPLICATION_DATA
                or self._dtls._state is not State.CONNECTED
                or self._closed
                or not self._ice._queue.empty()
            ):
                take(data, addr)
            else:
                self._receive(data)

        # On the object, not on its class: other users of aioice in the process are not affected.
        protocol.datagram_received = datagram_received

    def _receive(self, data: bytes) -> None:
        ssl = self._dtls._ssl
        assert ssl is not None, "it is connected"
        try:
            ssl.bio_write(data)
            packet = ssl.recv(_MAX_DATAGRAM)
        except SSL.Error:
            return  # forged or repeated: DTLS drops such records
        self._take_packet(packet)
