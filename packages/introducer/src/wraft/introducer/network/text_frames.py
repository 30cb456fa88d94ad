"""The WebSocket frames that are almost all: whole texts, and pings with their answers.

RFC 6455, section 5.2, has the format. The library `websockets` knows all frames, and takes five
times as long for one.
"""

from typing import Final

try:
    from websockets.speedups import apply_mask
except ImportError:  # a Python for which the library is not compiled
    from websockets.utils import apply_mask

PING: Final = b"\x89\x00"
"""A ping without content."""
PONG: Final = b"\x8a\x80"
"""The beginning of its answer. Four bytes follow: the mask of no content."""
PONG_SIZE: Final = 6

_TEXT: Final = 0x81
"""The first byte of a text frame that is complete."""


def encode_text(text: bytes) -> bytes:
    """Return a server's frame."""
    size = len(text)
    if size < 126:
        return b"\x81" + size.to_bytes() + text
    if size < 65_536:
        return b"\x81\x7e" + size.to_bytes(2) + text
    return b"\x81\x7f" + size.to_bytes(8) + text


def find_text(data: bytes | bytearray, start: int) -> tuple[int, int] | None:
    """Find the text of a client's frame that begins at `start`.

    :returns: where the text begins and ends, perhaps after the end of `data`; None for another
        frame, or a text over 64 KiB
    """
    if data[start] != _TEXT:
        return None
    if len(data) < start + 6:  # not even the mask of an empty text
        return start + 6, start + 6
    size = data[start + 1] - 0x80
    if size < 0 or size > 126:
        return None
    if size < 126:
        return start + 6, start + 6 + size
    return start + 8, start + 8 + int.from_bytes(data[start + 2 : start + 4])


def unmask(data: bytes | bytearray, begin: int, end: int) -> bytes:
    """Return the text between these places. The mask is before it."""
    return apply_mask(data[begin:end], data[begin - 4 : begin])
