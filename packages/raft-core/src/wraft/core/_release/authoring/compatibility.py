"""Checks that a new release can load the data of all earlier ones.

No real data is needed, because examples covering every field are generated from the types.
"""

# ruff: noqa: TID251 - it decodes only what it has encoded

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final, NamedTuple

import msgspec
from msgspec import DecodeError, ValidationError, msgpack

from wraft.core._commands import commands_of, queries_of, types_of_apply
from wraft.core._protection.determinism.repetition import check_migrate
from wraft.core._release.authoring import Loaded, ReleaseError, Say, run_checks
from wraft.core._release.authoring.examples import (
    example_commands,
    example_states,
)
from wraft.core._release.authoring.losses import check_commands_survive, check_state_survives
from wraft.core._release.authoring.meanings import changed_meaning, classes_in, namesakes
from wraft.core._release.authoring.renames import conversion, has_several_renames, stored_names
from wraft.core._release.authoring.routes import differing_routes, varied_states
from wraft.core._release.authoring.steps import check_steps, condition_for, converts_again
from wraft.core._release.catalog import app_name_of_class
from wraft.core._values.equality import difference
from wraft.core._values.schema import (
    CommandDecoder,
    SchemaMismatch,
    StateDecoder,
    decode_builtins,
)
from wraft.core.interfaces import SnapshotState

_HOOKS: Final = {
    "migrate": ("data", "dict"),
    "migrate_command": ("command", "dict | None"),
}
"""The parameter and the result of each hook."""


class _Use(NamedTuple):
    """A place in which a State uses types."""

    subject: str
    remedy: str
    """What a change of meaning needs there."""


_FIELDS: Final = _Use("Stored data relies", "convert its data in `migrate`")
_COMMANDS: Final = _Use(
    "Pending changes, timers and old clients rely", "convert its data in `migrate_command`"
)
_QUERIES: Final = _Use("The queries of old clients rely", "rename the queries that use it")
_RESULTS: Final = _Use(
    "The results of old clients' commands rely",
    "keep the earlier class for the commands that return it",
)


def check_migration(
    releases: Sequence[Loaded], release: Loaded, say: Say, *, is_saved: bool = False
) -> None:
    """Check a release against those with a lower number.

    :param is_saved: a missing step would have to be added in the next release
    :raises ReleaseError: existing data or timers would be lost, or be converted wrongly
    """
    number, new = release
    kind = type(new)
    earlier = [release for release in reversed(releases) if release.number < number]
    upcoming = number + 1 if is_saved else number
    for old in earlier:
        _compare_types(old.state, new)
    checks = [partial(_check_all_commands, earlier, release, upcoming, say)]
    if not isinstance(new, SnapshotState):  # Its `restore` reads a format that only the app knows.
        checks.append(partial(_check_data, earlier, release, upcoming, say))
    run_checks(*checks)
    check_steps(kind, number, [(old.number, type(old.state)) for old in earlier])
    for previous in latest_before(earlier, number):
        for old in earlier:
            if old.number < previous.number:
                _compare_routes(old, previous, release, say, is_saved=is_saved)


def _check_all_commands(
    earlier: Sequence[Loaded], release: Loaded, upcoming: int, say: Say
) -> None:
    for old in earlier:
        condition = condition_for(old.number, upcoming)
        warn: Say = say if old.number == earlier[0].number else lambda _: None
        _check_commands(old, release.state, condition, warn)
        check_commands_survive(old.state, old.number, release.state, condition)
    if hasattr(release.state, "migrate_command"):
        _check_current_commands(release)


def _check_data(earlier: Sequence[Loaded], release: Loaded, upcoming: int, say: Say) -> None:
    number, new = release
    kind = type(new)
    for old in earlier:
        if hasattr(kind, "migrate"):
            _check_determinism(old, release)
        condition = condition_for(old.number, upcoming)
        _check_states(old, release, condition, say)
        check_state_survives(old.state, old.number, kind, condition)
    for data, _ in example_states(new):  # as the next release will
        with suppress(SchemaMismatch):
            migrated = StateDecoder(kind, number + 1).fit(decode_builtins(data), number)
            if migrated == decode_builtins(data):
                continue
        raise converts_again(f"{kind.__name__}.migrate", number)


