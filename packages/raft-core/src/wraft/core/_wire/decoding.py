"""Safe decoding of bytes from peers, clients and storages, with helpful errors.

**Depth.** msgspec recurses into each level of arrays and maps, even in fields that it skips. In a
page, thousands of levels overflow the JavaScript stack, which crashes the page and cannot be caught
in Python. So `MsgpackDecoder` checks the depth first, and ruff forbids other decoders.

**Newer versions** may add statuses and kinds of messages, records and entries. These must not be
skipped, because members that apply different entries would diverge. The error says to update this
member, so that nobody looks for a fault in the network or the storage.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import EnumType
from functools import cache, cached_property
from math import inf
from types import GenericAlias, NoneType, UnionType
from typing import (
    Annotated,
    Any,
    Final,
    Generic,
    Literal,
    NamedTuple,
    NewType,
    TypeVar,
    Union,
    get_args,
    get_origin,
    get_type_hints,
    overload,
)
from uuid import UUID

import msgspec
from msgspec import DecodeError, Struct, inspect

from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._types import EntryKind

T = TypeVar("T")

type_info: Final[Callable[[Any], inspect.Type]] = cache(inspect.type_info)
"""Resolving annotations is most of the cost of creating a state machine."""

# --- depth ----------------------------------------------------------------------------------------

MAX_NESTING: Final = 500
"""The maximum depth of untrusted data: an eighth of what Pyodide can decode. Each level takes at
least one byte, so shorter data needs no check.
"""

_CONTAINERS: Final = bytes([*range(0x80, 0xA0), 0xDC, 0xDD, 0xDE, 0xDF])
_FLAT: Final = (int, float, bool, str, bytes, bytearray, None, NoneType, ...)
_PARSED: Final = (datetime, date, time, timedelta, Decimal, UUID)
DECODE_ERRORS: Final = (ValueError, OverflowError, RecursionError)
"""msgspec raises these for invalid UTF-8, a time beyond the year 9999 and a nearly full stack."""


class MsgpackDecoder(Generic[T]):
    """Like `msgspec.msgpack.Decoder`, but safe for any input. Use it for `Node.send_message`.

    :param max_values: rejects data in which checking the depth would have to visit more values.
        That takes long for data that does not match the type exactly
    :raises TypeError: msgspec cannot decode this type
    """

    @overload
    def __init__(self, kind: type[T], *, max_values: float = inf) -> None: ...
    @overload
    def __init__(self: MsgpackDecoder[Any], kind: Any, *, max_values: float = inf) -> None: ...
    def __init__(self, kind: Any, *, max_values: float = inf) -> None:
        self._kind = kind
        self._max_values = max_values
        self._decode: Callable[[bytes | memoryview], T] = _unchecked(kind)

    def decode(self, data: bytes | memoryview, _meter: ProgressMeter | None = None) -> T:
        """Decode untrusted data.

        :raises msgspec.DecodeError: the data does not match the type, or is nested too deeply
        """
        if len(data) > MAX_NESTING:
            self._require_shallow(data, _meter)
        try:
            return self._decode(data)
        except DecodeError:
            raise
        except DECODE_ERRORS as error:
            raise DecodeError(str(error)) from error

    def _require_shallow(
        self, data: bytes | memoryview, meter: ProgressMeter | None = None
    ) -> None:
        if self._decode_exact is not None:
            try:
                self._decode_exact(data)
            except (DecodeError, *DECODE_ERRORS):
                pass
            else:
                if meter:
                    meter.add_bytes(data)
                return
        require_shallow(bytes(data), self._max_values, meter)

    @cached_property
    def _decode_exact(self) -> Callable[[bytes | memoryview], object] | None:
        try:
            return _unchecked(_exact(self._kind, ()))
        except TypeError:
            return None


def _unchecked(kind: Any) -> Callable[[bytes | memoryview], Any]:
    return msgspec.msgpack.Decoder(kind).decode  # noqa: TID251 - the callers check first


def _exact(kind: Any, above: tuple[type, ...]) -> Any:
    """Return a variant of the type that forbids unknown fields.

    Its values cannot be nested more deeply than the type itself, so decoding with it bounds the
    depth, twenty times faster than `is_too_deep`.

    :raises TypeError: msgspec may skip a part of this type, or read any depth
    """
    origin = get_origin(kind)
    arguments = get_args(kind)
    if kind in _FLAT or kind in _PARSED or origin is Literal or isinstance(kind, EnumType):
        return kind
    if origin is Annotated:
        # Keep the bounds of collections, so that an oversized one is never built.
        exact: Any = _exact(arguments[0], above)
        return Annotated[(exact, *arguments[1:])] if get_origin(exact) else exact
    parts = tuple(_exact(argument, above) for argument in arguments)
    if origin in (tuple, list, set, frozenset, dict) and parts:
        return GenericAlias(origin, parts)
    if origin in (Union, UnionType):
        # To find the tag in a map, msgspec skips the fields before it.
        if sum(_is_struct(part) and not part.__struct_config__.array_like for part in parts) < 2:
            return Union[parts]  # noqa: UP007 - of a tuple
    elif isinstance(kind, NewType):
        return _exact(kind.__supertype__, above)
    elif isinstance(kind, type) and kind not in above:
        return _exact_record(kind, (*above, kind))
    raise TypeError(f"{kind} has no exact form")


def _exact_record(kind: Any, above: tuple[type, ...]) -> Any:
    """Like `_exact`, for a Struct, a dataclass or another class that has fields."""
    options: dict[str, Any]
    if _is_struct(kind):
        config, fields = kind.__struct_config__, msgspec.structs.fields(kind)
        hints = {field.encode_name: field.type for field in fields}
        options = {name: getattr(config, name) for name in ("array_like", "tag", "tag_field")}
    elif names := [field.name for field in getattr(type_info(kind), "fields", ())]:
        try:
            annotations = get_type_hints(kind)
        except NameError as error:
            raise TypeError(f"{kind} has no exact form") from error
        hints = {name: annotations.get(name, Any) for name in names}
        options = {"array_like": issubclass(kind, tuple)}
    else:
        raise TypeError(f"{kind} has no exact form")
    # The key of a TypedDict need not be an identifier.
    rename = {f"field_{number}": name for number, name in enumerate(hints)}
    return msgspec.defstruct(
        kind.__name__,
        [(field, _exact(hints[name], above), None) for field, name in rename.items()],
        rename=rename,
        forbid_unknown_fields=True,
        frozen=True,
        gc=False,
        **options,
    )


def _is_struct(kind: Any) -> bool:
    return isinstance(kind, type) and issubclass(kind, Struct)


def require_shallow(
    data: bytes, max_values: float = inf, meter: ProgressMeter | None = None
) -> None:
    """Check that untrusted data is safe to decode.

    :raises msgspec.DecodeError: it is nested too deeply, or has too many values to check
    """
    if is_too_deep(data, max_values=max_values, meter=meter):
        raise DecodeError(f"nested over {MAX_NESTING} levels")


def is_too_deep(
    data: bytes,
    limit: int = MAX_NESTING,
    max_values: float = inf,
    meter: ProgressMeter | None = None,
) -> bool:
    """Whether msgpack data has more than `limit` levels.

    Invalid data is checked up to the first invalid byte, where a decoder stops as well.

    :raises msgspec.DecodeError: the answer takes more than `max_values` steps
    """
    if len(data) - len(data.translate(None, _CONTAINERS)) <= limit:
        return False  # Too few bytes could start a level.
    place = 0
    missing = [1]
    """For each open level, how many values are still missing."""
    while place < len(data):
        while not missing[-1]:
            missing.pop()
            if not missing:
                return False
        missing[-1] -= 1
        if (max_values := max_values - 1) < 0:
            raise DecodeError("too many values")
        if meter:
            meter.add()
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


def may_be_deep(kind: type | inspect.Type) -> bool:
    """Whether values of this type can have any depth, because it contains itself or `Any`.

    Checking the encoded data of a large state takes many times as long as encoding it.
    """
    return _may_be_deep(kind if isinstance(kind, inspect.Type) else type_info(kind), ())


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
    """Return what follows the first byte of a value: `(size, count, items)`.

    A length of `size` bytes comes first, and `count` is added to it. That many bytes follow if
    `items` is 0, values if it is 1, or pairs of values if it is 2.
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
    """Its description in an error, for example "an entry of kind"."""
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


_decode: Final = MsgpackDecoder(Any).decode


def find_newer(
    body: memoryview, name: str, known: Mapping[object, ExtensibleField | None]
) -> str | None:
    """Describe what in these bytes needs a newer version, or return None if they are damaged.

    :param name: names an unknown tag in the result, for example "a message of kind"
    :param known: the known tags, with the extensible field of each message or record if it has one
    """
    try:
        fields: Any = _decode(body)
    except DecodeError:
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
