"""The step through a TURN server, which relays between members that cannot connect directly."""

from __future__ import annotations

import asyncio
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from typing import TYPE_CHECKING, Any, Final

from aioice import stun
from aioice.turn import TurnTransport, create_turn_endpoint

from wraft.node.doctor.connection.failure import StepFailed
from wraft.transport.webrtc import TURN_ERRORS

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from wraft.node.doctor.connection.ice_urls import IceUrl

_TIMEOUT: Final = 6.0
"""Seconds until the server gives a relayed address, and again until a packet arrives."""
_INTERVAL: Final = 0.2
"""Seconds between two packets."""

_UNAUTHORIZED: Final = 401


class _End(asyncio.DatagramProtocol):
    """One of two relayed addresses that send packets to each other."""

    def __init__(self) -> None:
        self.received = asyncio.Event()
        self.closed = asyncio.Event()

    def datagram_received(self, data: bytes, addr: Any) -> None:  # noqa: ARG002  (the base class's)
        self.received.set()

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002  (the base class's)
        self.closed.set()


async def use_relay(server: IceUrl) -> None:
    """Send packets between two relayed addresses.

    :raises StepFailed: the server gives no relayed address, or no packet arrives
    """
    async with AsyncExitStack() as stack:
        one, first = await stack.enter_async_context(_relayed_address(server))
        two, second = await stack.enter_async_context(_relayed_address(server))
        with suppress(TimeoutError):
            async with asyncio.timeout(_TIMEOUT):
                while not (first.received.is_set() and second.received.is_set()):
                    # Each end receives only from addresses to which it has sent.
                    one.sendto(b"test", two.get_extra_info("sockname"))
                    two.sendto(b"test", one.get_extra_info("sockname"))
                    await asyncio.sleep(_INTERVAL)
                return
    raise StepFailed(
        "TURN",
        f"{server.url} accepts members, but relays no packets.",
        "Let its relay ports through its firewall (for coturn: UDP, 49152 to 65535). Behind a "
        "router, set its public address (external-ip). It must also relay to its own address "
        "(allowed-peer-ip).",
    )


@asynccontextmanager
async def _relayed_address(server: IceUrl) -> AsyncIterator[tuple[TurnTransport, _End]]:
    server.resolve()  # an unknown name has its own error
    try:
        async with asyncio.timeout(_TIMEOUT):
            transport, end = await create_turn_endpoint(
                _End,
                (server.host, server.port),
                server.username,
                server.credential,
                ssl=server.transport == "tls" or None,
                transport="udp" if server.transport == "udp" else "tcp",
            )
    except stun.TransactionFailed as error:
        raise _explain(server, error.response.error_code or 0) from None
    except (OSError, stun.TransactionError):  # with TimeoutError
        raise server.no_response() from None
    try:
        yield transport, end
    finally:
        transport.close()
        with suppress(TimeoutError):
            await asyncio.wait_for(end.closed.wait(), 1)


def _explain(server: IceUrl, code: int) -> StepFailed:
    reason = TURN_ERRORS.get(code, "error")
    if code == _UNAUTHORIZED:
        advice = (
            "Give the TURN server and the introducer the same secret, and set the clocks of both."
        )
    else:
        advice = "See the log of the TURN server, and its limits."
    return StepFailed("TURN", f"{server.url} refuses to relay: {reason} ({code}).", advice)
