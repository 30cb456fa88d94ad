"""Checks a new release against the clients of all earlier ones.

Nothing converts queries and results. A change that would give old clients a wrong value is refused.
So is one that gives them an error for a command that was applied, because they may then repeat it.
An error for a query changes nothing, and gets a warning.
"""

# ruff: noqa: TID251 - it decodes only what it has encoded

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import starmap
from typing import Any, NamedTuple, get_args

import msgspec
from msgspec import DecodeError, inspect, msgpack

from wraft.core._commands import commands_of, queries_of, types_of_apply
from wraft.core._release.authoring import Loaded, ReleaseError, Say
from wraft.core._release.authoring.compatibility import latest_before
from wraft.core._release.authoring.examples import encode_example, example_commands, examples_of
from wraft.core._release.authoring.meanings import Change, changed_meaning, counterparts
from wraft.core._values.annotations import is_array
from wraft.core._values.kinds import HasFields, MappingType
from wraft.core._values.schema import decode_builtins


def check_clients(earlier: Sequence[Loaded], new: Loaded, say: Say) -> None:
    """Check a new release.

    :raises ReleaseError: old clients would get wrong values, or might apply a command twice
    """
    latest = latest_before(earlier, new.number)
    for old in reversed(earlier):
        is_latest = old.number == latest[0].number
        # Clients that do not work with the latest release cannot still be in use.
        broken = set() if is_latest else {b.method for to in latest for b in _breaks(old, to.state)}
        for method, message, is_refused in _breaks(old, new.state):
            if is_refused and method not in broken:
                raise ReleaseError(message)
            if is_latest:
                say(f"warning: {message}")


class _Break(NamedTuple):
    """Something that no longer works for the clients of a release."""

    method: str
    message: str
    is_refused: bool = True


def _breaks(old: Loaded, new: Any) -> Iterator[_Break]:
    clients = f"clients of release {old.number}"
    queries = queries_of(type(new))
    for name, query in queries_of(type(old.state)).items():
        call = queries[name].call_type if name in queries else None
        if call and (change := _misread_arguments(query.call_type, call)):
            yield _Break(
                name,
                f"The query `{name}` would misread the arguments of {clients}, which rely on "
                f"{change.description}. {change.remedy}, or rename the query",
            )
        elif not (call and _fits(query.call_type, call)):
            yield _Break(name, f"{clients} can no longer call the query `{name}`", is_refused=False)
    for name, expected, sent in _results(old, new):
        is_query = name in queries_of(type(old.state))
        if change := _misread_result(expected, sent):
            remedy = (
                "rename the query"
                if is_query
                else "return the earlier class, and add another command for new clients"
            )
            yield _Break(
                name,
                f"The result of `{name}` would be misread by {clients}, which rely on "
                f"{change.description}. {change.remedy}, or {remedy}",
            )
        elif _fits(sent, expected):
            continue
        elif is_query:
            yield _Break(name, f"{clients} cannot read the result of `{name}`", is_refused=False)
        else:
            yield _Break(
                name,
                f"The {clients} cannot read the new result of `{name}`. They would get an error "
                f"although the command was applied, and might repeat it. Let `{name}` return what "
                "it did, and add a command with another name that returns the new result",
            )


def _results(old: Loaded, new: Any) -> Iterator[tuple[str, Any, Any]]:
    """Yield each method that old clients call, with its old and its new result type."""
    before = {**commands_of(type(old.state)), **queries_of(type(old.state))}
    after = {**commands_of(type(new)), **queries_of(type(new))}
    targets = {(name, name) for name in queries_of(type(old.state))}
    if commands_of(type(old.state)):
        targets.update(_command_targets(old, new))
    else:
        yield "apply", types_of_apply(old.state)[1], types_of_apply(new)[1]
    for name, target in sorted(targets):
        if target in after:
            yield name, before[name].result_type, after[target].result_type


def _command_targets(old: Loaded, new: Any) -> Iterator[tuple[str, str]]:
    """Yield the name of each old command, with that of the command that it is applied as."""
    for example, _ in example_commands(types_of_apply(old.state)[0]):
        command = decode_builtins(msgpack.encode(example))
        name = command["type"]
        if hasattr(new, "migrate_command"):
            with suppress(Exception):  # The user's code, which `compatibility` judges.
                command = new.migrate_command(command, old.number)
        if isinstance(command, dict):
            yield name, decode_builtins(msgpack.encode(command)).get("type", "")


def _fits(sent: Any, expected: Any) -> bool:
    """Whether every value of one type can be decoded as the other, as far as examples show."""
    try:
        for example in examples_of(inspect.type_info(sent)):
            data, is_valid = encode_example(example, sent)
            if is_valid:
                msgpack.decode(data, type=expected)
                # Encoding omits a made-up value that equals its default.
                msgspec.convert(example, expected, str_keys=True)
    except DecodeError:
        return False
    return True


def _misread_arguments(old: Any, new: Any) -> Change | None:
    """Find something at any depth of the old type that the new one ignores, or reads differently.

    That some values fail to decode is no excuse, here or in a result, because others may not.
    """
    pairs = list(counterparts(old, new, unless=_never_decodes))
    lenient = (pair for pair in pairs if not getattr(pair[1], "forbid_unknown_fields", False))
    return _first(starmap(_lost_field, lenient)) or changed_meaning(pairs)


def _misread_result(old: Any, new: Any) -> Change | None:
    """Find something at any depth of the old type that the new one lacks, or means differently."""
    pairs = list(counterparts(old, new, unless=lambda old, new: _never_decodes(new, old)))
    lost = (find(*pair) for pair in pairs for find in (_lost_field, _lost_class))
    return _first(lost) or changed_meaning(pairs)


def _first(changes: Iterable[Change | None]) -> Change | None:
    return next(filter(None, changes), None)


def _never_decodes(sent: inspect.Type, expected: inspect.Type) -> bool:
    """Whether the expected class requires a field that the sent one lacks."""
    if not (isinstance(sent, HasFields) and isinstance(expected, HasFields)):
        return False
    required = {field.encode_name for field in expected.fields if field.required}
    names = {field.encode_name for field in sent.fields}
    return len(required) > len(names) if is_array(sent) else not required <= names


def _lost_field(old: inspect.Type, new: inspect.Type) -> Change | None:
    if isinstance(old, HasFields) and isinstance(new, HasFields):
        owner, names = old.cls.__name__, {field.encode_name for field in new.fields}
        for field in old.fields:
            if field.encode_name not in names:
                return Change(owner, f"{owner}.{field.encode_name}", "Keep that field")
    return None


def _lost_class(old: inspect.Type, new: inspect.Type) -> Change | None:
    if isinstance(old, HasFields | inspect.EnumType) and isinstance(new, _lookalikes(old)):
        return Change(
            old.cls.__name__, f"the class {old.cls.__name__}", "Keep returning that class"
        )
    return None


def _lookalikes(kind: HasFields | inspect.EnumType) -> tuple[type, ...]:
    """Return the types without names whose values could decode as this class by coincidence."""
    if isinstance(kind, inspect.EnumType):
        has_names = all(isinstance(member.value, str) for member in kind.cls)
        return () if has_names else (inspect.AnyType, inspect.IntType, inspect.LiteralType)
    if is_array(kind):
        return inspect.AnyType, inspect.TupleType, inspect.CollectionType
    has_defaults = not all(field.required for field in kind.fields)
    return (inspect.AnyType, *get_args(MappingType)) if has_defaults else ()
