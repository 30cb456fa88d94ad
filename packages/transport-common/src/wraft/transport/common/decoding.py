"""Decodes untrusted JSON with a limit on nesting depth.

msgspec recurses into every array and object, even in fields that it skips. In a page, thousands of
levels overflow the JavaScript stack, which crashes the page without raising a Python exception, so
the depth is checked first. `wraft.core.MsgpackDecoder` does the same for MessagePack.
"""

from itertools import accumulate
from typing import Annotated, Any, Final, Generic, TypeAlias, TypeVar, overload

import msgspec

T = TypeVar("T")

MAX_NESTING: Final = 500
"""The maximum depth of untrusted values. `wraft.core` defines the same limit separately."""

MAX_SAFE_INTEGER: Final = 2**53 - 1
"""The largest integer that every JSON parser reads exactly (RFC 7493, section 2.2)."""
JsonCount: TypeAlias = Annotated[int, msgspec.Meta(ge=0, le=MAX_SAFE_INTEGER)]

_STEPS: Final = bytes.maketrans(b"[{]}", b"\x01\x01\xff\xff")
"""As signed bytes: one level down, or one up."""
_OTHERS: Final = bytes(byte for byte in range(256) if byte not in b'[{]}"')


class JsonDecoder(Generic[T]):
    """Like `msgspec.json.Decoder`, but safe for any input."""

    @overload
    def __init__(self, kind: type[T]) -> None: ...
    @overload
    def __init__(self: JsonDecoder[Any], kind: Any) -> None: ...
    def __init__(self, kind: Any) -> None:
        self._decode = msgspec.json.Decoder(kind).decode  # noqa: TID251 - `decode` checks first

    def decode(self, text: bytes | str) -> T:
        """Decode untrusted data.

        :raises msgspec.DecodeError: the text does not match the type, or is nested too deeply
        """
        try:
            data = text.encode() if isinstance(text, str) else text
            if is_too_deep(data):
                raise msgspec.DecodeError(f"nested over {MAX_NESTING} levels")
            value: T = self._decode(data)
        except (UnicodeError, RecursionError) as error:
            raise msgspec.DecodeError(str(error)) from error
        return value


def is_too_deep(data: bytes, limit: int = MAX_NESTING) -> bool:
    """Whether JSON has more than `limit` levels. It takes linear time for any input.

    For invalid JSON, False holds only up to the first invalid byte, where a decoder stops anyway.
    """
    if len(data) <= limit or data.count(b"[") + data.count(b"{") <= limit:
        return False
    unescaped = data.replace(b"\\\\", b"").replace(b'\\"', b"")
    outside_strings = b"".join(unescaped.translate(_STEPS, _OTHERS).split(b'"')[::2])
    return max(accumulate(memoryview(outside_strings).cast("b")), default=0) > limit