def _check_current_commands(release: Loaded) -> None:
    """The next release will pass the commands of this one to `migrate_command`."""
    for command, _ in example_commands(types_of_apply(release.state)[0]):
        data = msgpack.encode(command)
        try:
            converted = release.state.migrate_command(decode_builtins(data), release.number)
        except ValueError:
            continue  # It rejects made-up values.
        except Exception:  # noqa: BLE001 - the user's code, whose exceptions drop the command
            converted = None
        if converted != decode_builtins(data):
            raise converts_again(f"{type(release.state).__name__}.migrate_command", release.number)


def check_app_name(name: str, kind: type) -> None:
    """Check that the State has kept its app's name.

    :raises ReleaseError: the State could not open the data of the app with this name
    """
    if name != app_name_of_class(kind):
        raise ReleaseError(
            f'Existing data belongs to the app "{name}". To keep that name, add this to '
            f'{kind.__name__}: app_name: ClassVar[str] = "{name}"'
        )


def latest_before(releases: Sequence[Loaded], before: int) -> list[Loaded]:
    """Return the release that precedes a number. Merged branches may each have one."""
    number = max((release.number for release in releases if release.number < before), default=0)
    return [release for release in releases if release.number == number]


def _compare_routes(
    old: Loaded, previous: Loaded, new: Loaded, say: Say, *, is_saved: bool
) -> None:
    """Refuse hooks that give old data another value if it has passed through the previous release.

    If that release was made although it mishandles the data, the new one may be the correction.
    """
    for hook, found in differing_routes(old, previous, new):
        number = previous.number
        problem = (
            f"with made-up data of release {old.number}, {found} if it has passed through "
            f"release {number}"
        )
        if not hasattr(new.state, hook):
            raise ReleaseError(
                f"`{hook}` was removed, but it has already converted data: {problem}. Keep it, or "
                f"let it convert that data back under `if version == {number}:`"
            )
        if is_saved or _mishandles(previous, old):
            say(f"warning: {problem}. Check the conditions on `version` in `{hook}` first")
            continue
        raise ReleaseError(
            f"A step in {type(new.state).__name__}.{hook} skips a release: {problem}. Keep the "
            f"earlier steps as they were, and put a new one under `if version < {new.number}:`. "
            f"If you are correcting a mistake of release {number}, also repair what that has "
            f"converted, under `if version == {number}:`. If it was never deployed, run this "
            f"command with `--discard 'r{number}_*'` instead"
        )


def _mishandles(release: Loaded, old: Loaded) -> bool:
    try:
        check_migration([old], release, lambda _: None, is_saved=True)
    except ReleaseError:
        return True
    return False


def _compare_types(old: Any, new: Any) -> None:
    """Reject a change to a class after which old data would still load, but mean something else."""
    before, after = _uses(old), _uses(new)
    for use, roots in before.items():
        pairs = namesakes(roots, after[use])
        if change := changed_meaning(pairs, with_defaults=use is not _COMMANDS):  # See `losses`.
            steps = [other.remedy for other in before if change.name in classes_in(before[other])]
            raise ReleaseError(
                f"{use.subject} on {change.description}. {change.remedy}, or rename that class "
                f"and {', and '.join(steps)}"
            )


def _uses(state: Any) -> dict[_Use, Sequence[Any]]:
    command_type, result_type = types_of_apply(state)
    commands, queries = commands_of(type(state)).values(), queries_of(type(state)).values()
    return {
        _FIELDS: [type(state)],
        _COMMANDS: [command_type],
        _QUERIES: [kind for query in queries for kind in (query.call_type, query.result_type)],
        _RESULTS: [result_type, *(command.result_type for command in commands)],
    }


def _check_determinism(old: Loaded, new: Loaded) -> None:
    """Run `migrate` on examples of an earlier State."""
    kind = type(new.state)
    for data in varied_states(old, new):
        if error := check_migrate(kind, data, old.number):
            raise ReleaseError(  # The advice after the first sentence is meant for commands.
                f"{kind.__name__}.migrate is not deterministic: {error.partition('. ')[0]}. "
                "Compute new values only from `data` and constants, and sort any sets"
            )


def _check_states(old: Loaded, new: Loaded, condition: str, say: Say) -> None:
    decoder = StateDecoder(type(new.state), new.number)
    for place, (data, is_valid) in enumerate(example_states(old.state)):
        try:
            if is_valid:
                decoder.decode(data, old.number)
            else:
                decoder.fit(decode_builtins(data), old.number)
        except DecodeError as error:
            cause = error.__cause__
            is_from_migrate = cause is not None and not isinstance(cause, ValidationError)
            if place and is_from_migrate and isinstance(cause, ValueError):
                say(f"warning: test `migrate` yourself: it rejects made-up values ({cause})")
                continue
            reason = str(error).removesuffix(". The stored data is unchanged")
            message = f"The State cannot load the data of release {old.number}: {reason}"
            if is_from_migrate:
                message += ".\n"
            else:
                message += _advice("migrate", old, type(new.state), condition)
            if place and cause:
                message += f"\nThis data was made up: {decode_builtins(data)}"
                message += (
                    "\nIf real data never has such values, let `migrate` raise ValueError for them."
                )
            raise ReleaseError(message) from error


