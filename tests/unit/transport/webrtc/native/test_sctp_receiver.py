"""Packets with data in order and acknowledgements are handled without aiortc, all others by it."""

import asyncio

import pytest
from aiortc.rtcsctptransport import (
    SCTP_DATA_FIRST_FRAG,
    SCTP_DATA_LAST_FRAG,
    Chunk,
    DataChunk,
    serialize_packet,
)

from tests.unit.transport.webrtc.native.association_end import (
    TAG,
    AssociationEnd,
    data,
    run_loop,
    sack,
)


def fragment(tsn: int, payload: bytes, flags: int) -> DataChunk:
    """Make a fragment of the first message."""
    chunk = data(tsn, payload)
    chunk.flags, chunk.stream_seq = flags, 0
    return chunk


@pytest.fixture
def left_to_aiortc(end: AssociationEnd) -> list[Chunk]:
    """The chunks that aiortc handles."""
    chunks: list[Chunk] = []
    receive = end.association._receive_chunk

    async def record(chunk: Chunk) -> None:
        chunks.append(chunk)
        await receive(chunk)

    end.association._receive_chunk = record  # type: ignore[method-assign]
    return chunks


async def test_fragments_are_put_together(end: AssociationEnd, left_to_aiortc: list[Chunk]) -> None:
    await end.receive(fragment(100, b"one, ", SCTP_DATA_FIRST_FRAG))
    await end.receive(fragment(101, b"two, ", 0))
    assert end.received == []
    await end.receive(fragment(102, b"three", SCTP_DATA_LAST_FRAG))
    assert end.received == [b"one, two, three"]
    assert end.association._advertised_rwnd == 2**20, "the window is free again"
    assert left_to_aiortc == []


class TooLong(Chunk):
    """A chunk that claims to be longer than its packet."""

    def __bytes__(self) -> bytes:
        whole = bytes(data(100, b"payload"))
        return whole[:2] + (200).to_bytes(2, "big") + whole[4:]


@pytest.mark.parametrize("fault", ["checksum", "verification tag", "length"])
async def test_an_invalid_packet_is_dropped(end: AssociationEnd, fault: str) -> None:
    tag = TAG + 1 if fault == "verification tag" else TAG
    chunk = TooLong() if fault == "length" else data(100, b"payload")
    packet = bytearray(serialize_packet(5000, 5000, tag, chunk))
    packet[-1] ^= fault == "checksum"
    end.association.take(bytes(packet))
    await run_loop()
    assert end.received == []
    assert end.association._last_received_tsn == 99


@pytest.mark.parametrize("kind", [0, 1, 2, 3, 6, 7, 10, 14, 130, 192, 77])
@pytest.mark.parametrize("length", [0, 1, 4, 7, 12])
async def test_a_malformed_chunk_raises_nothing(
    end: AssociationEnd, kind: int, length: int
) -> None:
    chunk = Chunk(flags=3, body=b"\xff" * length)
    chunk.type = kind
    end.association.take(serialize_packet(5000, 5000, TAG, chunk))
    await asyncio.gather(*end.association.sender._tasks)


async def test_an_acknowledgement_of_unsent_data_has_no_effect(end: AssociationEnd) -> None:
    await end.send(b"ours")
    await end.receive(sack(990))
    assert end.association.in_flight.size == 4
