"""Corrections of aioice: frequent checks, larger buffers, and a close without leaks."""

import asyncio
import socket
from typing import Any

from aiortc import RTCPeerConnection
from aiortc.rtcsctptransport import RTCSctpTransport

CHECK_INTERVAL = 1.0
"""Seconds between two repetitions."""


class IceChecks:
    """Repeats the unanswered checks of a connection once a second, while it is being made.

    aioice doubles the pause before each retransmission, up to eight seconds (RFC 8489, section
    6.2.1). If the network comes back during such a pause, both ends wait. Browsers check more often
    than once a second, too.

    :param ice: the connection of aioice
    """

    def __init__(self, ice: Any) -> None:  # aioice has no types
        self._ice = ice
        self._loop = asyncio.get_running_loop()
        self._timer: asyncio.TimerHandle | None = None

    @classmethod
    def of(cls, association: RTCSctpTransport) -> "IceChecks":
        """Make the object for the connection that an association uses."""
        return cls(association.transport.transport._connection)

    def start(self) -> None:
        """Start. It stops by itself when ICE is connected or has failed."""
        if self._timer is None:
            self._timer = self._loop.call_later(CHECK_INTERVAL, self._repeat)

    def stop(self) -> None:
        """Stop. Idempotent."""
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


# -------------------------------------------------------------------------------------- the sockets


_RECEIVE_BUFFER = 4 * 2**20
"""Bytes that the kernel buffers for each UDP socket, if its limit allows that. aiortc reads one
packet in a turn of the event loop, and with the default a burst overflows."""

_CLOSE_TIMEOUT = 1.0
"""Seconds for an orderly close, which hangs while the network is down."""

_CHECK_PAUSE = 0.05
"""Seconds; longer than aioice's pause between two connectivity checks, so that the current one
ends."""


def enlarge_buffers(sctp: RTCSctpTransport) -> None:
    """Enlarge the receive buffers. Call it when the connection has its sockets."""
    for protocol in sctp.transport.transport._connection._protocols:
        opened = protocol.transport.get_extra_info("socket")
        if opened is not None:  # a relay has no socket of its own
            opened.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _RECEIVE_BUFFER)


async def close_connection(connection: RTCPeerConnection, sctp: RTCSctpTransport) -> None:
    """Close a connection, its tasks and its sockets.

    aiortc leaves them behind if its `close` is cancelled, or is called while the connection is
    being made.

    Call it once, never cancel it, and wait for a negotiation that is under way before.
    """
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


def _abort_sockets(sctp: RTCSctpTransport) -> None:
    for protocol in sctp.transport.transport._connection._protocols:
        transport = protocol.transport
        relay = getattr(transport, "_TurnTransport__inner_protocol", None)
        (transport if relay is None else relay.transport).abort()