def _advice(hook: str, release: Loaded, new: Any, condition: str) -> str:
    """Return the end of an error's sentence, with a hook that is written for these types."""
    variable, result = _HOOKS[hook]
    old = type(release.state) if hook == "migrate" else types_of_apply(release.state)[0]
    step = conversion(old, new, variable, has_older=release.number > 1)
    step = step or [f"...  # Convert the {variable} here."]
    lines = [
        "@staticmethod",
        f"def {hook}({variable}: dict, version: int) -> {result}:",
        f"    if {condition}:",
        *(f"        {line}" for line in step),
        f"    return {variable}",
    ]
    advice = ". For example:\n\n" + "".join(f"    {line}\n" for line in lines)
    if declarations := stored_names(old, new):
        advice += (
            "\nIf you have only renamed it, you need no hook, and old clients keep working: import "
            f"`field` from msgspec, and {', and '.join(declarations)}.\n"
        )
    if has_several_renames(old, new):
        advice += "\nCheck which new name belongs to which old one: these pairs are a guess.\n"
    return advice


def _check_commands(old: Loaded, new: Any, condition: str, say: Say) -> None:
    """Pending changes, timers and old clients still have the commands of earlier releases."""
    old_type, new_type = types_of_apply(old.state)[0], types_of_apply(new)[0]
    decoder: CommandDecoder[Any] = CommandDecoder(new_type)
    for example, is_valid in example_commands(old_type):
        command = example
        if hasattr(new, "migrate_command"):
            command = _converted(new, msgpack.encode(example), old.number, say)
        if command is None:
            continue
        try:
            if is_valid:
                msgpack.decode(msgpack.encode(command), type=new_type)
            decoder.check(command)
        except DecodeError as error:
            reason = str(error).partition(". If the program")[0]  # The rest is for a member.
            raise ReleaseError(
                f"The State no longer accepts the command {example} of release {old.number} "
                f"({reason}), which pending changes, timers and old clients may still have. "
                "Convert it in `migrate_command`, or return None there to drop it"
                + _advice("migrate_command", old, new_type, condition)
            ) from error
        _check_defaults(old, type(new), example, command, condition)


def _check_defaults(old: Loaded, kind: type, example: Any, converted: Any, condition: str) -> None:
    """A command omits an argument that equals its default, even if the caller has passed it."""
    before, after = _defaults(type(old.state), example), _defaults(kind, converted)
    for name, default in before.items():
        if name not in example and name not in converted and after.get(name, default) != default:
            raise ReleaseError(
                f"Commands such as {example} of release {old.number} rely on the default "
                f"{name}={default!r}, which has changed. In `migrate_command`, give them the old "
                f"value under `if {condition}:`, with command.setdefault({name!r}, {default!r})"
            )


def _defaults(kind: type, command: Any) -> dict[str, object]:
    """Return the defaults of a command's parameters, as builtins."""
    if not (methods := commands_of(kind)) or command.get("type") not in methods:
        return {}
    return _defaults_of(methods[command["type"]].call_type)


def _defaults_of(call_type: Any) -> dict[str, object]:
    return {
        field.encode_name: msgspec.to_builtins(
            field.default_factory() if field.default is msgspec.NODEFAULT else field.default,
            order="deterministic",
        )
        for field in msgspec.structs.fields(call_type)
        if not field.required
    }


def _converted(state: Any, data: bytes, number: int, say: Say) -> Any:
    """Return what `migrate_command` makes of a command, or None if there is nothing to check."""
    given = f"{decode_builtins(data)} of release {number}"
    try:
        first, second = (state.migrate_command(decode_builtins(data), number) for _ in range(2))
    except ValueError as error:
        say(f"warning: test `migrate_command` yourself: it rejects made-up values ({error})")
        return None
    except Exception as error:
        raise ReleaseError(f"`migrate_command` raised {error!r} for {given}") from error
    if difference(first, second, "command"):
        raise ReleaseError(f"`migrate_command` is not deterministic for {given}")
    if first is None:
        say(f"warning: `migrate_command` drops commands such as {given}")
    return first
