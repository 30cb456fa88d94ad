"""The digest of a State: a hash that equal States share, across processes and Python versions.

Snapshot bytes would not do, because a set is ordered by its hashes. The digest therefore hashes the
canonical encoding (`equality`). It does so field by field, so that two releases can compare the
fields that they have in common.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from hashlib import sha256
from itertools import chain
from operator import attrgetter
from typing import Any, Final, get_origin
from zlib import crc32

from msgspec import Struct, inspect

from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._values.annotations import child_types, type_or_any, types_in
from wraft.core._values.equality import encode_canonical
from wraft.core.interfaces import ComparedState, SnapshotState

DIGEST_BYTES: Final = 16

_UNMETERED: Final = ProgressMeter()
_ENCODE_ERRORS: Final = (TypeError, ValueError, OverflowError)
_MAX_PATH: Final = 8
"""Deeper values are not split into fields, or a tree would need a column for each node."""


class Digest(Struct, frozen=True):
    """A hash of a state."""

    value: bytes
    """A hash of `parts` without their names, so a new command does not look like corruption."""
    size: int
    """How many bytes were hashed."""
    parts: dict[str, bytes]
    """A hash of each field, including those inside lists and dicts. Two programs can compare the
    parts that they share, whatever their fields. Each name starts with the State's field."""
    has_state: bool
    """If False, the digest covers only the timers and counters (`is_compared`)."""
    failed_count: int
    """How many commands have failed. Not included in `value`."""

    def recorded_parts(self) -> dict[int, bytes]:
        """Return `parts` keyed by checksums of their names, which can be long."""
        return {crc32(name.encode()): value for name, value in self.parts.items()}

    def differences(self, recorded: dict[int, bytes], failed_count: int) -> list[str]:
        """Name the fields that differ from the `recorded_parts` of any version of the program."""
        shared = {name: old for name in self.parts if (old := recorded.get(crc32(name.encode())))}
        differing = {name.split()[0] for name in shared if shared[name] != self.parts[name]}
        # Only a fallback, because a command may stop failing and still leave the same state.
        is_partial = len(shared) < len(recorded) or not self.has_state
        if is_partial and failed_count != self.failed_count:
            differing.add("which commands failed")
        return sorted(differing)


def is_compared(state: object) -> bool:
    """Whether this State has a digest. A custom `snapshot` may serialize in any order."""
    return isinstance(state, ComparedState) or not isinstance(state, SnapshotState)


def layout_of(state: object) -> int:
    """Return a checksum of the State's fields. Only digests with the same one are comparable."""
    kind: Any = type(state)
    return crc32(_layout(kind).encode())


def digest_of(
    state: object,
    *,
    version: int = 0,
    commands: Any = None,
    extra: object = None,
    timers: Sequence[object] = (),
    failed_count: int = 0,
    meter: ProgressMeter = _UNMETERED,
) -> Digest:
    """Return the digest of a State. Exceptions from `compared` and msgspec propagate.

    :param version: the number of its release
    :param commands: the type of its commands
    :param extra: other data that must be equal on all members
    :param timers: the commands of its timers
    """
    kind: Any = type(state)
    columns: dict[str, Sequence[Any]] = {"timers and counters": [extra]}
    if timers:
        columns[f"timers {_layout(commands)}"] = timers
    of_fields: Iterable[tuple[str, Sequence[Any]]] = ()
    if isinstance(state, ComparedState):
        columns[f"compared() {version} {_layout(kind)}"] = [state.compared()]
    elif is_compared(state):
        of_fields = _columns([state], type_or_any(kind), meter)
    parts, size = {}, 0
    for name, items in chain(columns.items(), of_fields):
        try:
            data = encode_canonical(items, meter)
        except _ENCODE_ERRORS:
            if isinstance(state, ComparedState):
                raise
            continue  # One value that cannot be stored must not exempt all other fields.
        parts[name] = _hash(data)
        size += len(data)
        meter.add_bytes(data)
    value = _hash(b"".join(parts[name] for name in sorted(parts)))
    return Digest(value, size, parts, is_compared(state), failed_count)


