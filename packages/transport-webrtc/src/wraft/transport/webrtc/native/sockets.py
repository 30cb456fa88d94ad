"""The sockets of an aiortc connection: a larger buffer, and a close that leaves nothing behind.

aiortc 1.16 leaves tasks and sockets behind if its `close` is cancelled, or is called while the
connection is being made.
"""

import asyncio
import socket

from aiortc import RTCPeerConnection
from aiortc.rtcsctptransport import RTCSctpTransport

_RECEIVE_BUFFER = 4 * 2**20
"""Bytes that the kernel buffers for each UDP socket, if its limit allows that. aiortc reads one
packet in a turn of the event loop, and with the default a burst overflows."""

_CLOSE_TIMEOUT = 1.0
"""Seconds for an orderly close, which hangs while the network is down."""

_CHECK_INTERVAL = 0.05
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
        await asyncio.sleep(_CHECK_INTERVAL)
    if ice._query_consent_task is not None:
        ice._query_consent_task.cancel()
        await asyncio.wait({ice._query_consent_task})
    await sctp.stop()  # again: the association may have started in the meantime


def _abort_sockets(sctp: RTCSctpTransport) -> None:
    for protocol in sctp.transport.transport._connection._protocols:
        transport = protocol.transport
        relay = getattr(transport, "_TurnTransport__inner_protocol", None)
        (transport if relay is None else relay.transport).abort()
