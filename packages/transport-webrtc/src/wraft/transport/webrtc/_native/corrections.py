"""Fixes for bugs in aiortc and aioice, through their private attributes.

Only the objects of this package's connections are changed, so other users of the two libraries in
the process are not affected. List each internal name that a correction needs in `compatibility`.
"""

import asyncio
import socket
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from aioice import stun
from aiortc import RTCDataChannel, RTCPeerConnection
from aiortc.rtcdtlstransport import SSL
from aiortc.rtcsctptransport import SCTP_RTO_MAX, Chunk, RTCSctpTransport, SackChunk

# ---------------------------------------------------------------------------------- SCTP (RFC 9260)


MAX_IN_FLIGHT = 128 * 2**10
"""The largest congestion window, in bytes."""

_RTO_MIN = 0.2
"""The shortest retransmission timeout, in seconds. aiortc uses the one second of RFC 9260, section
16, which is long enough for a single lost packet to cause an election."""

_BLOCKED_AFTER = 0.05
"""The event loop counts as blocked when one of its iterations has taken this many seconds."""


class CorrectedAssociation(RTCSctpTransport):
    """aiortc's SCTP association, with a bounded window, shorter delays and a bug fix."""

    _window_full_at: float | None = None
    """When a message first had to wait, in this iteration of the event loop."""

    @classmethod
    def install(cls, connection: RTCPeerConnection) -> RTCSctpTransport:
        """Change the class of a connection's association, for which aiortc has no parameter."""
        sctp = connection.sctp
        assert sctp is not None, "the connection has a data channel"
        sctp.__class__ = cls
        return sctp

    def _data_channel_send(self, channel: RTCDataChannel, data: bytes | str) -> None:
        super()._data_channel_send(channel, data)
        # aiortc sends in a task, but a member that applies a backlog blocks the event loop, and
        # its heartbeats must leave meanwhile. Nothing in these coroutines ever waits.
        #
        # No upstream issue is known. Remove when aiortc can send while the event loop is blocked,
        # or when a member no longer blocks it.
        now = time.monotonic()
        with suppress(StopIteration):
            self._data_channel_flush(now=now).send(None)
        if not self._outbound_queue:
            return
        loop = asyncio.get_running_loop()
        if self._window_full_at is None:
            self._window_full_at = loop.time()
            loop.call_soon(setattr, self, "_window_full_at", None)
        elif loop.time() - self._window_full_at > _BLOCKED_AFTER:
            # The acknowledgements that would open the window cannot be read. aiortc still limits
            # each burst to four packets.
            window, self._cwnd = self._cwnd, MAX_IN_FLIGHT
            for step in self._transmit, self._data_channel_flush:
                with suppress(StopIteration):
                    step(now=now).send(None)
            self._cwnd = window

    async def _receive_sack_chunk(self, chunk: SackChunk) -> None:
        # An aiortc peer offers a window of 1 MiB. With that much in flight, a heartbeat waits two
        # to four times as long behind a snapshot, and the snapshot arrives no sooner.
        #
        # No upstream issue is known. Remove when aiortc lets a caller limit the window.
        await super()._receive_sack_chunk(chunk)
        self._cwnd = min(self._cwnd, MAX_IN_FLIGHT)

    def _update_rto(self, R: float) -> None:  # noqa: N803 - its name in aiortc and in the RFC
        # No upstream issue is known. Remove when aiortc lets a caller set the minimum timeout.
        super()._update_rto(R)
        if self._srtt is not None and self._rttvar is not None:
            self._rto = max(_RTO_MIN, min(self._srtt + 4 * self._rttvar, SCTP_RTO_MAX))

    def _t3_expired(self) -> None:
        # aiortc doubles the timeout each time. Under heavy packet loss, the pauses grow
        # until the peer closes the connection as silent. The congestion window still shrinks.
        #
        # No upstream issue is known. Remove when aiortc lets a caller disable the backoff.
        timeout = self._rto
        super()._t3_expired()
        self._rto = timeout

    async def _send_chunk(self, chunk: Chunk, verification_tag: int | None = None) -> None:
        try:
            await super()._send_chunk(chunk, verification_tag)
        except ConnectionError, SSL.Error:
            # Treat the packet as lost. aiortc would let the error escape from a task, and the end
            # of the connection is reported elsewhere. DTLS raises its own error between its
            # shutdown and the change of its state.
            #
            # See aiortc/aiortc#1040. Remove when aiortc handles both errors in its own tasks.
            return


# ----------------------------------------------------------------------------------- ICE (RFC 8445)


