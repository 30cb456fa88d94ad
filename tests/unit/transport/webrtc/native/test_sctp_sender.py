"""Which frames and acknowledgements share a packet, and when it leaves."""

import pytest
from aiortc.rtcsctptransport import USERDATA_MAX_LENGTH, DataChunk, SackChunk, serialize_packet

from tests.unit.transport.webrtc.native.association_end import TAG, AssociationEnd, data, run_loop
from tests.waiting import eventually
from wraft.transport.webrtc.native import sctp
from wraft.transport.webrtc.native.sctp import BURST, SACK_DELAY


def chunk_types(end: AssociationEnd) -> list[list[type]]:
    """Return the types of the chunks in each packet that was sent."""
    return [[type(chunk) for chunk in packet] for packet in end.packets]


def acknowledged(end: AssociationEnd) -> list[int]:
    """Return the numbers in the acknowledgements that were sent."""
    chunks = [chunk for packet in end.packets for chunk in packet]
    return [chunk.cumulative_tsn for chunk in chunks if isinstance(chunk, SackChunk)]


async def test_the_first_frame_leaves_at_once_and_the_others_of_its_turn_share_packets(
    end: AssociationEnd,
) -> None:
    frames = [bytes([number]) * 100 for number in range(10)]
    for frame in frames:
        end.association.send(frame)
    assert end.sent() == frames[:1]
    await run_loop()
    assert end.sent() == frames
    assert [len(packet) for packet in end.packets] == [1, 9]


async def test_a_large_frame_fills_its_packets(end: AssociationEnd) -> None:
    await end.send(bytes(3 * USERDATA_MAX_LENGTH))
    assert [len(chunk) for chunk in end.sent()] == 3 * [USERDATA_MAX_LENGTH]


async def test_only_a_burst_leaves_at_once(end: AssociationEnd) -> None:
    end.association._cwnd = 10 * BURST
    await end.send(bytes(3 * BURST))
    assert sum(map(len, end.sent())) == BURST
    await end.acknowledge()
    assert sum(map(len, end.sent())) == 2 * BURST


async def test_close_sends_what_waits(end: AssociationEnd) -> None:
    for frame in b"first", b"last":
        end.association.send(frame)
    end.association.sender.close()
    assert end.sent() == [b"first", b"last"]


async def test_an_answer_leaves_in_the_packet_of_the_acknowledgement(end: AssociationEnd) -> None:
    end.answer = b"answer"
    await end.receive(data(100, b"request"))
    assert chunk_types(end) == [[SackChunk, DataChunk]]
    assert (end.received, end.sent()) == ([b"request"], [b"answer"])


async def test_an_acknowledgement_waits_for_data(end: AssociationEnd) -> None:
    await end.receive(data(100, b"request"))
    assert end.packets == []
    await end.send(b"answer")
    assert chunk_types(end) == [[SackChunk, DataChunk]]


async def test_an_acknowledgement_does_not_wait_for_ever(
    end: AssociationEnd, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sctp, "SACK_DELAY", SACK_DELAY)
    await end.receive(data(100, b"request"))
    await end.send(b"answer")
    await end.receive(data(101, b"request"))
    await eventually(lambda: 101 in acknowledged(end))
    assert acknowledged(end) == [100, 101]


async def test_several_packets_are_acknowledged_together_and_at_once(end: AssociationEnd) -> None:
    for tsn in range(100, 110):
        end.association.take(serialize_packet(5000, 5000, TAG, data(tsn, b"x")))
    await run_loop()
    assert acknowledged(end) == [109]


async def test_an_acknowledgement_does_not_fit_into_a_full_packet(end: AssociationEnd) -> None:
    await end.receive(data(100, b"request"))
    await end.send(bytes(USERDATA_MAX_LENGTH + 10))
    assert chunk_types(end) == [[DataChunk], [SackChunk, DataChunk]]
