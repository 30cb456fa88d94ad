"""The WebSocket to an introducer in a browser window."""

import asyncio

import js
from pyodide.ffi import JsException

from wraft.transport.webrtc.browser.event_handlers import EventHandlers
from wraft.transport.webrtc.browser.js_types import JsBytes, WebSocket, Window
from wraft.transport.webrtc.signalling.introducer_socket import SocketOwner

_window: Window = js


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
