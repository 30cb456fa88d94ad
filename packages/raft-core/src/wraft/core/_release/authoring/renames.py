"""Writes the advice for fields that a new release lacks, at any depth: code that can be pasted."""

from collections.abc import Iterator
from enum import Enum
from typing import Any

from msgspec import NODEFAULT, inspect

from wraft.core._release.authoring.meanings import are_distinct, counterparts, is_call
from wraft.core._values.annotations import (
    child_types,
    is_array,
    may_be_unset,
    members_of,
    omits_defaults,
    type_or_any,
    types_in,
)
from wraft.core._values.kinds import HasFields, MappingType, kind_of


def stored_names(old: Any, new: Any) -> list[str]:
    """Return how to declare each renamed field so that its encoding stays the same.

    The list is empty unless that would account for all the fields that `new` lacks.
    """
    declarations = []
    for before, after in _records(old, new):
        for lost, heir in _heirs(before, after):
            if not (heir and isinstance(after, inspect.StructType)) or is_call(after):
                return []
            arguments = f'name="{lost.encode_name}"'
            if heir.default is not NODEFAULT:
                arguments += f", default={_spelling(heir.default)}"
            elif callable(factory := heir.default_factory):
                arguments += f", default_factory=lambda: {_spelling(factory())}"
            elif not heir.required:
                arguments += ", default=UNSET"
            owner = after.cls.__name__
            declarations.append(f"give {owner}.{heir.name} the default `field({arguments})`")
    return list(dict.fromkeys(declarations))


def has_several_renames(old: Any, new: Any) -> bool:
    """Whether a class has renamed several fields, so that the advice may confuse them."""
    return any(sum(bool(heir) for _, heir in _heirs(*pair)) > 1 for pair in _records(old, new))


def conversion(old: Any, new: Any, variable: str, *, has_older: bool) -> list[str]:
    """Return the lines that rename or drop those fields in stored data, or none if it has none.

    :param has_older: they also get the data of earlier releases, which may lack any field
    """
    writer = _Writer(has_older=has_older)
    lines = writer.convert(type_or_any(old), type_or_any(new), variable, 1)
    return [*writer.functions, *lines]


class _Writer:
    """Follows two types side by side. `value` is the expression for the stored value there."""

    def __init__(self, *, has_older: bool) -> None:
        self._has_older = has_older
        self.functions: list[str] = []
        """One for each class that contains itself."""
        self._names: dict[int, str] = {}

    def convert(self, old: inspect.Type, new: inspect.Type, value: str, depth: int) -> list[str]:
        lines: list[str] = []
        members = members_of(old)
        for before in members:
            for after in members_of(new):
                if kind_of(before).shape is not kind_of(after).shape or are_distinct(before, after):
                    continue
                if any(any(_heirs(*pair)) for pair in _records(before, after)):
                    inner = self._convert_member(before, after, value, depth)
                    lines += _under(_test_for(before, members, value), inner)
        return lines

    def _convert_member(self, old: Any, new: Any, value: str, depth: int) -> list[str]:
        item = "item" if depth == 1 else f"item{depth}"
        if isinstance(old, MappingType):
            keys = self.convert(old.key_type, new.key_type, item, depth + 1)
            values = self.convert(old.value_type, new.value_type, item, depth + 1)
            return _block(f"for {item} in {value}:", keys) + _block(
                f"for {item} in {value}.values():", values
            )
        if isinstance(old, inspect.CollectionType) and isinstance(new, inspect.CollectionType):
            items = self.convert(old.item_type, new.item_type, item, depth + 1)
            return _block(f"for {item} in {value}:", items)
        if not any(node is old for child in child_types(old) for node in types_in(child)):
            return self._convert_parts(old, new, value, depth)
        if id(old) not in self._names:
            name = self._names[id(old)] = f"convert_{len(self._names) + 1}"
            body = self._convert_parts(old, new, "stored", 1)
            self.functions += _block(f"def {name}(stored):", body)
        return [f"{self._names[id(old)]}({value})"]

    def _convert_parts(self, old: Any, new: Any, value: str, depth: int) -> list[str]:
        lines: list[str] = []
        if not isinstance(old, HasFields) or is_array(old):
            first = int(getattr(old, "tag", None) is not None)
            pairs = zip(child_types(old), child_types(new), strict=False)
            for place, (before, after) in enumerate(pairs, first):
                lines += self.convert(before, after, f"{value}[{place}]", depth)
            return lines
        heirs = {lost.encode_name: heir for lost, heir in _heirs(old, new)}
        kept = {field.encode_name: field for field in new.fields}
        for field in old.fields:
            name = field.encode_name
            inner = []
            if target := kept.get(name) or heirs[name]:
                inner = self.convert(field.type, target.type, f'{value}["{name}"]', depth)
                if name in heirs:
                    inner.append(f'{value}["{target.encode_name}"] = {value}.pop("{name}")')
            else:
                inner.append(f'del {value}["{name}"]  # This discards its data.')
            is_optional = not field.required and (omits_defaults(old) or may_be_unset(field))
            lines += _under(f'"{name}" in {value}' if is_optional or self._has_older else "", inner)
        return lines


def _records(old: Any, new: Any) -> Iterator[tuple[HasFields, HasFields]]:
    """Yield the corresponding classes whose fields are stored by name."""
    for before, after in counterparts(old, new):
        if isinstance(before, HasFields) and isinstance(after, HasFields) and not is_array(before):
            yield before, after


def _heirs(old: HasFields, new: HasFields) -> Iterator[tuple[inspect.Field, inspect.Field | None]]:
    """Yield each lost field, with the new one that it has probably become."""
    old_names, new_names = ({field.encode_name for field in kind.fields} for kind in (old, new))
    gained = [field for field in new.fields if field.encode_name not in old_names]
    for place, lost in enumerate(old.fields):
        if lost.encode_name not in new_names:
            alike = [field for field in gained if type(field.type) is type(lost.type)]
            alike.sort(key=lambda field: field is not new.fields[min(place, len(new.fields) - 1)])
            similar = (
                field for field in alike if lost.name in field.name or field.name in lost.name
            )
            if heir := next(similar, next(iter(alike), None)):
                gained = [field for field in gained if field is not heir]
            yield lost, heir


def _spelling(value: object) -> str:
    return f"{type(value).__name__}.{value.name}" if isinstance(value, Enum) else repr(value)


def _test_for(member: Any, members: list[inspect.Type], value: str) -> str:
    """Return the condition under which a value has this member of a union, or "" if it must."""
    is_dict = isinstance(member, MappingType) or (
        isinstance(member, HasFields) and not is_array(member)
    )
    tag = getattr(member, "tag", None)
    tests = []
    if len(members) > 1 and not all(getattr(other, "tag", None) for other in members):
        tests.append(f"isinstance({value}, {'dict' if is_dict else 'list | tuple'})")
    if tag is not None:
        key = f'"{member.tag_field}"' if is_dict else 0
        tests.append(f"{value}[{key}] == {tag!r}".replace("'", '"'))
    return " and ".join(tests)


def _under(condition: str, lines: list[str]) -> list[str]:
    return _block(f"if {condition}:", lines) if condition else lines


def _block(header: str, lines: list[str]) -> list[str]:
    return [header, *(f"    {line}" for line in lines)] if lines else []
