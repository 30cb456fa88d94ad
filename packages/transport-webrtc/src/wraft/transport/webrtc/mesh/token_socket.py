"""A WebSocket to an introducer that admits only clients with a token."""

import asyncio
import logging
from collections.abc import Awaitable, Callable

from wraft.transport.webrtc.signalling.introducer_address import address_with_token
from wraft.transport.webrtc.signalling.introducer_socket import Socket, SocketOwner

AccessToken = Callable[[], Awaitable[str]]
"""Gets a new token; "" if there is none. An introducer that needs one then says so."""
OpenSocket = Callable[[str, SocketOwner], Socket]

_log = logging.getLogger("wraft.transport.webrtc")


class TokenSocket:
    """Gets a token, and then opens a socket at the address with it. Is a `Socket`."""

    def __init__(
        self, address: str, owner: SocketOwner, token: AccessToken, open_socket: OpenSocket
    ) -> None:
        self._address = address
        self._owner = owner
        self._token = token
        self._open_socket = open_socket
        self._socket: Socket | None = None
        self._opening = asyncio.get_running_loop().create_task(self._open())

    def send(self, text: str) -> None:
        """See `Socket`."""
        if self._socket is not None:
            self._socket.send(text)

    def close(self) -> None:
        """See `Socket`."""
        self._opening.cancel()
        if self._socket is not None:
            self._socket.close()

    async def _open(self) -> None:
        try:
            token = await self._token()
        except Exception as error:  # noqa: BLE001  it is the user's function
            # Not the whole error: it could have the token.
            _log.warning("no token for the introducer: %s", type(error).__name__)
            self._owner.on_closed()
            return
        self._socket = self._open_socket(address_with_token(self._address, token), self._owner)
