"""Encryption in a page, with WebCrypto."""

from collections.abc import Sequence
from typing import Final

from pyodide.code import run_js
from pyodide.ffi import JsException, to_js

from wraft.transport.common.unstable.cipher import Item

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
