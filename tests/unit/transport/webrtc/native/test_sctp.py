"""Each correction of aiortc's SCTP changes something that stock aiortc does differently.

If an assertion about stock aiortc fails after an upgrade, raise the lower bound and delete that
correction.
"""

import asyncio
from collections.abc import AsyncIterator

import pytest
from aiortc import RTCConfiguration, RTCPeerConnection
from aiortc.rtcdtlstransport import SSL
from aiortc.rtcsctptransport import (
    RECEIVE_WINDOW,
    SCTP_TSN_MODULO,
    AssociationState,
    InitAckChunk,
    InitChunk,
    SackChunk,
    parse_packet,
)

from wraft.transport.webrtc._native.corrections import MAX_IN_FLIGHT, CorrectedAssociation


class End:
    """One end of an established association, whose packets go nowhere."""

    def __init__(self) -> None:
        self.connection = RTCPeerConnection(RTCConfiguration([]))
        self.channel = self.connection.createDataChannel("test", negotiated=True, id=0)
        assert self.connection.sctp is not None
        self.sctp = self.connection.sctp
        self.sctp.transport._send_data = self._send  # type: ignore[method-assign]
        self.sctp._remote_port = 5000
        self.sctp._ssthresh = 2**30
        self.sctp._remote_rwnd = RECEIVE_WINDOW
        self.sctp._set_association_state(AssociationState.ESTABLISHED)
        self.sent: list[bytes] = []
        self.error: Exception | None = None
        """Raised for each packet."""
        self.packets: list[bytes] = []

    async def _send(self, data: bytes) -> None:
        self.packets.append(data)
        if self.error is not None:
            raise self.error
        self.sent.append(data)

    async def most_in_flight(self, size: int) -> int:
        """Send `size` bytes to a peer that acknowledges each packet and has aiortc's window."""
        for _ in range(size // 50_000):
            self.channel.send(bytes(50_000))
        await asyncio.sleep(0)
        most = 0
        while self.sctp._sent_queue:
            most = max(most, self.sctp._flight_size)
            sack = SackChunk()
            sack.cumulative_tsn, sack.advertised_rwnd = self.sctp._sent_queue[0].tsn, RECEIVE_WINDOW
            await self.sctp._receive_sack_chunk(sack)
        return most


@pytest.fixture
async def stock() -> AsyncIterator[End]:
    end = End()
    yield end
    end.error = None
    await end.connection.close()


@pytest.fixture
async def corrected() -> AsyncIterator[End]:
    end = End()
    CorrectedAssociation.install(end.connection)
    yield end
    await end.connection.close()


async def test_the_bytes_in_flight_have_a_limit(stock: End, corrected: End) -> None:
    assert await stock.most_in_flight(1_000_000) > 2 * MAX_IN_FLIGHT
    assert MAX_IN_FLIGHT // 2 < await corrected.most_in_flight(1_000_000) <= MAX_IN_FLIGHT + 4096


async def test_a_message_leaves_while_the_event_loop_is_blocked(stock: End, corrected: End) -> None:
    for end in stock, corrected:
        end.channel.send(b"heartbeat")
    assert not stock.packets
    assert len(corrected.packets) == 1
    await asyncio.sleep(0)
    assert [b"heartbeat" in packet for packet in stock.packets + corrected.packets] == [True, True]


async def test_only_a_blocked_event_loop_sends_beyond_the_window(
    corrected: End, monkeypatch: pytest.MonkeyPatch
) -> None:
    window = corrected.sctp._cwnd
    corrected.channel.send(bytes(2 * window))
    await asyncio.sleep(0.1)
    corrected.channel.send(b"heartbeat")
    assert corrected.sctp._flight_size == window
    later = asyncio.get_running_loop().time() + 0.1
    with monkeypatch.context() as patch:
        patch.setattr(asyncio.get_running_loop(), "time", lambda: later)
        corrected.channel.send(b"second")
    assert b"heartbeat" in corrected.packets[-2]
    assert corrected.sctp._cwnd == window


async def test_a_fast_network_gets_a_short_timeout(stock: End, corrected: End) -> None:
    for end in stock, corrected:
        end.sctp._update_rto(0.001)
    assert (stock.sctp._rto, corrected.sctp._rto) == (1, 0.2)


@pytest.mark.parametrize("error", [ConnectionError("closed"), SSL.Error("protocol is shutdown")])
async def test_a_closed_connection_raises_nothing(
    stock: End, corrected: End, error: Exception
) -> None:
    for end in stock, corrected:
        end.channel.send(b"lost")
        await asyncio.sleep(0)
        end.sctp._sent_queue[0]._retransmit = True
        end.error = error
    with pytest.raises(type(error)):
        await stock.sctp._transmit(now=0)
    await corrected.sctp._transmit(now=0)
    assert corrected.sctp._sent_queue[0]._sent_count == 2


async def test_a_late_init_is_answered(corrected: End) -> None:
    await corrected.sctp._receive_chunk(InitChunk())
    (chunk,) = parse_packet(corrected.sent[-1])[3]
    assert isinstance(chunk, InitAckChunk)


async def test_chunks_out_of_order_are_acknowledged_when_the_numbers_wrap_around(
    corrected: End,
) -> None:
    corrected.sctp._last_received_tsn = SCTP_TSN_MODULO - 3
    for tsn in 0, SCTP_TSN_MODULO - 1, SCTP_TSN_MODULO - 2:
        corrected.sctp._mark_received(tsn)
    assert corrected.sctp._last_received_tsn == 0
