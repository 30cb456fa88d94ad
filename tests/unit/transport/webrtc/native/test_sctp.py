"""The association: which packets aiortc handles, and the faults of aiortc that are corrected."""

import pytest
from aiortc import RTCConfiguration, RTCPeerConnection
from aiortc.rtcdtlstransport import SSL
from aiortc.rtcsctptransport import SCTP_TSN_MODULO, RTCSctpTransport

from tests.unit.transport.webrtc.native.association_end import (
    AssociationEnd,
    data,
    run_loop,
    sack,
)
from wraft.transport.webrtc.native.sctp import FastAssociation


async def test_anything_but_a_binary_message_on_the_channel_is_an_empty_frame(
    end: AssociationEnd,
) -> None:
    await end.receive(data(100, b"text", kind=51))
    await end.receive(data(101, b"\x03", kind=50))  # the peer opens another channel
    await end.receive(data(102, b"x", stream=1))
    assert end.received == [b""] * 3


async def test_lost_packets_are_sent_again_after_a_timeout(end: AssociationEnd) -> None:
    await end.send(b"one", b"two")
    end.association._t3_expired()
    await run_loop()
    assert end.sent() == [b"one", b"two", b"one", b"two"]
    await end.acknowledge()
    await end.send(b"three")
    assert end.sent()[4:] == [b"three"]
    assert not end.association.sender.lossy


async def test_a_lost_packet_is_sent_again_after_three_reports_of_a_gap(
    end: AssociationEnd,
) -> None:
    for number in range(6):
        await end.send(bytes([number]))
    for last in 2, 3, 4:
        await end.receive(sack(999, [(2, last + 1)]))
    assert end.sent()[6:] == [b"\x00"]


async def test_frames_that_are_sent_during_a_loss_arrive_in_order(end: AssociationEnd) -> None:
    frames = [bytes([number]) * 1000 for number in range(40)]
    await end.send(*frames[:20])
    before = len(end.sent())
    assert 0 < before < 20
    end.association._t3_expired()
    await run_loop()
    assert end.association.sender.lossy
    await end.send(*frames[20:])
    while end.association._sent_queue:
        await end.acknowledge(end.association._sent_queue[0].tsn)
    assert end.sent()[before:] == frames
    assert end.association.in_flight.size == 0


@pytest.mark.parametrize("error", [ConnectionError("closed"), SSL.Error("protocol is shutdown")])
async def test_a_closed_connection_raises_nothing(end: AssociationEnd, error: Exception) -> None:
    await end.send(b"lost")
    end.error = error
    end.association._t3_expired()
    await end.association._transmit()
    assert end.association.in_flight.size == 4


async def test_chunks_out_of_order_are_acknowledged_when_the_numbers_wrap_around(
    end: AssociationEnd,
) -> None:
    end.association._last_received_tsn = SCTP_TSN_MODULO - 3
    chunks = [data(100 + place, b"%d" % place) for place in range(3)]
    for chunk, tsn in zip(chunks, (SCTP_TSN_MODULO - 2, SCTP_TSN_MODULO - 1, 0), strict=True):
        chunk.tsn = tsn
    for chunk in reversed(chunks):
        await end.receive(chunk)
    assert end.received == [b"0", b"1", b"2"]
    assert end.association._last_received_tsn == 0


async def test_other_connections_in_the_process_are_not_changed(end: AssociationEnd) -> None:
    other = RTCPeerConnection(RTCConfiguration([]))
    other.createDataChannel("another")
    assert type(other.sctp) is RTCSctpTransport
    assert type(end.connection.sctp) is FastAssociation
    await other.close()
