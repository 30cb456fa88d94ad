"""ECDH on the curve P-256, from the browser's WebCrypto."""

from __future__ import annotations

from typing import Any

from js import JSON, crypto
from pyodide.ffi import JsException, to_js

from wraft.transport.keeper.browser import BrowserPlatform
from wraft.transport.keeper.platform import Cipher


class WebCrypto:
    """A `wraft.web.administration.device_keys.Crypto`, which documents the methods."""

    async def generate(self) -> tuple[bytes, bytes]:
        """Make a key pair."""
        pair = await crypto.subtle.generateKey(_ecdh(), True, to_js(["deriveBits"]))
        private = await crypto.subtle.exportKey("pkcs8", pair.privateKey)
        public = await crypto.subtle.exportKey("raw", pair.publicKey)
        return private.to_bytes(), public.to_bytes()

    async def agree(self, private: bytes, public: bytes, info: bytes) -> Cipher | None:
        """Derive the key of two devices."""
        try:
            own = await _import("pkcs8", private, ["deriveBits"])
            algorithm = _ecdh()
            algorithm.public = await _import("raw", public, [])  # It checks the point.
            secret = await crypto.subtle.deriveBits(algorithm, own, 256)
        except JsException:
            return None
        return BrowserPlatform().cipher(secret.to_bytes(), info)


def _ecdh() -> Any:
    return JSON.parse('{"name": "ECDH", "namedCurve": "P-256"}')


async def _import(form: str, key: bytes, uses: list[str]) -> Any:
    return await crypto.subtle.importKey(form, to_js(key), _ecdh(), False, to_js(uses))
