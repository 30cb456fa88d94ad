"""Sets Python functions as JavaScript event handlers, and destroys their proxies afterwards."""

import asyncio
from collections.abc import Callable
from typing import Any

from pyodide.code import run_js
from pyodide.ffi import create_proxy

from wraft.transport.webrtc.browser.frames import frames
from wraft.transport.webrtc.browser.js_types import Proxy


def make_caller(argument: str) -> Callable[[Proxy], Any]:
    """Make a function that wraps a proxy in a JavaScript function, for use as an event handler.

    Firefox implements RTCPeerConnection in JavaScript, and its objects accept a proxy as a handler
    but cannot call it: "({}) is not a function".

    Firefox also handles events while a page waits for a synchronous request. If Python has made
    that, for an import before the standard library is there, Python cannot run. Then the proxy is
    called later.

    :param argument: what the proxy gets, in JavaScript: "event", a part of that, or "" for nothing
    """
    caller: Callable[[Proxy], Any] = run_js(f"""handler => {{
      const call = event => {{
        try {{
          handler({argument});
        }} catch (error) {{
          if (error?.name !== "NoGilError") throw error;
          setTimeout(call, 0, event);
        }}
      }};
      return call;
    }}""")
    return caller


_call = make_caller("event")

_call_with_data = make_caller("event.data")
"""Passes only the data of a message. A proxy of the whole event would take twice as long as the
rest of the call."""


class EventHandlers:
    """The event handlers of one connection."""

    def __init__(self) -> None:
        self._set: list[tuple[Any, str, Proxy]] = []

    def on(self, target: object, attribute: str, handler: Callable[[Any], None]) -> None:
        """Set `target.attribute`, for example `onopen`, to a handler that gets the event."""
        self._put(target, attribute, handler, _call)

    def on_message(self, target: object, handler: Callable[[Any], None]) -> None:
        """Set `target.onmessage` to a handler that gets the data of each message."""
        self._put(target, "onmessage", handler, _call_with_data)

    def on_frame(self, channel: object, handler: Callable[[int], None]) -> None:
        """Set `channel.onmessage` to a handler that gets the size of each frame: see `Frames`."""
        self._put(channel, "onmessage", handler, frames().receiver)

    def _put(
        self,
        target: object,
        attribute: str,
        handler: Callable[[Any], None],
        function: Callable[[Proxy], Any],
    ) -> None:
        proxy: Proxy = create_proxy(handler)
        self._set.append((target, attribute, proxy))
        setattr(target, attribute, function(proxy))

    def clear(self) -> None:
        """Remove all handlers. None is called any more. Needs a running event loop."""
        proxies = [proxy for _, _, proxy in self._set]
        for target, attribute, _ in self._set:
            setattr(target, attribute, None)
        self._set.clear()
        if proxies:
            # Not at once: one of them may be running now.
            asyncio.get_running_loop().call_soon(_destroy, proxies)


def _destroy(proxies: list[Proxy]) -> None:
    for proxy in proxies:
        proxy.destroy()
