"""Decodes stored states and commands without silently losing fields.

msgspec ignores unknown fields and gives missing ones their defaults, so a renamed field would be
read as empty. Here both are errors, at any depth. Data from an earlier release first goes through
`migrate`, and its new fields get their defaults (`docs/how_to/updates.md`).

Data that re-encodes to the same bytes has no such fields. This is the usual case, and skips the
comparison with the type.
"""

import logging
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from itertools import repeat
from typing import Any, Final, Generic, NamedTuple, TypeVar

import msgspec
from msgspec import DecodeError, Raw, ValidationError, inspect

from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._values.annotations import (
    is_array,
    may_be_unset,
    members_of,
    omits_defaults,
    types_in,
)
from wraft.core._values.coercions import is_flat
from wraft.core._values.isolation import isolated
from wraft.core._values.kinds import MAPPINGS, HasFields, MappingType
from wraft.core._values.structure import field_setter, has_fields
from wraft.core._wire.decoding import (
    DECODE_ERRORS,
    MAX_NESTING,
    MsgpackDecoder,
    require_shallow,
    type_info,
)

T = TypeVar("T")

_log = logging.getLogger("wraft.core")
_encode: Final = msgspec.msgpack.Encoder().encode
_decode_tag: Final = MsgpackDecoder(Any).decode

# This gets only parts of a command whose depth `decode_all` has already checked.
_decode_fields: Final = msgspec.msgpack.Decoder(dict[str, Raw] | list[Raw]).decode  # noqa: TID251 - checked

_FEW: Final = 16
"""A longer collection is compared by its encoding before Python visits its items."""
_MAX_NAMED: Final = 4
"""The maximum number of fields named in an error."""


class SchemaMismatch(ValidationError):
    """Stored data does not match the fields of its type. The message says what to do."""


class CommandDecoder(MsgpackDecoder[T], Generic[T]):
    """`decode_all` rejects unknown fields. Missing ones get their defaults, as in a call.

    :param state: the State's class, in whose context any `__post_init__` runs
    """

    def __init__(self, kind: Any, state: type = object) -> None:
        super().__init__(kind)
        self._type, types = type_info(kind), types_in(kind)
        self._classes = {info.cls: info for info in types if isinstance(info, HasFields)}
        self.immutable = {str, int, float, bool, bytes, *filter(_is_immutable, self._classes)}
        """The types of commands that the copies of a State can share."""
        self._is_strict = all(
            getattr(info, "forbid_unknown_fields", False) for info in self._classes.values()
        )
        if any(hasattr(getattr(info, "cls", None), "__post_init__") for info in types):
            self._decode = isolated(state, self._decode)

    def decode_all(self, items: Collection[bytes]) -> list[T]:
        """Decode commands.

        :raises msgspec.DecodeError: an item is not a valid command, or has an unknown field
        """
        try:
            for data in items:  # Calling `decode` on each would double the cost.
                if len(data) > MAX_NESTING:
                    self._require_shallow(data)
            commands = [*map(self._decode, items)]
            header = 1 if len(commands) < 16 else 3 if len(commands) < 2**16 else 5  # of an array
            if not (self._is_strict or _encode(commands)[header:] == b"".join(items)):
                for command, data in zip(commands, items, strict=True):
                    if _encode(command) != data:
                        self.check(Raw(data), self._classes.get(type(command)))
        except DecodeError:
            raise
        except DECODE_ERRORS as error:
            raise msgspec.DecodeError(str(error)) from error
        return commands

    def check(self, stored: Any, kind: inspect.Type | None = None) -> None:
        """Check a stored command for fields that decoding would drop.

        :raises SchemaMismatch: this command, as builtins or `Raw`, has an unknown field
        """
        if unknown := [
            difference
            for difference in _differences(stored, kind or self._type)
            if difference.is_unknown
        ]:
            raise SchemaMismatch(
                f"{_name(unknown)}. If the program that wrote it is newer, update this one. "
                "Otherwise put the field back: commands stay in the log. To change a command, add "
                "a new one"
            )


class StoredKey(dict[Any, Any]):
    """The fields of a frozen Struct or dataclass that is a dict key, as `migrate` gets them.

    `migrate` may edit them in place, so the dict that holds the key is only iterated afterwards.
    """

    __slots__ = ()

    def __hash__(self) -> int:  # type: ignore[override]  # dict declares itself unhashable
        return hash(frozenset((name, as_key(value)) for name, value in self.items()))


