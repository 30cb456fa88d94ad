"""aiortc's SCTP association with the bytes in flight, and a retransmission timer that costs little.

`sctp.py` adds what replaces most of aiortc's sending and receiving.
"""

import asyncio
from collections.abc import Callable
from math import inf

from aiortc.rtcsctptransport import SCTP_RTO_MAX, SCTP_TSN_MODULO, RTCSctpTransport

from wraft.transport.common.link import LOW_THRESHOLD
from wraft.transport.webrtc.native.bytes_in_flight import BytesInFlight

MAX_IN_FLIGHT = 128 * 2**10
"""The largest congestion window, in bytes. aiortc does not respect the peer's receiver window."""

_RTO_MIN = 0.2
"""The shortest retransmission timeout, in seconds. aiortc has the second of RFC 9260, section 16.
With one packet in a hundred lost, every hundredth message would take that long."""


class AssociationState(RTCSctpTransport):
    """The state that sending, receiving and aiortc share."""

    received: Callable[[bytes], None]
    """Called with each frame, and with an empty one for anything that is not a frame."""
    drained: Callable[[], None]
    """Called when the bytes in flight fall to `LOW_THRESHOLD`."""
    in_flight: BytesInFlight
    loop: asyncio.AbstractEventLoop
    t3_deadline: float
    """When the retransmission timer T3 expires; infinite while nothing is in flight."""
    _acknowledged_tsn: int

    def on_acknowledged(self) -> None:
        """Update the bytes in flight after an acknowledgement of the peer."""
        self._cwnd = min(self._cwnd, MAX_IN_FLIGHT)
        in_flight = self.in_flight
        before = in_flight.size
        in_flight.acknowledge((self._last_sacked_tsn - self._acknowledged_tsn) % SCTP_TSN_MODULO)
        self._acknowledged_tsn = self._last_sacked_tsn
        if in_flight.size <= LOW_THRESHOLD < before:
            self.drained()

    def _update_rto(self, R: float) -> None:  # noqa: N803 - its name in aiortc and in the RFC
        super()._update_rto(R)
        if self._srtt is not None and self._rttvar is not None:
            self._rto = max(_RTO_MIN, min(self._srtt + 4 * self._rttvar, SCTP_RTO_MAX))

    # Every packet and every acknowledgement starts, moves or cancels T3 (RFC 9260, section 6.3.2).
    # aiortc makes a new timer each time. Here that only changes `t3_deadline`, and the event loop's
    # timer, when it fires too early, is set again.

    def _t3_start(self) -> None:
        self.t3_deadline = self.loop.time() + self._rto
        if self._t3_handle is None:
            self._t3_handle = self.loop.call_at(self.t3_deadline, self._on_t3_timer)

    def _t3_restart(self) -> None:
        self._t3_start()

    def _t3_cancel(self) -> None:
        self.t3_deadline = inf
        if self._association_state is not RTCSctpTransport.State.ESTABLISHED:
            super()._t3_cancel()

    def _on_t3_timer(self) -> None:
        self._t3_handle = None
        if self.t3_deadline <= self.loop.time():
            self.t3_deadline = inf
            self._t3_expired()
        elif self.t3_deadline < inf:
            self._t3_handle = self.loop.call_at(self.t3_deadline, self._on_t3_timer)
