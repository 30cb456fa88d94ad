"""Which frames and acknowledgements share a packet, and when it leaves."""

import asyncio

from aiortc.rtcsctptransport import SackChunk

from tests.unit.transport.webrtc.native.association_end import AssociationEnd, data, run_loop
from wraft.transport.webrtc.native.sctp import SACK_DELAY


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


async def test_close_sends_what_waits(end: AssociationEnd) -> None:
    for frame in b"first", b"last":
        end.association.send(frame)
    end.association.sender.close()
    assert end.sent() == [b"first", b"last"]


async def test_an_acknowledgement_does_not_wait_for_ever(end: AssociationEnd) -> None:
    await end.receive(data(100, b"request"))
    await end.send(b"answer")
    await end.receive(data(101, b"request"))
    await asyncio.sleep(2 * SACK_DELAY)
    assert acknowledged(end) == [100, 101]
