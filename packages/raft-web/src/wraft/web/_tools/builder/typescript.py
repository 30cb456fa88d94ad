"""Describes a State in TypeScript, as `wraft.web._view.javascript` passes it to a view."""

import json
import re
from contextlib import suppress
from importlib import resources
from inspect import Parameter, getdoc, signature
from typing import Any, Final

import msgspec
from msgspec import inspect

from wraft.core import Refused
from wraft.core.unstable import (
    HasFields,
    MappingType,
    Method,
    checked_type,
    commands_of,
    is_array,
    queries_of,
)
from wraft.web._tools.builder import BuildError
from wraft.web._view.introspection import attributes_of, refusals_of

_SCALARS: Final = {
    "unknown": inspect.AnyType,
    "null": inspect.NoneType,
    "boolean": inspect.BoolType,
    "number": inspect.IntType | inspect.FloatType,
    "string": inspect.StrType
    | (inspect.BytesType | inspect.ByteArrayType | inspect.UUIDType | inspect.DecimalType)
    | (inspect.DateTimeType | inspect.DateType | inspect.TimeType | inspect.TimeDeltaType),
}
_NOT_KEYS: Final = inspect.CollectionType | inspect.TupleType | inspect.BoolType | HasFields
_TAKEN: Final = """
Change Commands Error NonNullable Parameters Person Promise Queries Refusal Refusals Required Room
Snapshot State
"""


def declarations(state: type) -> str:
    """Return the text of `room.d.ts`.

    :raises BuildError: the State has no commands, or a type that JSON cannot represent
    """
    writer = _Writer()
    name = writer.describe(checked_type(state))
    proposable = (command for command in commands_of(state).values() if not command.timer_only)
    commands = [writer.method(method, "Promise<{}>") for method in proposable]
    queries = [writer.method(query, "{}") for query in queries_of(state).values()]
    refusals = {refusal.__name__: writer.refusal(refusal) for refusal in refusals_of(state)}
    if not commands:
        raise BuildError(f"A view in JavaScript needs @command methods, but {name} has none")
    parts = (
        f"// Generated from {state.__name__} by `wraft web dev` and `build`. Do not edit it.",
        f"export type State = {name};",
        *writer.definitions,
        "\n".join(["export interface Commands {", *commands, "}"]),
        "\n".join(["export interface Queries {", *queries, "}"]),
        "\n".join(["export interface Refusals {", *refusals.values(), "}"]),
        (resources.files(__package__) / "room.d.ts").read_text(encoding="utf-8"),
    )
    return re.sub(r'(?m)^(  (?:readonly )?)"([A-Za-z_]\w*)"', r"\1\2", "\n\n".join(parts))


class _Writer:
    def __init__(self) -> None:
        self.definitions: list[str] = []
        self._names: dict[object, str] = {}

    def method(self, method: Method, result_format: str) -> str:
        kinds = method.parameter_types
        parameters = signature(method.function).parameters
        optional = {kind for kind in kinds if parameters[kind].default is not Parameter.empty}
        fields = (
            f"{kind}{'?' if kind in optional else ''}: {self.of(kinds[kind])}" for kind in kinds
        )
        name = "args?" if optional == kinds.keys() else "args"
        arguments = f"{name}: {{ {'; '.join(fields)} }}" if kinds else ""
        result = result_format.format(self.of(method.result_type))
        line = f"  {json.dumps(method.name)}({arguments}): {result};"
        summary = (getdoc(method.function) or "").partition("\n")[0]
        return f"  /** {summary.replace('*/', '* /')} */\n{line}" if summary else line

    def refusal(self, kind: type[Refused]) -> str:
        fields = ""
        for name, annotation in attributes_of(kind).items():
            with suppress(BuildError, TypeError):  # Such an attribute does not arrive.
                fields += f" readonly {name}: {self.of(annotation)};"
        return f"  {kind.__name__}: {{{fields} }};"

    def of(self, annotation: Any) -> str:
        return self.describe(checked_type(annotation))

    def describe(self, kind: inspect.Type) -> str:
        match kind:
            case inspect.Metadata():
                return self.describe(kind.type)
            case inspect.UnionType():
                return " | ".join(dict.fromkeys(map(self.describe, kind.types)))
            case inspect.LiteralType() | inspect.EnumType():
                values = kind.values if isinstance(kind, inspect.LiteralType) else kind.cls
                return " | ".join(msgspec.json.encode(value).decode() for value in values)
            case inspect.CollectionType():
                item = self.describe(kind.item_type)
                return f"readonly {item if item.isidentifier() else f'({item})'}[]"
            case inspect.TupleType():
                return f"readonly [{', '.join(map(self.describe, kind.item_types))}]"
        if isinstance(kind, MappingType) and not isinstance(kind.key_type, _NOT_KEYS):
            return f"{{ readonly [key: string]: {self.describe(kind.value_type)} }}"
        if isinstance(kind, HasFields):
            return self._names.get(kind.cls) or self._define(kind)
        for name, kinds in _SCALARS.items():
            if isinstance(kind, kinds):
                return name
        raise BuildError(
            f"A view in JavaScript cannot use {kind}. Use a msgspec.Struct instead of a plain "
            "class, and strings or numbers as the keys of a dict"
        )

    def _define(self, kind: HasFields) -> str:
        name = re.sub(r"\W", "", kind.cls.__name__)
        while name in (*_TAKEN.split(), *self._names.values()):
            name += "_"
        self._names[kind.cls] = name
        config = getattr(kind.cls, "__struct_config__", None)
        omits = config.omit_defaults if config else isinstance(kind, inspect.TypedDictType)
        fields = []
        if isinstance(kind, inspect.StructType) and kind.tag_field:
            fields.append((kind.tag_field, "", json.dumps(kind.tag)))
        for field in kind.fields:
            has_default = field.default is not msgspec.NODEFAULT or callable(field.default_factory)
            is_optional = not field.required and (omits or not has_default)  # or is UNSET
            fields.append(
                (field.encode_name, "?" if is_optional else "", self.describe(field.type))
            )
        lines = [f"  readonly {json.dumps(key)}{mark}: {value};" for key, mark, value in fields]
        text = "\n".join([f"export interface {name} {{", *lines, "}"])
        if is_array(kind):
            items = (f"({value})?" if mark else value for _, mark, value in fields)
            text = f"export type {name} = readonly [{', '.join(items)}];"
        self.definitions.append(text)
        return name
