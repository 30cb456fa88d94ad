"""Finds out whether bytes that cannot be decoded come from a newer version, or are damaged.

A newer version may add kinds of messages, records and entries, and statuses. This version must not
skip them: members that apply different entries would have different states. The error says that
this member must be updated, so that nobody searches for a fault in the network or the storage.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import Any, Final, NamedTuple, get_args

import msgspec
from msgspec import Struct

from wraft.core.wire.depth_limit import is_too_deep
from wraft.core.wire.entries import EntryKind

UNREADABLE: Final = (msgspec.MsgspecError, UnicodeDecodeError, RecursionError)
"""What msgspec can raise for invalid bytes. It has no own errors for text that is not UTF-8 and for
arrays that are nested too deeply."""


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
