"""Limits how deeply encoded arrays and maps are nested, before they are decoded.

The decoder calls itself for each level, also in fields that it skips. In a page, thousands of
levels overflow the stack of JavaScript. That ends the page, and Python cannot catch it.
"""

from typing import Final

import msgspec
from msgspec import inspect

MAX_NESTING: Final = 500
"""For commands, results and states. All members must be able to decode them, so it is half of what
CPython 3.11 can. Each level has at least one byte, so shorter data needs no check."""
MAX_MESSAGE_NESTING: Final = 2000
"""For messages and records. It is half of what Pyodide can decode. They are flat, and most have
fewer bytes that could start a level, so they need no check."""

_CONTAINERS: Final = bytes([*range(0x80, 0xA0), 0xDC, 0xDD, 0xDE, 0xDF])


def require_shallow(data: bytes) -> None:
    """Check data that is longer than ``MAX_NESTING``.

    :raises msgspec.DecodeError: it is nested too deeply
    """
    if is_too_deep(data):
        raise msgspec.DecodeError(f"nested over {MAX_NESTING} levels")


def has_more_containers(data: bytes, limit: int) -> bool:
    """Whether more than ``limit`` bytes could start an array or a map. This is fast."""
    return len(data) > limit and len(data) - len(data.translate(None, _CONTAINERS)) > limit


def is_too_deep(data: bytes, limit: int = MAX_NESTING) -> bool:
    """Whether msgpack data has more than ``limit`` levels.

    Other data is checked up to the first invalid byte, where a decoder stops as well.
    """
    if not has_more_containers(data, limit):
        return False
    place = 0
    missing = [1]
    """For each open level, how many values are still missing."""
    while place < len(data):
        while not missing[-1]:
            missing.pop()
            if not missing:
                return False
        missing[-1] -= 1
        size, count, items = _TOKENS[data[place]]
        place += 1
        count += int.from_bytes(data[place : place + size], "big")
        place += size
        if not items:
            place += count
            continue
        missing.append(count * items)
        if len(missing) - 1 > limit:
            return True
    return False


def may_be_deep(kind: type) -> bool:
    """Whether values of this type can have any depth, because it contains itself or ``Any``.

    Checking the encoded data of a large state takes many times as long as encoding it.
    """
    return _may_be_deep(inspect.type_info(kind), ())


def _may_be_deep(node: inspect.Type | inspect.Field, above: tuple[object, ...]) -> bool:
    if isinstance(node, inspect.AnyType) or any(node is other for other in above):
        return True
    for name in node.__struct_fields__:
        value = getattr(node, name)
        for part in value if isinstance(value, tuple) else (value,):
            if isinstance(part, inspect.Type | inspect.Field) and _may_be_deep(
                part, (*above, node)
            ):
                return True
    return False


def _token(first: int) -> tuple[int, int, int]:
    """Return what follows the first byte of a value: ``(size, count, items)``.

    First a number of ``size`` bytes; ``count`` is added to it. Then so many bytes if ``items`` is
    0, values if it is 1, or pairs of values if it is 2.
    """
    if 0x80 <= first < 0x90:
        return 0, first & 15, 2
    if 0x90 <= first < 0xA0:
        return 0, first & 15, 1
    if 0xA0 <= first < 0xC0:
        return 0, first & 31, 0
    return _OTHERS.get(first, (0, 0, 0))


_OTHERS: Final = {
    **{0xC4 + power: (1 << power, 0, 0) for power in range(3)},  # bytes
    **{0xC7 + power: (1 << power, 1, 0) for power in range(3)},  # extensions
    0xCA: (0, 4, 0),  # floats
    0xCB: (0, 8, 0),
    **{0xCC + power: (0, 1 << power, 0) for power in range(4)},  # numbers
    **{0xD0 + power: (0, 1 << power, 0) for power in range(4)},
    **{0xD4 + power: (0, 1 + (1 << power), 0) for power in range(5)},  # short extensions
    **{0xD9 + power: (1 << power, 0, 0) for power in range(3)},  # text
    0xDC: (2, 0, 1),  # arrays
    0xDD: (4, 0, 1),
    0xDE: (2, 0, 2),  # maps
    0xDF: (4, 0, 2),
}
_TOKENS: Final = tuple(map(_token, range(256)))
