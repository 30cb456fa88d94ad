"""What transports need in a page: encryption with WebCrypto, and event handlers."""

from collections.abc import Callable, Sequence
from typing import Any, Final

from pyodide.code import run_js
from pyodide.ffi import JsException, to_js

from wraft.transport.common.cipher import Item

_SCRIPT: Final = """(source) => {
  let key;
  return async (operation, items) => {
    key ??= await crypto.subtle.importKey(
      "raw", typeof source === "function" ? await source() : source,
      "AES-GCM", false, ["encrypt", "decrypt"]);
    return Promise.all(items.map(([iv, data, additionalData]) =>
      crypto.subtle[operation]({ name: "AES-GCM", iv, additionalData }, key, data)));
  };
}"""


class BrowserCipher:
    """A `Cipher` whose key is either bytes, or an async JavaScript function that derives them."""

    def __init__(self, key: object) -> None:
        self._apply = run_js(_SCRIPT)(to_js(key))

    async def encrypt(self, items: Sequence[Item]) -> list[bytes]:
        return [data.to_bytes() for data in await self._apply("encrypt", to_js(items))]

    async def decrypt(self, items: Sequence[Item]) -> list[bytes] | None:
        try:
            return [data.to_bytes() for data in await self._apply("decrypt", to_js(items))]
        except JsException:
            return None


def make_caller(argument: str) -> Callable[[Any], Any]:
    """Make a function that wraps a proxy in a JavaScript function, for use as an event handler.

    Firefox implements RTCPeerConnection in JavaScript, and its objects accept a proxy as a handler
    but cannot call it: "({}) is not a function".

    Firefox also dispatches events while a page waits for a synchronous request. If Python made that
    request (to import a module before the standard library has loaded), Python cannot run, so the
    call is deferred.

    :param argument: what the proxy gets, in JavaScript: "event", a part of that, or "" for nothing
    """
    caller: Callable[[Any], Any] = run_js(f"""handler => {{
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
