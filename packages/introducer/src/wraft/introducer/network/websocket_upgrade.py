"""The HTTP request that opens a WebSocket, as all browsers send it. RFC 6455, section 4.

The library `websockets` answers all others, and takes ten times as long. What is accepted here, it
would accept, too.
"""

import re
from typing import Final

from msgspec import Struct
from websockets.utils import accept_key

_MOST_BYTES: Final = 8192
_REQUEST: Final = re.compile(
    rb"GET ([!-~]+) HTTP/1\.1\r\n((?:[!#-'*+.^`|~\w-]+:[\t -~\x80-\xff]*\r\n)+)\r\n", re.ASCII
)
_KEY: Final = re.compile(r"[A-Za-z0-9+/]{21}[AQgw]==")
"""16 bytes in base64."""
_CONNECTION: Final = frozenset({"upgrade", "keep-alive, upgrade"})
"""Of Chromium, Safari and proxies; of Firefox."""
_ACCEPTED: Final = (
    b"HTTP/1.1 101 Switching Protocols\r\n"
    b"Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: %s\r\n\r\n"
)


class Headers(dict[str, list[str]]):
    """All values of each header, by its name in lower case."""

    __slots__ = ()

    def get_all(self, name: str) -> list[str]:
        """Return the values of a header, whatever the case of its name."""
        return self.get(name.lower(), [])


class Upgrade(Struct, frozen=True):
    """A valid request for a WebSocket."""

    path: str
    headers: Headers
    response: bytes
    """Opens the WebSocket."""


def parse_upgrade(data: bytes) -> Upgrade | None:
    """Parse a whole request. None: it is another one, wrong, unusual or not complete."""
    match = _REQUEST.fullmatch(data) if len(data) <= _MOST_BYTES else None
    if match is None:
        return None
    headers = Headers()
    for line in match[2].decode("latin-1").split("\r\n")[:-1]:
        name, _, value = line.partition(":")
        headers.setdefault(name.lower(), []).append(value.strip(" \t"))
    get = headers.get_all
    keys, upgrade, connection = get("sec-websocket-key"), get("upgrade"), get("connection")
    if (
        not len(keys) == len(upgrade) == len(connection) == 1
        or _KEY.fullmatch(keys[0]) is None
        or upgrade[0].lower() != "websocket"
        or connection[0].lower() not in _CONNECTION
        or get("sec-websocket-version") != ["13"]
        or len(get("origin")) > 1
        or "content-length" in headers
        or "transfer-encoding" in headers
    ):
        return None
    return Upgrade(match[1].decode("ascii"), headers, _ACCEPTED % accept_key(keys[0]).encode())
