"""Passes frames between JavaScript and Python through memory that both can access.

Otherwise each frame becomes a proxy object, and that is two thirds of the cost of a frame when the
processor's caches are cold. Measured in Node.js with frames of 200 bytes: 41 microseconds to
receive one and 54 to send one, against 17 and 39 this way.
"""

from collections.abc import Callable
from functools import cache
from typing import Any

from pyodide.code import run_js
from pyodide.ffi import create_proxy

from wraft.transport.webrtc.browser.js_types import DataChannel, Proxy

MAX_MESSAGE = 2**18
"""Bytes of the largest message that browsers accept. Frames of the link are smaller."""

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
    receiver: handler => ({ data }) => {
      const fits = data.byteLength <= bytes().length;  // false for a text, which has no byteLength
      if (fits) bytes().set(new Uint8Array(data));
      handler(fits ? data.byteLength : 0);
    },
  };
}
"""


class Frames:
    """The shared memory of this page. It holds a frame only during the call that passes it."""

    def __init__(self) -> None:
        memory = bytearray(MAX_MESSAGE)
        self.memory = memoryview(memory)
        self._script: Any = run_js(_SCRIPT)(create_proxy(memory))

    def sender(self, channel: DataChannel) -> Callable[[int], object]:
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
