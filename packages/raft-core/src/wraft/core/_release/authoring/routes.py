"""Judges the steps of `migrate` and `migrate_command` by running them.

Old data must end up the same whether a new release converts it directly, or takes it over from the
previous release. It does not if a new step skips some release, however its condition is written,
or if a step was reverted, or made on only one of two merged branches.
"""

from collections.abc import Iterator
from typing import Any

from msgspec import DecodeError, msgpack

from wraft.core._commands import types_of_apply
from wraft.core._release.authoring import Loaded
from wraft.core._release.authoring.examples import example_commands, example_states
from wraft.core._release.authoring.losses import first_difference
from wraft.core._values.annotations import type_or_any, types_in
from wraft.core._values.kinds import HasFields
from wraft.core._values.schema import StateDecoder, decode_builtins
from wraft.core.interfaces import SnapshotState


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


def _type_for(hook: str, release: Loaded) -> Any:
    return type(release.state) if hook == "migrate" else types_of_apply(release.state)[0]


def _routes_of_data(old: Loaded, previous: Loaded, new: Loaded) -> Iterator[tuple[Any, Any]]:
    if isinstance(previous.state, SnapshotState) or isinstance(new.state, SnapshotState):
        return
    first, second = (StateDecoder(type(each.state), each.number) for each in (previous, new))
    for data, _ in example_states(old.state):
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

    for command, _ in example_commands(types_of_apply(old.state)[0]):
        try:
            direct = convert(command, old.number, new)
            yield direct, convert(convert(command, old.number, previous), previous.number, new)
        except Exception:  # noqa: BLE001, S112 - as above, or the user's hook has dropped it
            continue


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
