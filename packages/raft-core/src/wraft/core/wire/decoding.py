"""Checks of bytes from peers and storages: their depth, and why they cannot be decoded.

**Depth.** The decoder calls itself for each level of arrays and maps, also in fields that it skips.
In a page, thousands of levels overflow the stack of JavaScript. That ends the page, and Python
cannot catch it. So the depth is checked first.

**Newer versions** may add kinds of messages, records and entries, and statuses. This version must
not skip them: members that apply different entries would have different states. The error says that
this member must be updated, so that nobody searches for a fault in the network or the storage.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import Any, Final, NamedTuple, get_args

import msgspec
from msgspec import Struct, inspect

from wraft.core.wire.entries import EntryKind

UNREADABLE: Final = (msgspec.MsgspecError, UnicodeDecodeError, RecursionError)
"""What msgspec can raise for invalid bytes. It has no own errors for text that is not UTF-8 and for
arrays that are nested too deeply."""


# --- depth ----------------------------------------------------------------------------------------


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


# --- newer versions -------------------------------------------------------------------------------


class ExtensibleField(NamedTuple):
    """A field of a message or record whose values a newer version may extend."""

    name: str
    """Names it in an error, for example "an entry of kind"."""
    position: int
    """Its position in the encoded array. The tag has position 0."""
    known: Collection[int]
    """The values that this version knows."""
    item_position: int | None = None
    """If the field is a list of items: the position in each item."""


def entry_kinds(position: int) -> ExtensibleField:
    """Return the kinds of a list of entries at this position."""
    return ExtensibleField("an entry of kind", position, get_args(EntryKind), 2)


def tags_of(
    kinds: tuple[type[Struct], ...], extensible: dict[type[Struct], ExtensibleField]
) -> dict[object, ExtensibleField | None]:
    """Return the tags of these types, with the extensible field of each type that has one."""
    return {kind.__struct_config__.tag: extensible.get(kind) for kind in kinds}


_decode: Final = msgspec.msgpack.Decoder().decode


def find_newer(
    body: memoryview, name: str, known: Mapping[object, ExtensibleField | None]
) -> str | None:
    """Return what only a newer version knows in these bytes, or None if they are damaged.

    :param name: names an unknown tag in the result, for example "a message of kind"
    :param known: the known tags, with the extensible field of each message or record if it has one
    """
    if is_too_deep(bytes(body)):
        return None
    try:
        fields: Any = _decode(body)
    except UNREADABLE:
        return None
    if not isinstance(fields, list) or not fields or not _is_number(fields[0]):
        return None
    if fields[0] not in known:
        return f"{name} {fields[0]}"
    field = known[fields[0]]
    if field is None or len(fields) <= field.position:
        return None
    for value in _values(fields[field.position], field.item_position):
        if _is_number(value) and value not in field.known:
            return f"{field.name} {value}"
    return None


def _values(value: Any, item_position: int | None) -> Iterable[Any]:
    if item_position is None:
        return [value]
    items = value if isinstance(value, list) else []
    return [
        item[item_position]
        for item in items
        if isinstance(item, list) and len(item) > item_position
    ]


def _is_number(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool) and value >= 0
