"""Limits how much the system keeps for a client that does not read."""

import asyncio
import socket
from typing import Final

_BYTES: Final = 32_768
"""Enough for 160 KB a second to the other side of the world. By itself, Linux keeps up to 4 MB for
each connection. Then a few hundred hostile clients take the memory that it has for all."""


def limit_send_buffers(listener: asyncio.Server) -> None:
    """Limit the buffers of all connections that a server will accept."""
    for listening in listener.sockets:
        listening.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, _BYTES)
