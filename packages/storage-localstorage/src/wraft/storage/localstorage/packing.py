"""Bytes as JavaScript strings: plain with one byte a code unit, or packed with two.

A packed text starts with a code unit that no byte has, so that a reader can tell the two apart.
Packing halves the size, but is several times slower in Python. So records are plain, and only a
checkpoint is packed, or records that leave it too little space.
"""

_EVEN = "\u0100"
_ODD = "\u0101"
"""The last code unit has only one byte."""


def pack(data: bytes) -> str:
    """Return `data` with two bytes a code unit. Browsers store lone surrogates correctly."""
    if len(data) % 2:
        return _ODD + (data + b"\0").decode("utf-16-le", "surrogatepass")
    return _EVEN + data.decode("utf-16-le", "surrogatepass")


def packed_units(size: int) -> int:
    """Return the code units that `pack` needs for `size` bytes."""
    return 1 + (size + 1) // 2


def is_packed(text: str) -> bool:
    """Whether `pack` made this text."""
    return text[:1] in {_EVEN, _ODD}


def unpack(text: str) -> bytes:
    """Return the bytes of a plain or packed text.

    :raises ValueError: it is neither
    """
    if not is_packed(text):
        return text.encode("latin-1")
    data = text[1:].encode("utf-16-le", "surrogatepass")
    if text[0] == _EVEN:
        return data
    if data[-1:] != b"\0":
        raise ValueError("a packed text of an odd number of bytes must end with a zero byte")
    return data[:-1]
