"""An established SCTP association with a list as its network."""

import asyncio
from collections.abc import Sequence

from aiortc import RTCConfiguration, RTCPeerConnection
from aiortc.rtcsctptransport import (
    SCTP_MAX_PACKET_LENGTH,
    WEBRTC_BINARY,
    Chunk,
    DataChunk,
    RTCSctpTransport,
    SackChunk,
    parse_packet,
    serialize_packet,
)

from wraft.transport.webrtc.native.sctp import FastAssociation

TAG = 7


class ChunkList(Chunk):
    """Several chunks in one packet."""

    def __init__(self, chunks: Sequence[Chunk]) -> None:
        super().__init__()
        self._chunks = chunks

    def __bytes__(self) -> bytes:
        return b"".join(map(bytes, self._chunks))


class AssociationEnd:
    """One end of an association, and the packets that it has sent."""

    def __init__(self) -> None:
        self.connection = RTCPeerConnection(RTCConfiguration([]))
        channel = self.connection.createDataChannel("test", negotiated=True, id=0)
        self.association = FastAssociation.of(self.connection, channel)
        self.association.received = self._on_frame
        self.association.drained = lambda: self.drained_at.append(self.association.in_flight.size)
        self.association.transport._send_data = self._send  # type: ignore[method-assign]
        self.association.sender.put = self._put
        self.association._remote_port = 5000
        self.association._local_verification_tag = TAG
        self.association._last_received_tsn = 99
        self.association._ssthresh = 2**30
        self.association._association_state = RTCSctpTransport.State.ESTABLISHED
        # Far from the highest number, so that it does not wrap around in the middle of a test.
        self.set_next_tsn(1000)
        self.packets: list[list[Chunk]] = []
        self.received: list[bytes] = []
        self.drained_at: list[int] = []
        self.error: Exception | None = None
        """Raised for each packet of aiortc."""
        self.answer: bytes | None = None
        """Sent when a frame arrives."""

    def set_next_tsn(self, tsn: int) -> None:
        association = self.association
        association._local_tsn = tsn
        association._last_sacked_tsn = association._acknowledged_tsn = tsn - 1

    async def _send(self, data: bytes) -> None:
        """Take a packet of aiortc."""
        if self.error is not None:
            raise self.error
        self._put(data)

    def _put(self, data: bytes) -> None:
        assert len(data) <= SCTP_MAX_PACKET_LENGTH
        self.packets.append(parse_packet(data)[3])

    def _on_frame(self, frame: bytes) -> None:
        self.received.append(frame)
        if self.answer is not None:
            self.association.send(self.answer)

    def sent(self) -> list[bytes]:
        """Return the content of all data chunks that were sent."""
        chunks = [chunk for packet in self.packets for chunk in packet]
        return [chunk.user_data for chunk in chunks if isinstance(chunk, DataChunk)]

    async def send(self, *frames: bytes) -> None:
        """Send frames in one turn of the event loop, and wait until they have left."""
        for frame in frames:
            self.association.send(frame)
        await run_loop()

    async def receive(self, *chunks: Chunk) -> None:
        """Receive a packet of the peer through aiortc."""
        packet = serialize_packet(5000, 5000, TAG, ChunkList(chunks))
        await self.association._handle_data(packet)
        await run_loop()

    async def acknowledge(self, tsn: int | None = None) -> None:
        """Receive an acknowledgement up to this number, or of everything that was sent."""
        chunks = [chunk for packet in self.packets for chunk in packet]
        sent = [chunk.tsn for chunk in chunks if isinstance(chunk, DataChunk)]
        await self.receive(sack(max(sent) if tsn is None else tsn))


def sack(tsn: int, gaps: Sequence[tuple[int, int]] = ()) -> SackChunk:
    """Make an acknowledgement."""
    chunk = SackChunk()
    chunk.cumulative_tsn, chunk.advertised_rwnd, chunk.gaps = tsn, 2**20, list(gaps)
    return chunk


def data(tsn: int, payload: bytes, *, kind: int = WEBRTC_BINARY, stream: int = 0) -> DataChunk:
    """Make a whole message of the peer. The first one on our channel has the number 100."""
    chunk = DataChunk(flags=3)
    chunk.tsn, chunk.stream_id, chunk.stream_seq = tsn, stream, 0 if stream else tsn - 100
    chunk.protocol, chunk.user_data = kind, payload
    return chunk


async def run_loop() -> None:
    """Run what the event loop has to do now."""
    for _ in range(3):
        await asyncio.sleep(0)