def as_key(stored: Any) -> Any:
    """Return a hashable value with the same encoding."""
    if type(stored) is dict:
        return StoredKey(stored)
    if type(stored) in (list, tuple):
        return tuple([as_key(item) for item in stored])
    return stored


class _AnyKey:
    """Makes msgspec accept a key that it would decode as a dict, and so could not hash."""

    def __init__(self, stored: Any) -> None:
        self.stored = stored


# These get only data whose depth was checked.
_decode_any: Final = msgspec.msgpack.Decoder().decode  # noqa: TID251 - checked
_decode_level: Final = msgspec.msgpack.Decoder(  # noqa: TID251 - checked
    dict[_AnyKey, Raw] | list[Raw], dec_hook=lambda _, stored: _AnyKey(stored)
).decode


def decode_builtins(data: bytes, meter: ProgressMeter | None = None) -> Any:
    """Decode data without its type, for `migrate` or `migrate_command`.

    :raises msgspec.DecodeError: it is damaged, or nested too deeply
    """
    require_shallow(data, meter=meter)
    try:
        return _builtins_of(data, meter or ProgressMeter())
    except (TypeError, *DECODE_ERRORS) as error:
        raise DecodeError(str(error)) from error


def _builtins_of(data: bytes | Raw, meter: ProgressMeter) -> Any:
    """Like `decode_builtins`, for data whose depth was checked."""
    meter.add()
    try:
        return _decode_any(data)
    except DecodeError:  # A key is not hashable. Damaged data fails again.
        level = _decode_level(data)
    finally:
        meter.add_bytes(memoryview(data))
    if isinstance(level, list):
        return [_builtins_of(item, meter) for item in level]
    return {as_key(key.stored): _builtins_of(item, meter) for key, item in level.items()}


@cache
def _is_immutable(kind: type) -> bool:
    return is_flat(kind, frozen=True)


class StateDecoder:
    """Decodes the fields of a State.

    :param version: the release number of this program
    :param is_draft: other code may have stored the data under the same number. New fields then get
        their defaults, and data that still does not fit goes through `migrate`
    :raises TypeError: msgspec cannot decode this type
    """

    def __init__(self, kind: type, version: int = 0, *, is_draft: bool = False) -> None:
        self._is_draft = is_draft
        self._name = kind.__name__
        self._version = version
        self._type = type_info(kind)
        self._has_floats = inspect.FloatType in map(type, types_in(kind))
        self._decode_typed = isolated(kind, MsgpackDecoder[Any](kind).decode)
        migrate = getattr(kind, "migrate", None)
        self._migrate = None if migrate is None else isolated(kind, migrate)

    def decode(self, data: bytes, written_by: int = 0, meter: ProgressMeter | None = None) -> Any:
        """Return a new state. Exceptions of `migrate` become a `SchemaMismatch`.

        :param written_by: the release number of the program that encoded it
        :raises msgspec.DecodeError: it is damaged, or does not fit
        """
        meter = meter or ProgressMeter()
        if self._is_draft and self._migrate is not None and written_by >= self._version:
            with suppress(SchemaMismatch):
                return self._decode_version(data, written_by, meter)
            state = self._decode_version(data, self._version - 1, meter)
            _warn_of_draft_migration(self._name)
            return state
        return self._decode_version(data, written_by, meter)

    def _decode_version(self, data: bytes, written_by: int, meter: ProgressMeter) -> Any:
        if written_by >= self._version or self._migrate is None:
            try:
                state = self._decode(data, meter)
            except ValidationError:
                pass  # Reported below, with advice.
            else:
                if _encode(state) != data:
                    meter.add_bytes(data)
                    stored = _builtins_of(data, meter)
                    if not self._has_floats or _encode(_restore_ints(state, stored, meter)) != data:
                        self.fit(stored, written_by, meter)
                return state
        fitted = self.fit(decode_builtins(data, meter), written_by, meter)
        try:
            state = self._decode(_encode(fitted), meter)
        except ValidationError as error:
            raise self.mismatch(str(error), written_by) from error
        return _restore_ints(state, fitted, meter) if self._has_floats else state

    def _decode(self, data: bytes, meter: ProgressMeter) -> Any:
        meter.add_bytes(data)
        try:
            return self._decode_typed(data, meter)
        finally:
            meter.add_bytes(data)

    def fit(self, stored: Any, written_by: int, meter: ProgressMeter | None = None) -> Any:
        """Migrate a state that is given as builtins, and check its fields, but not their values.

        :raises SchemaMismatch: a field is unknown or missing, or `migrate` has failed
        """
        if written_by < self._version and self._migrate is not None:
            try:
                stored = self._migrate(stored, written_by)
            except MemoryError:
                raise  # Other members may succeed.
            except Exception as error:
                raise SchemaMismatch(
                    f"{self._name}.migrate(data, {written_by}) raised {error!r}: correct it. "
                    f"{self._hint_for(error)}The stored data is unchanged"
                ) from error
            if stored is None:
                raise SchemaMismatch(f"{self._name}.migrate must return the data")
        found = list(_differences(stored, self._type, meter))
        if written_by < self._version or self._is_draft:
            found = [
                difference
                for difference in found
                if difference.is_unknown or difference.is_required
            ]
        if found:
            only_new = not any(
                difference.is_unknown or (difference.is_required and not self._is_draft)
                for difference in found
            )
            raise self.mismatch(_name(found), written_by, only_new=only_new)
        return stored

    def _hint_for(self, error: Exception) -> str:
        if isinstance(error, TypeError):
            return "It must be a static method. "
        return "Remove any step that has already converted the data. " if self._is_draft else ""

    def mismatch(self, error: str, written_by: int, *, only_new: bool = False) -> SchemaMismatch:
        """Return the exception for this mismatch, with advice on how to fix it.

        :param only_new: the data only lacks fields, which have defaults unless this is a draft
        """
        new_version = "make a new release with `wraft release`"
        migrate = f"convert the data of version {written_by} in `{self._name}.migrate`"
        if self._is_draft and only_new:
            advice = "Give it a default"
        elif self._is_draft:
            advice = f"Undo the edit, or convert the data in `{self._name}.migrate`"
        elif written_by > self._version:
            advice = f"Version {written_by} of the state wrote it: update this program"
        elif written_by < self._version:
            advice = f"Undo the change, or {migrate}"
        elif only_new:
            advice = f"If you added it, {new_version}: then it gets its default"
        else:
            advice = f"Undo the change, or {new_version} and {migrate}"
        return SchemaMismatch(f"{error}. {advice}. The stored data is unchanged")


