"""The transport to keepers in a page, with the browser's WebSocket and WebCrypto.

The JavaScript below holds what would otherwise need a proxy of a Python function for each event, or
a turn of the event loop for each entry.
"""

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from functools import cache
from typing import Any, Final

from pyodide.code import run_js
from pyodide.ffi import JsException, to_js

from wraft.transport.common.browser import BrowserCipher
from wraft.transport.keeper._platform import Flooded, Unsupported
from wraft.transport.keeper._transport import KeeperTransport
from wraft.transport.keeper.frames import MAX_FRAME_BYTES

__all__ = ["BrowserKeeperTransport", "BrowserPlatform"]

_MAX_UNREAD: Final = 4 * MAX_FRAME_BYTES
"""A page cannot apply backpressure, so it disconnects when this many bytes are unread."""
_MAX_UNSENT: Final = 256 * 1024
_DRAIN_INTERVAL: Final = 0.01
"""Seconds. A WebSocket has no event for a buffer that drains."""
_UNSUPPORTED: Final = (
    "This browser does not support the required encryption. Open the page with https://, in a"
    " current Chromium, Firefox or Safari."
)

_SCRIPT: Final = """(() => {
  const derive = async (secret, info) => {
    const key = await crypto.subtle.importKey("raw", secret, "HKDF", false, ["deriveBits"]);
    const hkdf = { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(), info };
    return new Uint8Array(await crypto.subtle.deriveBits(hkdf, key, 256));
  };
  // WebCrypto takes the seed of an Ed25519 key only in this wrapping (RFC 8410, section 7).
  const PKCS8 = [48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32];
  return {
    derive,
    async verify(publicKey, items) {
      const key = await crypto.subtle.importKey("raw", publicKey, "Ed25519", false, ["verify"]);
      const check = ([data, signature]) => crypto.subtle.verify("Ed25519", key, signature, data);
      return (await Promise.all(items.map(check))).every(Boolean);
    },
    deriveLater: (secret, info) => () => derive(secret, info),
    async signer(secret, info) {
      const wrapped = new Uint8Array([...PKCS8, ...await derive(secret, info)]);
      const key = await crypto.subtle.importKey("pkcs8", wrapped, "Ed25519", true, ["sign"]);
      const { x } = await crypto.subtle.exportKey("jwk", key);
      const text = atob(x.replaceAll("-", "+").replaceAll("_", "/"));
      return {
        publicKey: Uint8Array.from(text, (character) => character.charCodeAt(0)),
        sign: (items) => Promise.all(items.map((data) => crypto.subtle.sign("Ed25519", key, data))),
      };
    },
    connect(url, limit) {
      const socket = new WebSocket(url);
      socket.binaryType = "arraybuffer";
      let [unread, size, wake] = [[], 0, () => {}];
      socket.onopen = socket.onclose = () => wake();
      socket.onmessage = ({ data }) => {
        size += data.byteLength + 4096;  // Many small events cost more than one large one.
        if (size <= limit) unread.push(data);
        else {  // also for a text, which has no byteLength
          unread = [];
          socket.close();
        }
        wake();
      };
      const change = () => new Promise((resolve) => { wake = resolve; });
      return {
        socket,
        opened: change(),
        isFlooded: () => !(size <= limit),
        async take() {
          while (!unread.length && socket.readyState === WebSocket.OPEN) await change();
          const taken = unread.splice(0, 64);  // Python converts them without a pause.
          for (const data of taken) size -= data.byteLength + 4096;
          return taken;
        },
      };
    },
  };
})()"""


@cache
def _script() -> Any:
    return run_js(_SCRIPT)


class _Signer:
    def __init__(self, signer: Any) -> None:
        self._signer = signer
        self.public_key: bytes = signer.publicKey.to_bytes()

    async def sign(self, items: Sequence[bytes]) -> list[bytes]:
        return [signature.to_bytes() for signature in await self._signer.sign(to_js(items))]


class _Socket:
    def __init__(self, connection: Any) -> None:
        self._take = connection.take
        self._socket = connection.socket
        self._is_flooded = connection.isFlooded
        self._received: deque[bytes] = deque()

    def require_open(self) -> None:
        if self._socket.readyState != 1:
            raise (Flooded if self._is_flooded() else ConnectionError)("the WebSocket has closed")

    async def send(self, data: bytes) -> None:
        self.require_open()
        self._socket.send(to_js(data))
        while self._socket.bufferedAmount > _MAX_UNSENT:
            await asyncio.sleep(_DRAIN_INTERVAL)
            self.require_open()

    async def receive(self) -> bytes:
        while not self._received:
            self._received.extend(data.to_bytes() for data in await self._take())
            if not self._received:
                self.require_open()
        return self._received.popleft()


class BrowserPlatform:
    """The `Platform` of a page, based on the browser's WebSocket and WebCrypto."""

    async def derive(self, secret: bytes, info: bytes) -> bytes:
        derived: bytes = (await _script().derive(to_js(secret), to_js(info))).to_bytes()
        return derived

    async def verify(self, public_key: bytes, items: Sequence[tuple[bytes, bytes]]) -> bool:
        try:
            return bool(await _script().verify(to_js(public_key), to_js(items)))
        except JsException as error:
            raise Unsupported(_UNSUPPORTED) from error

    def cipher(self, secret: bytes, info: bytes) -> BrowserCipher:
        return BrowserCipher(_script().deriveLater(to_js(secret), to_js(info)))

    async def signer(self, secret: bytes, info: bytes) -> _Signer:
        try:
            return _Signer(await _script().signer(to_js(secret), to_js(info)))
        except JsException as error:
            raise Unsupported(_UNSUPPORTED) from error

    @asynccontextmanager
    async def connect(self, url: str) -> AsyncIterator[_Socket]:
        try:
            connection = _script().connect(url, _MAX_UNREAD)
        except JsException as error:  # For example ws:// from a page of https://.
            raise ConnectionError(str(error)) from error
        try:
            await connection.opened
            socket = _Socket(connection)
            socket.require_open()
            yield socket
        finally:
            connection.socket.close()


class BrowserKeeperTransport(KeeperTransport):
    """The keeper transport for pages. See `KeeperTransport` for its arguments and methods."""

    is_transient = True
    """A window may close at any time; see `wraft.core.Config.voter_priority`."""

    _platform = BrowserPlatform()
