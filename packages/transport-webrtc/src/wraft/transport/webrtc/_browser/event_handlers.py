"""Sets Python functions as JavaScript event handlers, and destroys their proxies afterwards."""

import asyncio
from collections.abc import Callable
from functools import cache
from typing import Any

from pyodide.code import run_js
from pyodide.ffi import create_proxy

from wraft.transport.common.browser import make_caller
from wraft.transport.webrtc._signalling.frames import MAX_FRAME_LENGTH

Proxy = Any
"""A Python function that JavaScript can call until its `destroy` is called."""


_call = make_caller("event")

_call_with_data = make_caller(f"event.data.length <= {MAX_FRAME_LENGTH} ? event.data : null")
"""Passes only the data of a message. A proxy of the whole event would take twice as long as the
rest of the call. Converting a huge text would freeze the page."""


class EventHandlers:
    """The event handlers of one connection."""

    def __init__(self) -> None:
        self._set: list[tuple[Any, str, Proxy]] = []

    def on(self, target: object, attribute: str, handler: Callable[[Any], None]) -> None:
        """Set `target.attribute`, for example `onopen`, to a handler that gets the event."""
        self._put(target, attribute, handler, _call)

    def on_message(self, target: object, handler: Callable[[Any], None]) -> None:
        """Set `target.onmessage` to a handler that gets the text of each message, or null."""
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
            # Deferred, because one of them may be running now.
            asyncio.get_running_loop().call_soon(_destroy, proxies)


def _destroy(proxies: list[Proxy]) -> None:
    for proxy in proxies:
        proxy.destroy()


# ------------------------------------------------------------------------------------------- frames


MAX_MESSAGE = 2**18
"""The size of the largest message that browsers accept. Our frames are smaller."""

_SCRIPT = """
memory => {
  let buffer = memory.getBuffer("u8");
  const bytes = () => {
    if (buffer.data.byteLength === 0) {  // WebAssembly's memory has grown, which detaches buffers
      buffer.release();
      buffer = memory.getBuffer("u8");
    }
    return buffer.data;
  };
  return {
    sender: channel => size => { channel.send(bytes().subarray(0, size)); },
    receiver: handler => {
      const waiting = [];  // while Python cannot run: see make_caller
      const deliver = () => {
        for (; waiting.length; waiting.shift()) {
          const [data] = waiting;
          const fits = data.byteLength <= bytes().length;  // false for a text: it has no byteLength
          if (fits) bytes().set(new Uint8Array(data));
          try {
            handler(fits ? data.byteLength : 0);
          } catch (error) {
            if (error?.name === "NoGilError") return setTimeout(deliver);
            reportError(error);
          }
        }
      };
      return ({ data }) => { if (waiting.push(data) === 1) deliver(); };
    },
  };
}
"""


class Frames:
    """The shared memory of this page. It holds a frame only during the call that passes it.

    Passes frames between JavaScript and Python through memory that both can access.

    Otherwise each frame becomes a proxy object, and that is two thirds of the cost of a frame when
    the CPU caches are cold. Measured in Node.js with frames of 200 bytes: 41 microseconds to
    receive one and 54 to send one, against 17 and 39 this way.
    """

    def __init__(self) -> None:
        memory = bytearray(MAX_MESSAGE)
        self.memory = memoryview(memory)
        self._script: Any = run_js(_SCRIPT)(create_proxy(memory))

    def sender(self, channel: object) -> Callable[[int], object]:
        """Return a function that sends the first bytes of the memory. It raises as `send` does."""
        send: Callable[[int], object] = self._script.sender(channel)
        return send

    def receiver(self, handler: Proxy) -> Any:
        """Return an event handler that writes a frame to the memory and passes its size.

        The size is 0 if the message is not a valid frame.
        """
        return self._script.receiver(handler)


@cache
def frames() -> Frames:
    """Return the shared memory, which is made for the first connection."""
    return Frames()
