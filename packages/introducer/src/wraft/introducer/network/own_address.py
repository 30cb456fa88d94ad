"""The address at which a server listens."""

import asyncio

from wraft.introducer.network.handshake import WEBSOCKET_PATH


def address_of(listener: asyncio.Server | None) -> tuple[str, int]:
    """Return the host and port; the first ones if there are several.

    :raises RuntimeError: the server does not listen.
    """
    if listener is None or not listener.sockets:
        raise RuntimeError("the introducer does not listen")
    host, port = listener.sockets[0].getsockname()[:2]
    return host, port


def url_of(listener: asyncio.Server | None) -> str:
    """Return the URL for clients on this machine. See `address_of`."""
    host, port = address_of(listener)
    host = {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host)  # noqa: S104  this binds nothing
    return f"ws://{f'[{host}]' if ':' in host else host}:{port}{WEBSOCKET_PATH}"