def fall_back_to_loopback(association: RTCSctpTransport) -> None:
    """Offer 127.0.0.1 if the machine has no other address, so that its members can still connect.

    aioice never gathers a loopback candidate, as RFC 8445, section 5.1.1.1, requires.

    See aiortc/aioice#2. Remove when aiortc and aioice let a caller choose the local addresses.
    """
    ice: Any = association.transport.transport._connection
    gather = ice.get_component_candidates

    def gather_with_fallback(component: int, addresses: list[str], **options: Any) -> Any:
        return gather(component, addresses or ["127.0.0.1"], **options)

    ice.get_component_candidates = gather_with_fallback


CHECK_INTERVAL = 1.0
"""Seconds between two repetitions."""


class IceChecks:
    """Repeats the unanswered checks of a connection once a second, while it is being made.

    aioice doubles the pause before each retransmission, up to eight seconds (RFC 8489, section
    6.2.1). If the network comes back during such a pause, both ends wait. Browsers check more often
    than once a second, too.

    No upstream issue is known. Remove when aiortc and aioice let a caller limit the pause.

    :param ice: the connection of aioice
    """

    def __init__(self, ice: Any) -> None:  # aioice has no types
        self._ice = ice
        self._loop = asyncio.get_running_loop()
        self._timer: asyncio.TimerHandle | None = None

    @classmethod
    def of(cls, association: RTCSctpTransport) -> IceChecks:
        """Make the object for the connection that an association uses."""
        return cls(association.transport.transport._connection)

    def start(self) -> None:
        """Start repeating checks, until ICE connects or fails."""
        if self._timer is None:
            self._timer = self._loop.call_later(CHECK_INTERVAL, self._repeat)

    def stop(self) -> None:
        if self._timer is not None:
            self._timer.cancel()

    def _repeat(self) -> None:
        if self._ice._check_list_done:
            return
        for protocol in self._ice._protocols:
            for transaction in protocol.transactions.values():
                request, address = transaction._Transaction__request, transaction._Transaction__addr
                protocol.send_stun(request, address)
        self._timer = self._loop.call_later(CHECK_INTERVAL, self._repeat)


_MAX_DATAGRAM = 2048
"""Peers send at most 1,500 bytes. aioice takes quadratic time for STUN with many fingerprints."""
_LAST_DTLS = 63
"""The highest first byte of STUN and DTLS (RFC 7983). These connections carry no RTP."""
_MAX_CANDIDATES = 256
"""Anyone who has seen a check can replay it from many ports, and aioice keeps a pair for each."""


class SizeLimit(list[Any]):
    """aioice's list of sockets. Each one that is added drops oversized datagrams from then on.

    That is before it contacts a STUN server, which learns its port.

    No upstream issue is known. Remove when aioice limits the size of a STUN message or parses it in
    linear time.
    """

    @classmethod
    def install(cls, association: RTCSctpTransport) -> None:
        association.transport.transport._connection._protocols = cls()

    def append(self, protocol: Any) -> None:
        receive = protocol.datagram_received

        def receive_unless_oversized(data: bytes, address: object) -> None:
            if len(data) <= _MAX_DATAGRAM:
                receive(data, address)

        protocol.datagram_received = receive_unless_oversized
        super().append(protocol)


class DatagramFilter:
    """Admits only STUN and DTLS from the peer's addresses, and only valid STUN from others.

    aioice passes all but STUN to aiortc, whoever sent it. There an empty datagram or a long one
    that looks like RTP closes the connection, and a forged DTLS record breaks the handshake.

    Make it when the connection has its sockets, and before the peer learns their addresses.

    No upstream issue is known. Remove when aiortc ignores empty and oversized datagrams, and aioice
    limits its candidate pairs and drops data from unverified addresses (0.15.2 drops it only from
    unpaired ones).
    """

    def __init__(self, association: RTCSctpTransport) -> None:
        self._ice: Any = association.transport.transport._connection
        self._admitted: set[object] = set()
        protocols: list[Any] = self._ice._protocols
        for protocol in protocols:
            protocol.datagram_received = partial(self._receive, protocol.datagram_received)
        while not self._ice._queue.empty():  # from strangers, while it gathered candidates
            self._ice._queue.get_nowait()

    def _receive(self, receive: Callable[..., None], data: bytes, address: tuple[Any, ...]) -> None:
        if len(data) > _MAX_DATAGRAM:  # This runs before `SizeLimit`.
            return
        ice, source = self._ice, address[:2]
        try:
            if data and data[0] <= _LAST_DTLS and (source in self._admitted or self._admit(source)):
                receive(data, address)
            elif len(ice._remote_candidates) + len(ice._early_checks) < _MAX_CANDIDATES:
                stun.parse_message(data)
                receive(data, address)
                self._admit(source)
        except ValueError:
            return

    def _admit(self, source: object) -> bool:
        """Once ICE has connected, a new address must answer a check: its own could be a replay."""
        ice = self._ice
        if any(address == source for _, address, _ in ice._early_checks) or any(
            not ice._check_list_done
            or pair.remote_candidate.type != "prflx"
            or pair.state is pair.State.SUCCEEDED
            for pair in ice._check_list
            if pair.remote_addr == source
        ):
            self._admitted.add(source)
        return source in self._admitted


