"""Sends frames as SCTP packets without aiortc's task and packet for each message.

The first frame of a turn of the event loop leaves at once, and the others of that turn share
packets. An acknowledgement travels with data if there is any soon (RFC 9260, section 6.2). While
packets are lost, aiortc sends instead: both work on the same association.
"""

import asyncio
import time
from collections import deque
from collections.abc import Callable, Coroutine
from math import inf
from typing import Any

from aiortc import RTCDataChannel
from aiortc.rtcsctptransport import (
    SCTP_COMMON_HEADER_LENGTH,
    SCTP_DATA_FIRST_FRAG,
    SCTP_DATA_LAST_FRAG,
    SCTP_MAX_PACKET_LENGTH,
    SCTP_TSN_MODULO,
    USERDATA_MAX_LENGTH,
    WEBRTC_BINARY,
    DataChunk,
    RTCSctpTransport,
    crc32c,
)

from wraft.transport.webrtc.native.sctp_format import (
    CHECKSUM,
    DATA,
    DATA_HEADER,
    PACKET_HEADER,
    SACK,
    SACK_CHUNK,
)
from wraft.transport.webrtc.native.sctp_state import AssociationState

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
    """Sends the frames of one association on its one channel."""

    put: Callable[[bytes], None]
    """Puts a packet on the network."""

    def __init__(self, sctp: AssociationState, channel: RTCDataChannel) -> None:
        self.lossy = False
        """A packet was lost, so aiortc sends. `Association` sets this."""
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