def _columns(
    items: Sequence[Any], kind: inspect.Type, meter: ProgressMeter, *path: str
) -> Iterator[tuple[str, Sequence[Any]]]:
    """Split values of one type by their fields. A column's name has its path and its type."""
    meter.add(len(items))
    expected = _split_classes(kind)
    may_split = len(path) < _MAX_PATH and (expected or isinstance(kind, inspect.UnionType))
    classes = set(map(type, items)) if may_split else set()
    fits = bool(classes) and all(issubclass(kind, expected) for kind in classes)
    if isinstance(kind, inspect.StructType | inspect.DataclassType) and fits:
        for field in kind.fields:
            column = list(map(attrgetter(field.name), items))
            yield from _columns(column, field.type, meter, *path, field.encode_name)
    elif isinstance(kind, inspect.DictType) and fits:
        yield " ".join((*path, "{keys}", _describe(kind.key_type))), list(map(list, items))
        values = [value for item in items for value in item.values()]
        yield from _columns(values, kind.value_type, meter, *path, "{values}")
    elif isinstance(kind, inspect.ListType | inspect.VarTupleType) and fits:
        yield " ".join((*path, "[lengths]")), list(map(len, items))
        yield from _columns(
            list(chain.from_iterable(items)), kind.item_type, meter, *path, "[items]"
        )
    elif isinstance(kind, inspect.UnionType) and classes and any(map(_split_classes, kind.types)):
        # If the union's types change, `migrate` may move values between them, so don't compare.
        path = (*path, _kinds(kind))
        members = {cls: _kinds(member) for member in kind.types for cls in _split_classes(member)}
        names = {kind: next(filter(None, map(members.get, kind.__mro__)), "") for kind in classes}
        yield " ".join((*path, "(members)")), [names[type(item)] for item in items]
        yield " ".join((*path, _describe(kind))), [item for item in items if not names[type(item)]]
        for name, member in sorted(
            {_kinds(alternative): alternative for alternative in kind.types}.items()
        ):
            column = [item for item in items if names[type(item)] == name]
            yield from _columns(column, member, meter, *path, name)
    elif items:
        yield " ".join((*path, _describe(kind))), items


def _split_classes(kind: inspect.Type) -> tuple[type, ...]:
    """Return the classes of the values of this type, if `_columns` splits them.

    Any other type is hashed whole. Members compare and store digests, so this list cannot grow.
    """
    match kind:
        case inspect.StructType() | inspect.DataclassType():
            return (get_origin(kind.cls) or kind.cls,)
        case inspect.ListType() | inspect.VarTupleType():
            return list, tuple
    return (dict,) if isinstance(kind, inspect.DictType) else ()


def _hash(data: bytes) -> bytes:
    return sha256(data).digest()[:DIGEST_BYTES]


@cache
def _layout(kind: Any) -> str:
    return _describe(type_or_any(kind))


def _describe(kind: inspect.Type) -> str:
    """Describe a type and its classes by structure, because a module may be named `__main__`."""
    classes = {
        " ".join(f"{field.encode_name}:{_kinds(field.type)}" for field in node.fields)
        + f" {_kinds(node)}"
        for node in types_in(kind)
        if hasattr(node, "fields")
    }
    return ";".join((_kinds(kind), *sorted(classes)))


def _kinds(node: inspect.Type) -> str:
    match node:
        case inspect.LiteralType():
            parts = map(ascii, node.values)
        case inspect.EnumType():
            parts = map(ascii, [member.value for member in node.cls])
        case _ if hasattr(node, "fields"):
            parts = map(ascii, [getattr(node, "tag", None)])
        case _:
            parts = map(_kinds, child_types(node))
    return f"{type(node).__name__}[{','.join(sorted(parts))}]"
