"""Finds a change of type after which an encoded value still decodes, but means something else.

An encoding has no class names, and may lack the names of fields and of an enum's members, so it
relies on values, positions and defaults that the reader's type must share.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import product
from typing import Any, NamedTuple, TypeAlias

import msgspec
from msgspec import inspect

from wraft.core._values.annotations import (
    is_array,
    members_of,
    omits_defaults,
    type_or_any,
    types_in,
)
from wraft.core._values.kinds import HasFields, MappingType

Pair: TypeAlias = tuple[inspect.Type, inspect.Type]
"""An old type and the new one that takes its place."""


class Change(NamedTuple):
    """What old encoded values rely on, and the new type no longer has."""

    name: str
    """Of the old class."""
    description: str
    remedy: str = "Undo the change"


def namesakes(old: Sequence[Any], new: Sequence[Any]) -> Iterator[Pair]:
    """Pair the classes within these annotations by name, wherever they are used."""
    after = classes_in(new)
    return ((kind, after[name]) for name, kind in classes_in(old).items() if name in after)


def classes_in(roots: Sequence[Any]) -> dict[str, inspect.Type]:
    """Return the enums and the classes with fields, by name, without the calls of methods."""
    return {
        kind.cls.__name__: kind
        for root in roots
        for kind in types_in(root)
        if isinstance(kind, HasFields | inspect.EnumType) and not is_call(kind)
    }


def counterparts(
    old: Any, new: Any, *, unless: Callable[[inspect.Type, inspect.Type], bool] | None = None
) -> Iterator[Pair]:
    """Pair the types that two annotations or types have in the same place, whatever their names.

    :param unless: excludes a pair, with the types within it
    """
    roots = [kind if isinstance(kind, inspect.Type) else type_or_any(kind) for kind in (old, new)]
    waiting: list[Pair] = [(roots[0], roots[1])]
    seen = set[tuple[int, int]]()
    while waiting:
        for before, after in product(*map(members_of, waiting.pop())):
            if (id(before), id(after)) in seen or are_distinct(before, after):
                continue
            if not (unless and unless(before, after)):
                seen.add((id(before), id(after)))
                yield before, after
                waiting += _parts(before, after)


def changed_meaning(pairs: Iterable[Pair], *, with_defaults: bool = True) -> Change | None:
    """Return the first value, position or default that has another meaning in the new type."""
    for old, new in pairs:
        if isinstance(old, inspect.EnumType) and isinstance(new, inspect.EnumType):
            if change := _reused_value(old, new):
                return change
        elif isinstance(old, HasFields) and isinstance(new, HasFields) and not is_call(old):
            found = _changed_field(old, new, with_defaults=with_defaults)
            if found:
                return Change(old.cls.__name__, found)
    return None


def _reused_value(old: inspect.EnumType, new: inspect.EnumType) -> Change | None:
    """Find a value that has passed from one member to another, as `auto()` lets happen."""
    was, now = (
        {name: member.value for name, member in kind.cls.__members__.items()} for kind in (old, new)
    )
    owner = old.cls.__name__
    for name in sorted(was.keys() & now.keys()):
        if was[name] != now[name] and (was[name] in now.values() or now[name] in was.values()):
            values = f"was {was[name]!r} and is now {now[name]!r}"
            remedy = "Give each member its earlier value explicitly"
            return Change(owner, f"the values of an enum, but {owner}.{name} {values}", remedy)
    kept = {was[name] for name in was.keys() & now.keys()}
    for (name, value), (heir, reused) in product(was.items(), now.items()):
        # A string says what it means. A number looks the same for a renamed and a replaced member.
        if value == reused and value not in kept and not isinstance(value, str):
            return Change(
                owner,
                f"the values of an enum, but {value!r} was {owner}.{name} and is now {heir}",
                f"If you only renamed that member, add the alias `{name} = {heir}` below it. "
                f"Otherwise give {heir} a value that no member has had",
            )
    return None


def _changed_field(old: HasFields, new: HasFields, *, with_defaults: bool) -> str | None:
    after = {field.name: (place, field) for place, field in enumerate(new.fields)}
    for place, field in enumerate(old.fields):
        new_place, new_field = after.get(field.name, (place, field))
        if is_array(old) and new_place != place:
            return f"the position of {old.cls.__name__}.{field.name}"
        has_new_default = _omitted_value(field) not in (None, _omitted_value(new_field))
        if with_defaults and omits_defaults(old) and has_new_default:
            return f"the default of {old.cls.__name__}.{field.name}"
    return None


def _omitted_value(field: inspect.Field) -> str | None:
    """Describe the value that `omit_defaults` does not store. Of factories, it knows only three."""
    if field.default_factory in (list, dict, set):
        return "an empty collection"
    return None if field.default is msgspec.NODEFAULT else repr(field.default)


def is_call(kind: HasFields | inspect.EnumType) -> bool:
    """Whether this class holds the arguments of a command or a query."""
    return hasattr(kind.cls, "__command__")


def are_distinct(old: inspect.Type, new: inspect.Type) -> bool:
    """Whether these are classes of which one never decodes the other."""
    if not (isinstance(old, HasFields) and isinstance(new, HasFields)):
        return False
    tags = {getattr(kind, "tag", None) for kind in (old, new)} - {None}
    return len(tags) > 1 or is_array(old) != is_array(new)


def _parts(old: inspect.Type, new: inspect.Type) -> Iterable[Pair]:
    if isinstance(old, MappingType) and isinstance(new, MappingType):
        return (old.key_type, new.key_type), (old.value_type, new.value_type)
    if isinstance(old, HasFields) and isinstance(new, HasFields) and not is_array(old):
        after = {field.encode_name: field.type for field in new.fields}
        return [(f.type, after[f.encode_name]) for f in old.fields if f.encode_name in after]
    if isinstance(old, inspect.CollectionType) or isinstance(new, inspect.CollectionType):
        return product(_item_types(old), _item_types(new))
    return zip(_item_types(old), _item_types(new), strict=False)


def _item_types(kind: inspect.Type) -> Sequence[inspect.Type]:
    """Return the types within an array, and none for any other type."""
    if isinstance(kind, inspect.CollectionType):
        return [kind.item_type]
    if isinstance(kind, inspect.TupleType):
        return kind.item_types
    if isinstance(kind, HasFields) and is_array(kind):
        return [field.type for field in kind.fields]
    return []