@cache
def _warn_of_draft_migration(name: str) -> None:
    _log.warning(
        "%s.migrate has converted the draft's data. Remove that step now, or it will run again "
        "the next time that the data does not fit",
        name,
    )


def _restore_ints(value: Any, stored: Any, meter: ProgressMeter) -> Any:
    """Return a decoded value with the ints that msgspec has converted to floats.

    Python accepts `ttl: float = 900`. Without this, a member that has loaded a snapshot would
    have 900.0, and the others 900. Dict keys and set items stay converted.
    """
    kind: Any = type(value)
    meter.add()
    if not isinstance(stored, dict | list | tuple):
        return stored if kind is float and type(stored) is int else value
    if len(stored) > _FEW and _encode_alike(value, stored, meter):
        return value
    if kind in MAPPINGS and isinstance(stored, dict):
        # Decoding may convert keys, or reorder those of a TypedDict, but never both.
        if value.keys() == stored.keys():
            stored = {key: stored[key] for key in value}
        restored = map(_restore_ints, value.values(), stored.values(), repeat(meter))
        return kind({**value, **dict(zip(value, restored, strict=False))})
    if isinstance(value, list | tuple):
        items = [*map(_restore_ints, value, stored, repeat(meter)), *value[len(stored) :]]
        return getattr(kind, "_make", kind)(items)  # A NamedTuple has `_make`.
    if has_fields(kind):
        info: Any = type_info(kind)
        fields = fields_by_name(stored, info) or {}
        for field in info.fields:
            old = getattr(value, field.name, None)
            if (new := _restore_ints(old, fields.get(field.encode_name), meter)) is not old:
                field_setter(kind)(value, field.name, new)
    return value


def _encode_alike(value: object, stored: object, meter: ProgressMeter) -> bool:
    data = _encode(value)
    meter.add_bytes(data)
    return data == _encode(stored)


def has_same_fields(data: bytes, kind: Any) -> bool:
    """Whether decoding this value as `kind` would neither drop a field nor invent one."""
    return not any(_differences(decode_builtins(data), type_info(kind)))


class _Difference(NamedTuple):
    owner: str
    field: str
    is_unknown: bool
    """If False, the field is missing."""
    is_required: bool = False


