"""`NativeTransport`: the transport of a member in a process without a browser.

It needs this package's `native` extra, and for an MQTT broker also its `mqtt` extra. Importing it
raises `ImportError` if the installed aiortc or aioice is incompatible.
"""

import asyncio
import logging
from collections.abc import Callable, Sequence
from contextlib import suppress
from importlib.util import find_spec

from wraft.transport.common.settings import IceServer
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._mqtt.broker_socket import BrokerSocket
from wraft.transport.webrtc._native.compatibility import check_internals
from wraft.transport.webrtc._signalling.frames import Socket, SocketOwner
from wraft.transport.webrtc._transport import MeshTransport

try:
    from websockets.asyncio.client import ClientConnection
    from websockets.exceptions import ConnectionClosed, WebSocketException

    from wraft.transport.common.native import connect_websocket

    check_internals()  # The next import already uses some of them.
    from wraft.transport.webrtc._native.connection import NativeConnection
except ModuleNotFoundError as error:
    missing = str(error.name).partition(".")[0]
    raise ModuleNotFoundError(
        f"WebRTC needs {missing}. In WRaft's repository, run: "
        'pip install "./packages/transport-webrtc[native]"',
        name=missing,
    ) from error


class NativeTransport(MeshTransport):
    """The WebRTC transport for processes. See `MeshTransport` for arguments and methods.

    It connects to browser windows and to other processes, using at most one STUN server and one
    TURN server.

    :raises ModuleNotFoundError: an address is that of an MQTT broker, and the `mqtt` extra is not
        installed
    """

    def _require_mqtt(self) -> None:
        if find_spec("aiomqtt") is None:
            raise ModuleNotFoundError(
                "An MQTT broker needs aiomqtt. In WRaft's repository, run: "
                'pip install "./packages/transport-webrtc[mqtt]"',
                name="aiomqtt",
            )

    def _connect(
        self, session: WebRTCSession, ice_servers: Sequence[IceServer]
    ) -> NativeConnection:
        return NativeConnection(session, ice_servers, on_closing=self._track)

    def _open_websocket(self, address: str, owner: SocketOwner) -> Socket:
        return NativeSocket(address, owner, on_closing=self._track)

    def _open_broker_socket(self, address: str, owner: SocketOwner) -> Socket:
        # The MQTT client takes long to load, and few members need it.
        from wraft.transport.webrtc._native.mqtt import NativePlatform  # noqa: PLC0415  see above

        key = self._cluster_key
        return BrokerSocket(address, key, owner, NativePlatform(), on_closing=self._track)


# ------------------------------------------------------------------ the WebSocket to the introducer


_CLOSE_TIMEOUT = 1.0
"""Seconds for the last frames and the closing handshake."""

_logger = logging.getLogger("wraft.transport.webrtc")


class NativeSocket:
    """A `Socket` over a WebSocket, which opens in a background task.

    :param on_closing: called with a task that ends when the WebSocket is closed, after `close`
    """

    def __init__(
        self,
        url: str,
        owner: SocketOwner,
        *,
        on_closing: Callable[[asyncio.Task[None]], None],
    ) -> None:
        self._url = url
        self._owner = owner
        self._on_closing = on_closing
        self._is_closing = False
        self._outgoing: asyncio.Queue[str | None] = asyncio.Queue()
        """Texts to send; None closes the WebSocket."""
        self._websocket: ClientConnection | None = None
        self._task = asyncio.get_running_loop().create_task(self._run())

    def send(self, text: str) -> None:
        self._outgoing.put_nowait(text)

    def close(self) -> None:
        if not self._is_closing:
            self._is_closing = True
            self._outgoing.put_nowait(None)
            self._on_closing(asyncio.get_running_loop().create_task(self._finish()))

    async def _finish(self) -> None:
        if self._websocket is not None:
            await asyncio.wait({self._task}, timeout=_CLOSE_TIMEOUT)
            self._websocket.transport.abort()
        else:
            self._task.cancel()
        await asyncio.wait({self._task})

    async def _run(self) -> None:
        try:
            async with connect_websocket(self._url, close_timeout=_CLOSE_TIMEOUT) as websocket:
                self._websocket = websocket
                await self._use(websocket)
        except OSError, ValueError, WebSocketException:
            pass  # it closed, or could not be opened
        except Exception:
            # Report the end in any case: the mesh tries again only then.
            _logger.exception("the WebSocket to the introducer failed")
        if not self._is_closing:
            self._owner.on_closed()

    async def _use(self, websocket: ClientConnection) -> None:
        if not self._is_closing:
            self._owner.on_opened()
        writer = asyncio.create_task(self._write(websocket))
        try:
            async for text in websocket:
                if not isinstance(text, str):
                    return  # Ignoring it would exempt it from the owner's rate limit.
                if not self._is_closing:
                    self._owner.on_received(text)
        finally:
            writer.cancel()
            await asyncio.wait({writer})

    async def _write(self, websocket: ClientConnection) -> None:
        with suppress(ConnectionClosed):
            while (text := await self._outgoing.get()) is not None:
                await websocket.send(text)
            await websocket.close()
