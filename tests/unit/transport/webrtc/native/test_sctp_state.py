"""Bytes in flight, and the retransmission timeout."""

import pytest
from aiortc.rtcsctptransport import SCTP_TSN_MODULO, USERDATA_MAX_LENGTH

from tests.unit.transport.webrtc.native.association_end import AssociationEnd
from wraft.transport.common.link import LOW_THRESHOLD
from wraft.transport.webrtc.native.corrections.association import MAX_IN_FLIGHT


async def test_the_bytes_in_flight_have_a_limit(end: AssociationEnd) -> None:
    frame = bytes(50 * USERDATA_MAX_LENGTH)
    await end.send(*[frame] * 20)
    most = 0
    while end.association.in_flight.size:
        most = max(most, end.association._flight_size)
        await end.acknowledge(end.association._sent_queue[0].tsn)
    assert MAX_IN_FLIGHT // 2 < most <= MAX_IN_FLIGHT + 4 * USERDATA_MAX_LENGTH
    assert sum(map(len, end.sent())) == 20 * len(frame)


@pytest.mark.parametrize("frames,reports", [(2, 1), (1, 0)], ids=["above", "below"])
async def test_the_fall_to_the_threshold_is_reported_once(
    end: AssociationEnd, frames: int, reports: int
) -> None:
    await end.send(*[bytes(LOW_THRESHOLD)] * frames)
    while end.association.in_flight.size:
        await end.acknowledge()
    assert len(end.drained_at) == reports
    assert all(size <= LOW_THRESHOLD for size in end.drained_at)


async def test_packet_numbers_wrap_around(end: AssociationEnd) -> None:
    end.set_next_tsn(SCTP_TSN_MODULO - 1)
    await end.send(b"last", b"first")
    await end.acknowledge(0)
    assert end.association.in_flight.size == 0