def _name(differences: Iterable[_Difference]) -> str:
    messages = dict.fromkeys(
        f"{difference.owner} has no field `{difference.field:.60}`, which is stored"
        if difference.is_unknown
        else f"the field `{difference.field}` of {difference.owner} is not stored"
        for difference in differences
    )
    return "; ".join(list(messages)[:_MAX_NAMED])


def _differences(
    stored: Any, kind: inspect.Type, meter: ProgressMeter | None = None
) -> Iterator[_Difference]:
    """Yield the unknown and the missing fields. Values of a wrong type are left to msgspec."""
    todo = [(stored, kind)]  # Iterative, because data can nest beyond the recursion limit.
    while todo:
        stored, kind = todo.pop()
        if meter:
            meter.add()
        if isinstance(stored, Raw) and not isinstance(kind, inspect.Metadata):
            stored = _outer_level(stored, kind)
        if not isinstance(stored, dict | list | tuple | Raw):
            continue
        if isinstance(kind, HasFields):
            values = fields_by_name(stored, kind)
            if values is None:
                continue
            is_sparse = isinstance(kind, inspect.TypedDictType) or omits_defaults(kind)
            missing = []
            for field in kind.fields:
                if field.encode_name in values:
                    todo.append((values.pop(field.encode_name), field.type))
                elif field.required or not (is_sparse or may_be_unset(field)):
                    missing.append(field)
            owner = kind.cls.__name__
            yield from (_Difference(owner, str(name), is_unknown=True) for name in values)
            for field in missing:
                yield _Difference(owner, field.name, is_unknown=False, is_required=field.required)
        else:
            todo.extend(_parts(stored, kind))


def _outer_level(data: Raw, kind: inspect.Type) -> Any:
    """Decode no more than the type has. An unknown field could hold keys whose hashes collide."""
    has_keys = any(isinstance(member, MappingType) for member in members_of(kind))
    with suppress(DecodeError):
        return (_decode_level if has_keys else _decode_fields)(data)
    return None


def fields_by_name(
    stored: dict[Any, Any] | Sequence[Any], kind: HasFields
) -> dict[Any, Any] | None:
    """Return the stored fields without the tag, or None if they belong to another type."""
    if isinstance(stored, dict) == is_array(kind):
        return None
    tag, tag_field = getattr(kind, "tag", None), getattr(kind, "tag_field", None)
    if isinstance(stored, dict):
        values = dict(stored)
    else:
        names = [] if tag is None else [tag_field]
        names += [field.encode_name for field in kind.fields]
        names += [f"number {place + 1}" for place in range(len(kind.fields), len(stored))]
        values = dict(zip(names, stored, strict=False))
    if tag is None:
        return values
    found = values.pop(tag_field, tag)
    if isinstance(found, Raw):
        found = _decode_tag(bytes(found))
    return values if found == tag else None


def _parts(stored: Any, kind: inspect.Type) -> Iterable[tuple[Any, inspect.Type]]:
    """Return a container's items with their types, or a union's value with each possible type."""
    if isinstance(kind, inspect.Metadata):
        return [(stored, kind.type)]
    if isinstance(kind, inspect.UnionType):
        return [(stored, alternative) for alternative in kind.types]
    if isinstance(stored, dict):
        if isinstance(kind, MappingType):
            unwrapped = (key.stored if isinstance(key, _AnyKey) else key for key in stored)
            keys = _each(unwrapped, kind.key_type)
            if keys:
                _require_distinct(stored)
            return [*keys, *_each(stored.values(), kind.value_type)]
    elif isinstance(kind, inspect.CollectionType):
        return _each(stored, kind.item_type)
    elif isinstance(kind, inspect.TupleType):
        return zip(stored, kind.item_types, strict=False)
    return ()


def _require_distinct(keys: Collection[Any]) -> None:
    """Reject keys that `migrate` has edited to be equal, since decoding would keep only one."""
    if len(set(iter(keys))) < len(keys):  # Without `iter`, the set would reuse their old hashes.
        raise SchemaMismatch(
            "`migrate` has made two keys of a dict equal, so one entry would be lost: merge or "
            "remove them there. The stored data is unchanged"
        )


def _each(items: Iterable[Any], kind: inspect.Type) -> list[tuple[Any, inspect.Type]]:
    if isinstance(kind, inspect.StrType | inspect.IntType | inspect.BytesType):
        return []
    return [(item, kind) for item in items]
