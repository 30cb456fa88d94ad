"""Judges the steps of `migrate` and `migrate_command` by running them.

Old data must end up the same whether a new release converts it directly, or takes it over from the
previous release. It does not if a new step skips some release, however its condition is written,
or if a step was reverted, or made on only one of two merged branches.
"""

from collections.abc import Iterable, Iterator
from types import CodeType, FunctionType
from typing import Any, Final

from msgspec import DecodeError, msgpack

from wraft.core._commands import types_of_apply
from wraft.core._protection.reachable import Author, is_code, walk
from wraft.core._release.authoring import Loaded
from wraft.core._release.authoring.examples import example_commands, example_states
from wraft.core._release.authoring.losses import first_difference, with_each
from wraft.core._values.annotations import type_or_any, types_in
from wraft.core._values.kinds import COLLECTIONS, HasFields
from wraft.core._values.schema import StateDecoder, decode_builtins
from wraft.core._values.structure import parts_of
from wraft.core.interfaces import SnapshotState

_UNTIDY: Final = (" Two  words, Ü. ", "", 0, -7, 10**9 + 7, 1.23456789)
"""Values that a step which cleans data would change."""
_MAX_CONSTANTS: Final = 100


def differing_routes(old: Loaded, previous: Loaded, new: Loaded) -> Iterator[tuple[str, str]]:
    """Yield each hook whose result depends on the route, with the first difference in words."""
    for hook, routes in ("migrate", _routes_of_data), ("migrate_command", _routes_of_commands):
        if not (hasattr(previous.state, hook) or hasattr(new.state, hook)):
            continue
        kinds = [_type_for(hook, release) for release in (old, previous, new)]
        ignored = _unknown_to_one_route(*kinds)
        for direct, stepwise in routes(old, previous, new):
            if found := first_difference(direct, stepwise, kinds[-1], ignored):
                yield hook, found
                break


def varied_states(old: Loaded, new: Loaded) -> Iterator[Any]:
    """Yield made-up data of a release, also with the values that the new `migrate` looks for."""
    examples = (decode_builtins(data) for data, _ in example_states(old.state))
    return _varied(examples, "migrate", old, new)


def _type_for(hook: str, release: Loaded) -> Any:
    return type(release.state) if hook == "migrate" else types_of_apply(release.state)[0]


def _routes_of_data(old: Loaded, previous: Loaded, new: Loaded) -> Iterator[tuple[Any, Any]]:
    if isinstance(previous.state, SnapshotState) or isinstance(new.state, SnapshotState):
        return
    first, second = (StateDecoder(type(each.state), each.number) for each in (previous, new))
    for data in map(msgpack.encode, varied_states(old, new)):
        try:
            direct = second.decode(data, old.number)
            between = msgpack.encode(first.decode(data, old.number))
            yield direct, second.decode(between, previous.number)
        except DecodeError:
            continue  # Made-up values, or the bug that the new release corrects.


def _routes_of_commands(old: Loaded, previous: Loaded, new: Loaded) -> Iterator[tuple[Any, Any]]:
    def convert(command: Any, version: int, release: Loaded) -> Any:
        hook = getattr(release.state, "migrate_command", lambda command, _: command)
        converted = msgpack.encode(hook(decode_builtins(msgpack.encode(command)), version))
        return msgpack.decode(converted, type=types_of_apply(release.state)[0])  # noqa: TID251 - our own

    examples = (command for command, _ in example_commands(types_of_apply(old.state)[0]))
    for command in _varied(examples, "migrate_command", old, new):
        try:
            direct = convert(command, old.number, new)
            yield direct, convert(convert(command, old.number, previous), previous.number, new)
        except Exception:  # noqa: BLE001, S112 - as above, or the user's hook has dropped it
            continue


def _varied(examples: Iterable[Any], hook: str, old: Loaded, new: Loaded) -> Iterator[Any]:
    """Yield each example, and then with the values for which a step may be waiting."""
    values: list[Any] = [*_UNTIDY, *_constants_of(type(new.state), hook)[:_MAX_CONSTANTS]]
    examples = list(examples)
    yield from examples
    for example in examples:
        yield from (with_each(example, _type_for(hook, old), value) for value in values)


def _constants_of(kind: type, hook: str) -> list[Any]:
    """Return the strings and numbers that a hook, its helpers and its tables have."""
    author = Author.of(kind)

    def enters(value: object) -> bool:
        if isinstance(value, FunctionType | type):
            return author.wrote(value.__module__)
        return is_code(value) or type(value) in (*COLLECTIONS, str, int, float)

    found = [value for value, _ in walk([getattr(kind, hook, None)], enters)]
    for value in found:
        if isinstance(code := getattr(value, "__code__", value), CodeType):
            found += code.co_consts
        elif type(value) in COLLECTIONS:
            found += parts_of(value)
        if len(found) > 10 * _MAX_CONSTANTS:  # This also ends a cycle.
            break
    constants = dict.fromkeys(value for value in found if type(value) in (str, int, float))
    return [value for value in constants if isinstance(value, str) or abs(value) < 2**62]


def _unknown_to_one_route(old: Any, previous: Any, new: Any) -> set[str]:
    """Name the fields that differ without any step being wrong.

    The previous release has dropped them, or has added them with a default that has since changed.
    """
    first, second, third = map(_defaults_by_name, (old, previous, new))
    dropped = (first.keys() & third.keys()) - second.keys()
    added = (second.keys() & third.keys()) - first.keys()
    return dropped | {name for name in added if second[name] != third[name]}


def _defaults_by_name(kind: Any) -> dict[str, list[str]]:
    defaults: dict[str, list[str]] = {}
    for node in types_in(type_or_any(kind)):
        for field in node.fields if isinstance(node, HasFields) else ():
            factory = field.default_factory
            default = factory() if callable(factory) else field.default
            defaults.setdefault(field.name, []).append(repr(default))
    return defaults
