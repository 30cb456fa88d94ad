"""`wraft.stored.json`: examples of what the earlier builds of an app have stored.

Each build adds examples that are made from the types of the State and of its commands, and have
every field. Later code must read all of them as a member would, also through its `migrate`. So a
change that would lock people out of their data shows without any real data.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, Final

import msgspec
from msgspec import UNSET, DecodeError, inspect

from wraft.core import SnapshotState
from wraft.core.mistakes.values import difference
from wraft.core.state_machine.introspection import app_name_of, supported_version, types_of_apply
from wraft.core.state_machine.stored import (
    CommandDecoder,
    HasFields,
    Misfit,
    StateDecoder,
    is_array,
)
from wraft.transport.common.decoding import JsonDecoder

FILE: Final = "wraft.stored.json"

_PLAIN: Final[dict[type, Any]] = {
    inspect.BoolType: True,
    inspect.BytesType: "YQ==",
    inspect.ByteArrayType: "YQ==",
    inspect.DateType: "2000-01-01",
    inspect.TimeType: "00:00:00",
    inspect.TimeDeltaType: "PT1S",
    inspect.DecimalType: "1.5",
    inspect.UUIDType: "00000000-0000-0000-0000-000000000001",
}


class _Example(msgspec.Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True):
    app: str
    state_version: int
    state: Any = UNSET
    command: Any = UNSET
    defaults: dict[str, Any] = {}
    """What the fields mean that this command leaves out."""
    empty: bool = False
    """The state is the one before the first command, to which members apply the log."""
    valid: bool = True
    """False: the app refuses these made-up values, so only the fields are checked."""


def find_misfit(text: str, state: Any) -> str | None:
    """Return why this State cannot read what earlier builds have stored; None if it can.

    :param text: of the file
    """
    reader = _Reader(state)
    try:
        examples = JsonDecoder(list[_Example]).decode(text)
        for example in examples:
            reader.read(example)
        reader.check_new_commands(examples)
    except Misfit as error:
        return (
            f"The State no longer fits what an earlier build stored: {error}.\n"
            f"{FILE} has the examples that were tried. If no build so far has data that matters, "
            "delete that file."
        )
    except DecodeError as error:
        return f"{FILE} is damaged ({error}): get it back from version control, or delete it."
    return None


def with_examples(text: str, state: Any) -> str:
    """Return the text of the file with the examples of this State added, one in each line."""
    examples, reader = JsonDecoder(list[_Example]).decode(text), _Reader(state)
    for made in reader.examples():
        example = JsonDecoder(_Example).decode(msgspec.json.encode(made))
        try:
            reader.read(example)
        except Misfit:
            example = msgspec.structs.replace(example, valid=False)
        if example not in examples:
            examples.append(example)
    if not any(one.empty and one.state_version == supported_version(state) for one in examples):
        examples += reader.empty_example()
    lines = (msgspec.json.format(msgspec.json.encode(one), indent=0).decode() for one in examples)
    return "[\n" + ",\n".join(lines) + "\n]\n"


class _Reader:
    def __init__(self, state: Any) -> None:
        self._app, self._version = app_name_of(state), supported_version(state)
        self._kind = None if isinstance(state, SnapshotState) else type(state)
        """None: it has its own format."""
        self._empty = state
        self._command_type = types_of_apply(state)[0]
        self._commands: CommandDecoder[Any] = CommandDecoder(self._command_type)

    def examples(self) -> Iterator[_Example]:
        for state in _examples(inspect.type_info(self._kind)) if self._kind else ():
            yield _Example(self._app, self._version, state=state)
        commands = inspect.type_info(self._command_type)
        for kind in commands.types if isinstance(commands, inspect.UnionType) else (commands,):
            for command in (examples := _examples(kind)):
                yield _Example(self._app, self._version, command=command)
            if examples and (defaults := _omitted_defaults(kind)):
                short = {name: examples[0][name] for name in examples[0] if name not in defaults}
                yield _Example(self._app, self._version, command=short, defaults=defaults)

    def empty_example(self) -> list[_Example]:
        """Return the state before the first command, unless JSON cannot hold it."""
        try:
            made = _Example(self._app, self._version, state=self._empty, empty=True)
            example = JsonDecoder(_Example).decode(msgspec.json.encode(made))
            self.read(example)
        except (Misfit, TypeError, ValueError):
            return []
        return [example] if self._kind else []

    def read(self, example: _Example) -> None:
        """:raises Misfit: a member could not read this, or would read something else"""
        if example.app != self._app:
            raise Misfit(
                f'the app was "{example.app}", and is "{self._app}". If you renamed the class, add '
                f'to it: app_name: ClassVar[str] = "{example.app}"'
            )
        if example.state_version > self._version:
            raise Misfit(f"state_version was {example.state_version}, and cannot go back")
        if example.command is not UNSET:
            self._read_command(example)
        elif self._kind is not None:
            decoder = StateDecoder(self._kind, self._version)
            try:
                fields = decoder.fit(msgspec.to_builtins(example.state), example.state_version)
            except Misfit as error:
                if renamed := re.search(r"has no field `(\w+)`.* is not stored", str(error)):
                    keep = f'`= msgspec.field(name="{renamed[1]}")`'
                    raise Misfit(f"{error}. A renamed field needs only {keep}") from error
                raise
            try:
                state = _decode(example, fields, self._kind)
            except (DecodeError, TypeError) as error:
                raise decoder.misfit(str(error), example.state_version) from error
            if example.empty and (found := difference(self._empty, state, self._kind.__name__)):
                raise Misfit(
                    f"a new State has changed: {found} earlier. Members apply the old commands to "
                    "it: undo the change, and set the value in a command"
                )

    def check_new_commands(self, earlier: list[_Example]) -> None:
        """:raises Misfit: a window that still runs an earlier build would stop at a command"""
        known = [one.command for one in earlier if isinstance(one.command, dict)]
        version = max((one.state_version for one in earlier), default=0)
        for example in self.examples() if known else ():
            if not isinstance(example.command, dict) or "type" not in example.command:
                continue
            try:
                command = _decode(example, example.command, self._command_type)
            except (DecodeError, TypeError):
                continue  # The app refuses these made-up values.
            name = example.command["type"]
            had = {field for one in known if one.get("type") == name for field in one}
            new = sorted(msgspec.to_builtins(command).keys() - had)
            if new and getattr(command, "state_version", 0) <= version:
                what = f"the parameter {new[0]} of {name}" if had else f"the command {name}"
                since = f'{{"{new[0]}": {version + 1}}}' if had else version + 1
                raise Misfit(
                    f"{what} is new, and a window of that build would stop at it. Write "
                    f"`@command(since={since})`, and give the State "
                    f"`state_version: ClassVar[int] = {version + 1}`"
                )

    def _read_command(self, example: _Example) -> None:
        self._commands.check(example.command)
        advice = "Commands stay in the log: undo the change, and add a new command"
        stored = msgspec.json.encode(example.command).decode()
        whole = {**example.command, **example.defaults} if example.defaults else example.command
        try:
            command = _decode(example, example.command, self._command_type)
            meant = _decode(example, whole, self._command_type)
        except (DecodeError, TypeError) as error:
            raise Misfit(f"the command {stored} cannot be read: {error}. {advice}") from error
        if repr(command) != repr(meant):
            raise Misfit(f"a default has changed: {meant!r} would be read as {command!r}. {advice}")


def _decode(example: _Example, value: Any, kind: Any) -> Any:
    return JsonDecoder(kind).decode(msgspec.json.encode(value)) if example.valid else None


def _omitted_defaults(kind: inspect.Type) -> dict[str, Any]:
    """Return the defaults that a command leaves out when it is encoded, as a `@command` does."""
    if not isinstance(kind, inspect.StructType) or kind.array_like:
        return {}
    if not kind.cls.__struct_config__.omit_defaults:
        return {}
    plain = (field for field in kind.fields if field.default is not msgspec.NODEFAULT)
    return {field.encode_name: field.default for field in plain}


def _examples(kind: inspect.Type, above: tuple[type, ...] = ()) -> list[Any]:
    """Return values of this type as JSON has them, with each field and each part of a union.

    :param above: the classes that contain it. One that contains itself ends there
    """
    match kind:
        case inspect.Metadata():
            return _examples(kind.type, above)
        case inspect.UnionType():
            return [one for part in kind.types for one in _examples(part, above)]
        case inspect.CollectionType():
            return [[one] * (kind.min_length or 1) for one in _examples(kind.item_type, above)] or [
                []
            ]
        case inspect.TupleType():
            return _rows([_examples(part, above) for part in kind.item_types])
        case inspect.DictType():
            rows = _rows([_examples(kind.key_type, above), _examples(kind.value_type, above)])
            return [{str(key): value} for key, value in rows] or [{}]
    if isinstance(kind, HasFields):
        return [] if kind.cls in above else _objects(kind, (*above, kind.cls))
    return _scalars(kind)


def _objects(kind: HasFields, above: tuple[type, ...]) -> list[Any]:
    names = [field.encode_name for field in kind.fields]
    columns = [_examples(field.type, above) for field in kind.fields]
    if isinstance(kind, inspect.StructType) and kind.tag_field is not None:
        names, columns = [kind.tag_field, *names], [[kind.tag], *columns]
    rows = _rows(columns)
    return rows if is_array(kind) else [dict(zip(names, row, strict=True)) for row in rows]


def _rows(columns: list[list[Any]]) -> list[list[Any]]:
    """Return the fewest rows that have each value of each column."""
    count = max(map(len, columns), default=1) if all(columns) else 0
    return [[column[row % len(column)] for column in columns] for row in range(count)]


def _scalars(kind: inspect.Type) -> list[Any]:
    match kind:
        case inspect.LiteralType():
            return list(kind.values)
        case inspect.EnumType():
            return [member.value for member in kind.cls]
        case inspect.IntType() | inspect.FloatType():
            usual = 1 if isinstance(kind, inspect.IntType) else 1.5
            limits = (kind.ge, kind.le, None if kind.gt is None else kind.gt + usual)
            return [next((limit for limit in limits if limit is not None), usual)]
        case inspect.StrType():
            texts = [letter * (kind.min_length or 1) for letter in "a1A"]
            return [next((one for one in texts if re.search(kind.pattern or "", one)), texts[0])]
        case inspect.DateTimeType():
            return ["2000-01-01T00:00:00" + ("" if kind.tz is False else "Z")]
    return [_PLAIN.get(type(kind))]
