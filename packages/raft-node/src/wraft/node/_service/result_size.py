"""Encodes the result of a query without letting its size block the member."""

from collections.abc import Iterable
from contextlib import suppress
from enum import Enum
from itertools import chain
from operator import attrgetter
from typing import Any, Final

import msgspec

from wraft.core import MsgpackDecoder
from wraft.core.unstable import ARRAYS, MAPPINGS, Shape, classes_of

_SCALARS: Final = frozenset(classes_of(Shape.SCALAR))
_MAX_DEPTH: Final = 100
"""Far below the depth that decoders accept."""

_encode_into: Final = msgspec.msgpack.Encoder().encode_into


def encode_within(result: object, size: int) -> bytes:
    """Encode a result, or raise `BufferError` as soon as it exceeds `size` bytes."""
    with memoryview(buffer := bytearray(size)):  # Now it cannot grow.
        _encode_into(result, buffer)
    return bytes(buffer)


def encode_within_limits(result: object, max_bytes: int, max_values: int) -> bytes:
    """Encode a result. One that repeats an object can take gigabytes.

    :raises BufferError: it has too many bytes
    :raises msgspec.DecodeError: it has too many values to decode
    """
    for shift in 12, 6, 3, 0:  # Clearing a large buffer takes longer than most queries.
        with suppress(BufferError):
            data = encode_within(result, max_bytes >> shift)
            if len(data) > max_values and not _has_few_values(result, max_values):
                MsgpackDecoder(msgspec.Raw, max_values=max_values).decode(data)
            return data
    raise BufferError


def _has_few_values(result: object, limit: int) -> bool:
    """Whether the encoding certainly has at most `limit` values. False if in doubt.

    This handles all values of one class and place together, which is many times faster than
    scanning the encoded data.
    """
    count = 1
    columns: list[tuple[Iterable[Any], int]] = [([result], 0)]
    while columns:
        values, depth = columns.pop()
        column = [*values]
        kinds: set[Any] = {*map(type, column)}
        for kind in kinds - _SCALARS:
            same: list[Any] = column
            if len(kinds) > 1:
                same = [item for item in column if type(item) is kind]
            parts: list[Iterable[Any]]
            if kind in ARRAYS:
                count += sum(map(len, same))
                parts = [chain.from_iterable(same)]
            elif kind in MAPPINGS:
                count += 2 * sum(map(len, same))
                parts = [chain.from_iterable(same), chain.from_iterable(map(kind.values, same))]
            elif issubclass(kind, Enum):
                parts = [map(attrgetter("_value_"), same)]
            elif issubclass(kind, msgspec.Struct):
                config, names = kind.__struct_config__, kind.__struct_fields__
                fields = len(names) + (config.tag is not None)
                count += len(same) * fields * (1 if config.array_like else 2)
                parts = [map(attrgetter(name), same) for name in names]
            else:
                return False
            if count > limit or depth > _MAX_DEPTH:
                return False
            columns += [(part, depth + 1) for part in parts]
    return True
