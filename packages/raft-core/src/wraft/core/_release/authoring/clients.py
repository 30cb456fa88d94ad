"""Checks a new release against the clients of the previous one.

Nothing converts queries and results. A change that gives old clients an error gets a warning, and
one that would give them a wrong value is refused.
"""

# ruff: noqa: TID251 - it decodes only what it has encoded

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from msgspec import DecodeError, inspect, msgpack

from wraft.core._commands import commands_of, queries_of, types_of_apply
from wraft.core._release.authoring import ReleaseError, Say
from wraft.core._release.authoring.compatibility import Loaded
from wraft.core._release.authoring.examples import encode_example, example_commands, examples_of
from wraft.core._values.annotations import HasFields, types_in
from wraft.core._values.schema import decode_builtins


def check_clients(old: Loaded, new: Any, say: Say) -> None:
    """Check a State that has passed `check_migration`.

    :raises ReleaseError: old clients would use a field that no longer exists, without noticing
    """
    clients = f"clients of release {old.number}"
    queries = queries_of(type(new))
    for name, query in queries_of(type(old.state)).items():
        if name not in queries or not _fits(query.call_type, queries[name].call_type):
            say(f"warning: {clients} can no longer call the query `{name}`")
        elif field := _lost_field(query.call_type, queries[name].call_type):
            raise ReleaseError(
                f"The query `{name}` would ignore {field} from {clients}. Keep that field, or "
                "rename the query"
            )
    for name, expected, sent in _results(old, new):
        if not _fits(sent, expected):
            say(f"warning: {clients} cannot read the result of `{name}`")
        elif field := _lost_field(expected, sent):
            remedy = (
                "rename the query"
                if name in queries
                else "return a class that has it, and add another command for new clients"
            )
            raise ReleaseError(
                f"The result of `{name}` no longer has {field}, so {clients} would read its "
                f"default instead. Keep that field, or {remedy}"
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
            with suppress(ValueError):  # It rejects made-up values.
                command = new.migrate_command(command, old.number)
        if command is not None:
            yield name, decode_builtins(msgpack.encode(command)).get("type", "")


def _fits(sent: Any, expected: Any) -> bool:
    try:
        for example in examples_of(inspect.type_info(sent)):
            data, is_valid = encode_example(example, sent)
            if is_valid:
                msgpack.decode(data, type=expected)
    except DecodeError:
        return False
    return True


def _lost_field(old: Any, new: Any) -> str | None:
    """Name a field at any depth of the old type that the new type lacks."""
    after = _field_names(new)
    of_any_class = set[str]().union(*after.values())  # A class may have been renamed.
    for owner, names in _field_names(old).items():
        if lost := names - after.get(owner, of_any_class):
            return f"{owner}.{min(lost)}"
    return None


def _field_names(root: Any) -> dict[str, set[str]]:
    return {
        kind.cls.__name__: {field.encode_name for field in kind.fields}
        for kind in types_in(root)
        if isinstance(kind, HasFields)
    }
