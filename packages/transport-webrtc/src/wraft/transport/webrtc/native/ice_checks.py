"""Repeats ICE's connectivity checks once a second while a connection is being made.

aioice 0.13 doubles the pause before each retransmission, up to eight seconds (RFC 8489, section
6.2.1). If the network comes back during such a pause, both ends wait. Browsers check more often
than once a second, too.
"""

import asyncio
from typing import Any

from aiortc.rtcsctptransport import RTCSctpTransport

CHECK_INTERVAL = 1.0
"""Seconds between two repetitions."""


class IceChecks:
    """Repeats the unanswered checks of a connection.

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