# ---------------------------------------------------------------------------------- TURN (RFC 8656)


_CHANNEL_REFRESH = 240
"""Seconds; a minute less than the lifetime of a permission (RFC 8656, section 9)."""


def renew_permissions_in_time(sctp: RTCSctpTransport) -> None:
    """Bind TURN channels again before their permissions expire. Call it after gathering candidates.

    aioice renews a permission only by binding its channel again, after 500 seconds. coturn keeps
    the permission as long as the channel, but a server that follows the RFC drops it after 300.

    No upstream issue is known. Remove when aioice renews permissions.
    """
    for protocol in sctp.transport.transport._connection._protocols:
        if (relay := _turn_client(protocol)) is not None:
            relay.channel_refresh_time = _CHANNEL_REFRESH


def _turn_client(protocol: Any) -> Any:
    """Return the TURN client behind one of aioice's sockets, or None if it is not relayed."""
    return getattr(protocol.transport, "_TurnTransport__inner_protocol", None)


# -------------------------------------------------------------------------------------- the sockets


_RECEIVE_BUFFER = 4 * 2**20
"""Bytes that the kernel buffers for each UDP socket, if its limit allows that. aiortc reads one
packet in a turn of the event loop, and with the default a burst overflows."""

_FLUSH_TIMEOUT = 0.5
"""Seconds that queued data may wait for the congestion window before a connection is closed."""

_CLOSE_TIMEOUT = 1.0
"""Seconds for an orderly close, which hangs while the network is down."""

_CHECK_PAUSE = 0.05
"""Seconds; longer than aioice's pause between two connectivity checks, so that the current one
ends."""


def enlarge_buffers(sctp: RTCSctpTransport) -> None:
    """Enlarge the receive buffers. Call it when the connection has its sockets.

    See aiortc/aioice#55, which raised the size to only 256 KiB. Remove when aiortc and aioice let a
    caller set it.
    """
    for protocol in sctp.transport.transport._connection._protocols:
        opened = protocol.transport.get_extra_info("socket")
        if opened is not None:  # a relay has no socket of its own
            opened.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _RECEIVE_BUFFER)


async def close_connection(connection: RTCPeerConnection, sctp: RTCSctpTransport) -> None:
    """Close a connection, its tasks and its sockets.

    aiortc leaves them behind if its `close` is cancelled, or is called while the connection is
    being made.

    Call it once, never cancel it, and wait for a negotiation in progress to finish first.

    No upstream issue is known. Remove when aiortc's `close` releases all tasks and sockets in both
    cases, and does not hang while the network is down.
    """
    await _flush(sctp)
    closing = asyncio.create_task(connection.close())
    _, pending = await asyncio.wait({closing}, timeout=_CLOSE_TIMEOUT)
    if pending:
        _abort_sockets(sctp)
        await asyncio.wait({closing}, timeout=_CLOSE_TIMEOUT)
        closing.cancel()
        await asyncio.wait({closing})
    ice = sctp.transport.transport._connection
    if ice._query_consent_task is None:
        # ICE was not connected. If it is connecting now, it begins to query consent after this.
        await asyncio.sleep(_CHECK_PAUSE)
    if ice._query_consent_task is not None:
        ice._query_consent_task.cancel()
        await asyncio.wait({ice._query_consent_task})
    await sctp.stop()  # again: the association may have started in the meantime


async def _flush(sctp: RTCSctpTransport) -> None:
    """Let queued data leave, because aiortc's abort would overtake it, and with it the bye."""
    with suppress(TimeoutError):
        async with asyncio.timeout(_FLUSH_TIMEOUT):
            while sctp._outbound_queue and sctp.state == "connected":  # noqa: ASYNC110 - no event
                await asyncio.sleep(0.01)


def _abort_sockets(sctp: RTCSctpTransport) -> None:
    for protocol in sctp.transport.transport._connection._protocols:
        (_turn_client(protocol) or protocol).transport.abort()
