"""Rejects a change of type after which old data still loads, but not all of it, or not everywhere.

Made-up data goes through the State's hook, and is then compared with the new type. It is never
decoded, so this also works where no valid value can be made up. The cases are:

- A set drops the duplicates of what was a list.
- A list or a dict keeps the order of what was a set, which differs between members.
- A float rounds what was a large int.
- A field that `omit_defaults` has left out gets another default, or none.
- Another class takes an enum's values or a tuple's positions to mean something else.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial
from itertools import repeat, zip_longest
from typing import Any, NamedTuple, TypeAlias

import msgspec
from msgspec import inspect, msgpack

from wraft.core._commands import types_of_apply
from wraft.core._release.authoring import ReleaseError
from wraft.core._release.authoring.examples import example_commands, example_states
from wraft.core._release.authoring.meanings import changed_meaning, counterparts
from wraft.core._values.annotations import (
    is_array,
    members_of,
    omits_defaults,
    omitted_default,
    type_or_any,
    types_in,
)
from wraft.core._values.isolation import isolated
from wraft.core._values.kinds import HasFields, MappingType, SetType, Shape, kind_of
from wraft.core._values.schema import as_key, decode_builtins, fields_by_name
from wraft.core.interfaces import SnapshotState

_Edit: TypeAlias = Callable[[Any, inspect.Type], Any]
"""Takes a stored value and its type, and returns the value to store instead."""


class _Part(NamedTuple):
    """A stored value at any depth."""

    path: str
    kind: inspect.Type
    value: Any
    is_hashed: bool
    """Whether it is in the key of a dict, or in the item of a set."""


def check_state_survives(old: Any, version: int, kind: type, condition: str) -> None:
    """Check that a State class takes over the data of release `version` unchanged.

    :param condition: the one to advise for a missing step
    :raises ReleaseError: it does not
    """
    if isinstance(old, SnapshotState):
        return
    change = _Change(type(old), kind, kind, "migrate", version=version, condition=condition)
    change.check([decode_builtins(data) for data, _ in example_states(old)], keeps_ints=True)


def check_commands_survive(old: Any, version: int, new: Any, condition: str) -> None:
    """Like `check_state_survives`, for the arguments of commands."""
    old_type, new_type = types_of_apply(old)[0], types_of_apply(new)[0]
    change = _Change(
        old_type, new_type, type(new), "migrate_command", version=version, condition=condition
    )
    change.check([command for command, _ in example_commands(old_type)], keeps_ints=False)


class _Change:
    """The change from one type to another, through a hook of the State class `owner`."""

    def __init__(
        self, old: Any, new: Any, owner: type, hook: str, *, version: int, condition: str
    ) -> None:
        self._old, self._new = type_or_any(old), type_or_any(new)
        self._pairs = list(counterparts(old, new))
        self._sparse = list(filter(omits_defaults, types_in(self._old)))
        self._hook = isolated(owner, getattr(owner, hook, lambda stored, _: stored))
        self._version = version
        self._where = f"in `{hook}`, under `if {condition}:`"

    def check(self, examples: list[Any], *, keeps_ints: bool) -> None:
        """Check made-up data of the old type.

        :param keeps_ints: an int stays one in a float field, as in a State (`schema`)
        """
        for example in examples:
            self._check_variants(example, keeps_ints=keeps_ints)
        for old, new in self._pairs:
            change = changed_meaning([(old, new)], with_defaults=False)
            if change and not self._converts(examples, old, new):
                raise ReleaseError(
                    f"The data of release {self._version} relies on {change.description}. "
                    f"{change.remedy}, or convert that data {self._where}"
                )

    def _converts(self, examples: list[Any], old: inspect.Type, new: inspect.Type) -> bool:
        """Whether the hook changes some value in each place where `old` has become `new`."""
        is_changed = defaultdict[str, bool](bool)
        is_idle = True
        for example in examples:
            stored = _as_stored(_edited(example, self._old, _with_distinct_fields))
            try:
                converted = _as_stored(self._hook(_as_stored(stored), self._version))
            except Exception:  # noqa: BLE001 - the user's code, which `compatibility` has judged
                return True
            is_idle &= converted == stored
            after = _values_of(new, converted, self._new)
            for path, values in _values_of(old, stored, self._old).items():
                # The State's class or the command may have been renamed.
                now = (after[other] for other in after if _inner(other) == _inner(path))
                is_changed[path] |= next(now, None) != values
        return not is_idle and all(is_changed.values())

    def _check_variants(self, stored: Any, *, keeps_ints: bool) -> None:
        convert = partial(self._convert, stored)
        for part in convert(_with_duplicates):
            if isinstance(part.kind, SetType) and _has_duplicates(part.value):
                raise ReleaseError(
                    f"{part.path} is a set, which would silently drop the duplicates in the data "
                    f"of release {self._version}. Undo the change, or remove them yourself "
                    f"{self._where}, for example with set(...)"
                )
        forward, backward = (convert(partial(_with_two_items, step=step)) for step in (1, -1))
        if path := _first_difference(forward, backward):
            raise ReleaseError(
                f"{path} would depend on the order of a set in the data of release "
                f"{self._version}, which differs between members. Undo the change, or sort that "
                f"set {self._where}, for example with sorted(...)"
            )
        usual, larger = (
            [part for part in convert(edit) if _is_rounded(part, keeps_ints=keeps_ints)]
            for edit in (lambda value, _: value, _with_other_int)
        )
        if path := _first_difference(usual, larger):
            raise ReleaseError(
                f"{path} is a float, which would silently round the large ints in the data of "
                f"release {self._version}. Annotate it as int | float, or convert them yourself "
                f"{self._where}, with float(...)"
            )
        for sparse in self._sparse:
            complete = convert(partial(_with_defaults, owner=sparse, are_omitted=False))
            omitted = convert(partial(_with_defaults, owner=sparse, are_omitted=True))
            if path := _first_difference(complete, omitted):
                raise ReleaseError(
                    f"{path} would change, because the data of release {self._version} omits "
                    f"values that equal their defaults. Undo the change, or fill in the old "
                    f"default {self._where}, with setdefault"
                )

    def _convert(self, stored: Any, edit: _Edit) -> list[_Part]:
        """Return the parts of an edited example after the hook, or none if the hook rejects it."""
        try:
            converted = self._hook(_as_stored(_edited(stored, self._old, edit)), self._version)
            converted = _as_stored(converted)
        except Exception:  # noqa: BLE001 - the user's code, which `compatibility` has judged
            return []
        return [] if converted is None else list(_parts(converted, self._new, ""))


def with_each(stored: Any, kind: Any, value: str | float) -> Any:
    """Return a copy of stored data with this value instead of every string, or of every number."""
    kinds = {str: (inspect.StrType,), int: (inspect.IntType, inspect.FloatType)}
    replaced = kinds.get(type(value), (inspect.FloatType,))
    return _edited(
        stored, type_or_any(kind), lambda old, part: value if isinstance(part, replaced) else old
    )


def first_difference(left: object, right: object, kind: Any, ignored: set[str]) -> str | None:
    """Describe the first part in which two values of this type differ, or return None.

    :param ignored: the names of the fields that do not count
    """
    ours, theirs = (
        [
            part
            for part in _parts(_as_stored(value), type_or_any(kind), "")
            if ignored.isdisjoint(part.path.split(".")[1:])
        ]
        for value in (left, right)
    )
    if (path := _first_difference(ours, theirs)) is None:
        return None
    first, second = (
        [part.value for part in parts if part.path == path] for parts in (ours, theirs)
    )
    return f"{path} is {_last_difference(first, second)}"


def _last_difference(first: list[Any], second: list[Any]) -> str:
    """A container comes before its items, which show the difference more clearly."""
    pairs = [(ours, theirs) for ours, theirs in zip_longest(first, second) if ours != theirs]
    return "{!r:.60}, but {!r:.60}".format(*pairs[-1]) if pairs else "different"


def _as_stored(value: object) -> Any:
    return decode_builtins(msgpack.encode(value))


def _values_of(kind: inspect.Type, stored: Any, root: inspect.Type) -> dict[str, list[Any]]:
    """Return the values of one type within stored data, by their paths."""
    values = defaultdict[str, list[Any]](list)
    for part in _parts(stored, root, ""):
        if part.kind is kind:
            values[part.path].append(part.value)
    return values


def _inner(path: str) -> str:
    return path.partition(".")[2]


def _has_duplicates(items: list[Any]) -> bool:
    return len(set(map(as_key, items))) < len(items)


def _is_rounded(part: _Part, *, keeps_ints: bool) -> bool:
    is_converted = isinstance(part.kind, inspect.FloatType) and type(part.value) is int
    return is_converted and (part.is_hashed or not keeps_ints)


def _first_difference(left: list[_Part], right: list[_Part]) -> str | None:
    """Return the path of the first part that differs, apart from the parts within it."""
    if not left or not right:
        return None
    for ours, theirs in zip_longest(left, right, fillvalue=left[0]):
        if ours.path != theirs.path:
            return max(ours.path, theirs.path, key=len)
        if not _has_parts(ours.kind) and ours.value != theirs.value:
            return ours.path
    return None


# --- walking stored data with its type ------------------------------------------------------------


def _has_parts(kind: inspect.Type) -> bool:
    return kind_of(kind).shape in (Shape.RECORD, Shape.MAPPING, Shape.ARRAY)


def _member_for(stored: Any, kind: inspect.Type) -> inspect.Type:
    """Return the member of a union that decodes this value, or else `Any`."""
    members = members_of(kind)
    if not isinstance(stored, dict | list | tuple):
        scalars = [member for member in members if not _has_parts(member)]
        expected = {int: inspect.IntType, str: inspect.StrType}.get(type(stored), ())
        scalars.sort(key=lambda member: isinstance(member, inspect.NoneType | inspect.FloatType))
        scalars.sort(key=lambda member: not isinstance(member, expected))
        return scalars[0] if scalars and stored is not None else inspect.AnyType()
    shape = Shape.MAPPING if isinstance(stored, dict) else Shape.ARRAY
    for member in members:
        if isinstance(member, HasFields) and fields_by_name(stored, member) is not None:
            return member
        if kind_of(member).shape is shape:
            return member
    return inspect.AnyType()


def _item_types(kind: inspect.Type) -> Iterator[inspect.Type]:
    """Yield the types of the items of an array, endlessly."""
    if isinstance(kind, inspect.CollectionType):
        yield from repeat(kind.item_type)
    elif isinstance(kind, inspect.TupleType):
        yield from kind.item_types
    elif isinstance(kind, HasFields):
        if getattr(kind, "tag", None) is not None:
            yield inspect.AnyType()
        yield from (field.type for field in kind.fields)
    yield from repeat(inspect.AnyType())


def _edited(stored: Any, kind: inspect.Type, edit: _Edit) -> Any:
    """Return a copy in which each part was edited, the innermost first."""
    kind = _member_for(stored, kind)
    if isinstance(kind, MappingType):
        stored = {
            as_key(_edited(key, kind.key_type, edit)): _edited(item, kind.value_type, edit)
            for key, item in stored.items()
        }
    elif isinstance(kind, HasFields) and isinstance(stored, dict):
        stored = stored | {
            field.encode_name: _edited(stored[field.encode_name], field.type, edit)
            for field in kind.fields
            if field.encode_name in stored
        }
    elif _has_parts(kind):
        stored = list(map(_edited, stored, _item_types(kind), repeat(edit)))
    return edit(stored, kind)


def _parts(
    stored: Any, kind: inspect.Type, path: str, *, is_hashed: bool = False
) -> Iterator[_Part]:
    """Yield a value and its parts as decoding would see them: with defaults, and sets sorted."""
    kind = _member_for(stored, kind)
    if isinstance(kind, HasFields):
        path = path or kind.cls.__name__
    yield _Part(path or "the command", kind, stored, is_hashed)
    if isinstance(kind, HasFields):
        values = _defaults(kind) | (fields_by_name(stored, kind) or {})
        for field in kind.fields:
            if field.encode_name in values:
                value, inner = values[field.encode_name], f"{path}.{field.name}"
                yield from _parts(value, field.type, inner, is_hashed=is_hashed)
    elif isinstance(kind, MappingType):
        for key, item in stored.items():
            yield from _parts(key, kind.key_type, path, is_hashed=True)
            yield from _parts(item, kind.value_type, path, is_hashed=is_hashed)
    elif _has_parts(kind):
        is_set = isinstance(kind, SetType)
        items = sorted(stored, key=msgpack.encode) if is_set else stored
        for item, item_type in zip(items, _item_types(kind), strict=False):
            yield from _parts(item, item_type, path, is_hashed=is_hashed or is_set)


def _defaults(kind: HasFields) -> dict[str, Any]:
    """Return the defaults that `omit_defaults` could leave out, as they would be stored."""
    defaults = {}
    for field in kind.fields:
        if (default := omitted_default(field)) is not msgspec.NODEFAULT:
            with suppress(TypeError, ValueError, OverflowError):
                defaults[field.encode_name] = _as_stored(default)
    return defaults


# --- the edits ------------------------------------------------------------------------------------


def _with_duplicates(stored: Any, kind: inspect.Type) -> Any:
    if isinstance(kind, SetType):
        return stored[:1]
    if isinstance(kind, inspect.ListType | inspect.VarTupleType):
        return (stored * 2)[: kind.max_length]
    return stored


def _with_two_items(stored: Any, kind: inspect.Type, step: int) -> Any:
    if not isinstance(kind, SetType) or not stored or kind.max_length == 1:
        return stored
    return [stored[0], _edited(stored[0], kind.item_type, _with_other_value)][::step]


def _with_distinct_fields(stored: Any, kind: inspect.Type) -> Any:
    """Vary the fields of an array, so that reordering them changes it."""
    if not (isinstance(kind, HasFields) and is_array(kind)):
        return stored
    items = list(stored)
    for place, item_type in zip(range(len(items)), _item_types(kind), strict=False):
        for _ in range(place):
            items[place] = _edited(items[place], item_type, _with_other_value)
    return items


def _with_other_int(stored: Any, kind: inspect.Type) -> Any:
    is_unbounded = isinstance(kind, inspect.IntType) and kind.le is kind.lt is None
    return stored + 1 if is_unbounded and type(stored) is int else stored


def _with_other_value(stored: Any, kind: inspect.Type) -> Any:
    if isinstance(kind, inspect.EnumType | inspect.LiteralType):
        values = getattr(kind, "values", None) or [member.value for member in kind.cls]  # type: ignore[union-attr]
        return next((value for value in values if value != stored), stored)
    match stored:
        case bool():
            return not stored
        case int() | float():
            return stored + 1
        case datetime():
            return stored + timedelta(days=1)
        case str() if not isinstance(kind, inspect.StrType | inspect.AnyType):
            return _with_other_digit(stored)
        case str() | bytes() if not isinstance(kind, inspect.AnyType):
            return stored * 2
    return stored


def _with_other_digit(text: str) -> str:
    """Change the text of a date, a time, a duration, a decimal or a UUID, so that it is valid."""
    before, digit, after = text.rpartition("1" if "1" in text else "0")
    return f"{before}2{after}" if digit else text


def _with_defaults(
    stored: Any, kind: inspect.Type, owner: inspect.Type, *, are_omitted: bool
) -> Any:
    if kind is not owner or not isinstance(kind, HasFields) or not isinstance(stored, dict):
        return stored
    defaults = _defaults(kind)
    if are_omitted:
        return {name: value for name, value in stored.items() if name not in defaults}
    return stored | defaults
