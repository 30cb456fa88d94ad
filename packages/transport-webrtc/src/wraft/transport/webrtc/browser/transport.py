"""`BrowserTransport`: the transport of a member in a browser window."""

import asyncio
from collections.abc import Sequence

import js
from pyodide.ffi import JsException, create_proxy

from wraft.transport.webrtc.browser.connection import BrowserConnection
from wraft.transport.webrtc.browser.event_handlers import EventHandlers
from wraft.transport.webrtc.browser.js_types import JsBytes, WebSocket, Window
from wraft.transport.webrtc.errors import WebRTCUnavailable
from wraft.transport.webrtc.ice import IceServer, NetworkPath
from wraft.transport.webrtc.mesh.backend import Peering
from wraft.transport.webrtc.signalling.addresses import is_broker_address
from wraft.transport.webrtc.signalling.frames import Socket, SocketOwner
from wraft.transport.webrtc.transport import AsyncioBackend, MeshTransport

_window: Window = js


class _Backend(AsyncioBackend):
    """`mesh.backend.Backend` in a browser."""

    def __init__(self, cluster_key: str) -> None:
        super().__init__()
        self._cluster_key = cluster_key
        # Not `window.ononline`, which the page or another member in it may use.
        self._online = create_proxy(self._on_online)
        js.addEventListener("online", self._online)

    def stop(self) -> None:
        super().stop()
        if self._online is not None:
            js.removeEventListener("online", self._online)
            self._online.destroy()
            self._online = None

    def open_socket(self, address: str, owner: SocketOwner) -> Socket:
        if is_broker_address(address):
            from wraft.transport.webrtc.browser.mqtt import open_broker_socket  # noqa: PLC0415  few pages

            return open_broker_socket(address, self._cluster_key, owner)
        return self.open_with_token(address, owner, BrowserSocket)

    def connect(self, peering: Peering, ice_servers: Sequence[IceServer]) -> BrowserConnection:
        return BrowserConnection(peering, ice_servers)

    def _on_online(self, _event: object) -> None:
        self.mesh.on_network_changed()


class BrowserTransport(MeshTransport[_Backend]):
    """The transport of a member in a browser window. See `MeshTransport` for its methods.

    It runs in the page's main thread, and calls `deliver` in the event of each message. `start`
    raises `WebRTCUnavailable` if the browser has no WebRTC.
    """

    def _make_backend(self) -> _Backend:
        if not hasattr(_window, "RTCPeerConnection"):
            raise WebRTCUnavailable(
                "This browser has no WebRTC, or it is switched off, so this window cannot connect"
                " to the others. Use a current Chromium, Firefox or Safari, and allow WebRTC."
            )
        return _Backend(self._cluster_key)

    async def paths(self) -> dict[str, NetworkPath]:
        """Return the network path to each connected peer, as far as the browser knows it.

        It asks the browser each time, which takes a millisecond or two.
        """
        if self._mesh is None:
            return {}
        found = {}
        for peer, connection in self._mesh.connections().items():
            if isinstance(connection, BrowserConnection):
                path = await connection.path()
                if path is not None:
                    found[peer] = path
        return found

    async def stop(self) -> None:
        """Leave the cluster's room and close everything. No callback is called afterwards."""
        self.leave()
        await asyncio.sleep(0)  # the event handlers are destroyed in the next turn of the loop


class BrowserSocket:
    """A WebSocket that opens by itself. Is a `Socket`."""

    def __init__(self, url: str, owner: SocketOwner) -> None:
        self._owner = owner
        self._handlers = EventHandlers()
        self._socket: WebSocket | None = None
        try:
            self._socket = _window.WebSocket.new(url)
        except JsException:
            # The browser rejects the address, for example ws:// from a page of https://. It shows
            # the reason in its console only.
            self._failed = asyncio.get_running_loop().call_soon(owner.on_closed)
            return
        self._handlers.on(self._socket, "onopen", self._on_open)
        self._handlers.on_message(self._socket, self._on_message)
        self._handlers.on(self._socket, "onclose", self._on_close)

    def send(self, text: str) -> None:
        """See `Socket`."""
        if self._socket is not None:
            self._socket.send(text)

    def close(self) -> None:
        """See `Socket`."""
        self._handlers.clear()
        if self._socket is None:
            self._failed.cancel()
        else:
            self._socket.close()

    def _on_open(self, _event: object) -> None:
        self._owner.on_opened()

    def _on_message(self, data: JsBytes | str) -> None:
        if isinstance(data, str):
            self._owner.on_received(data)

    def _on_close(self, _event: object) -> None:
        self._handlers.clear()
        self._owner.on_closed()
