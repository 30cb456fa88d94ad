"""`BrowserTransport`: the transport of a member in a browser window."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Any

import js
from pyodide.ffi import JsException, create_proxy

from wraft.transport.common.settings import IceServer
from wraft.transport.webrtc._browser.connection import BrowserConnection
from wraft.transport.webrtc._browser.event_handlers import EventHandlers
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._signalling.frames import Socket, SocketOwner
from wraft.transport.webrtc._transport import MeshTransport


class WebRTCUnavailable(Exception):
    """WebRTC is unavailable in this browser. The message is suitable for the page's user."""


class BrowserTransport(MeshTransport):
    """The WebRTC transport for browser windows. See `MeshTransport` for arguments and methods.

    It runs in the page's main thread and calls `deliver` directly from each message event. Call
    `leave` on the `pagehide` event. In a browser without WebRTC, `start` raises
    `WebRTCUnavailable`, which a `Node` reports as `TransportFailed`.
    """

    is_transient = True
    """A window may close at any time; see `wraft.core.Config.voter_priority`."""

    _online: Any = None
    """The proxy of the listener to the browser's `online` event."""

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        if not hasattr(js, "RTCPeerConnection"):
            raise WebRTCUnavailable(
                "This browser has no WebRTC, or it is switched off, so this window cannot connect"
                " to the others. Use a current Chromium, Firefox or Safari, and allow WebRTC."
            )
        await super().start(node_id, deliver, peers_changed)
        # Not `window.ononline`, which the page or another member in it may use.
        self._online = create_proxy(self._on_online)
        js.addEventListener("online", self._online)

    def leave(self) -> None:
        super().leave()
        if self._online is not None:
            js.removeEventListener("online", self._online)
            self._online.destroy()
            self._online = None

    async def stop(self) -> None:
        await super().stop()
        await asyncio.sleep(0)  # the event handlers are destroyed in the next turn of the loop

    def _connect(
        self, session: WebRTCSession, ice_servers: Sequence[IceServer]
    ) -> BrowserConnection:
        return BrowserConnection(session, ice_servers)

    def _open_websocket(self, address: str, owner: SocketOwner) -> Socket:
        return BrowserSocket(address, owner)

    def _open_broker_socket(self, address: str, owner: SocketOwner) -> Socket:
        from wraft.transport.webrtc._browser.mqtt import (  # noqa: PLC0415  few pages
            open_broker_socket,
        )

        return open_broker_socket(address, self._cluster_key, owner)

    def _on_online(self, _event: object) -> None:
        if self._mesh is not None:
            self._mesh.on_network_changed()


class BrowserSocket:
    """A `Socket` over the browser's WebSocket."""

    def __init__(self, url: str, owner: SocketOwner) -> None:
        self._owner = owner
        self._handlers = EventHandlers()
        self._socket: Any = None
        try:
            self._socket = js.WebSocket.new(url)
        except JsException:
            # The browser rejects the address, for example ws:// from a page of https://. It shows
            # the reason in its console only.
            self._failed = asyncio.get_running_loop().call_soon(owner.on_closed)
            return
        self._handlers.on(self._socket, "onopen", lambda _: owner.on_opened())
        self._handlers.on_message(self._socket, self._on_message)
        self._handlers.on(self._socket, "onclose", self._on_close)

    def send(self, text: str) -> None:
        if self._socket is not None:
            self._socket.send(text)

    def close(self) -> None:
        self._handlers.clear()
        if self._socket is None:
            self._failed.cancel()
        else:
            self._socket.close()

    def _on_message(self, data: object) -> None:
        if isinstance(data, str):
            self._owner.on_received(data)
        else:  # Ignoring it would exempt it from the owner's rate limit.
            self.close()
            self._owner.on_closed()

    def _on_close(self, _event: object) -> None:
        self._handlers.clear()
        self._owner.on_closed()
