"""Converts what fields contain to the types that a handler takes.

A field's value comes from `fieldValue` in `view.mjs`: a text, a bool, a number, a list of chosen
values, or one of these objects:

- `{"number": text, "given": …, "limits": …}` for a number field;
- `{"files": [{"size": …, "data": base64}], "text": …}` for a file field, where `data` is missing
  until the file has been read, and None if that has failed;
- `{"each": values}` for several fields that have the same name.
"""

from __future__ import annotations

import base64
import inspect
import math
import re
from annotationlib import Format
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from decimal import Decimal
from functools import partial
from importlib import import_module
from typing import Any, Final

import msgspec
from msgspec import inspect as types

from wraft.web._i18n.language import current
from wraft.web._i18n.numbers import editable_text, is_typed_in, readings
from wraft.web._view import field_errors as errors
from wraft.web.html import Element, Node

MAX_FILE_BYTES: Final = 250_000
"""For all files of a form. A command holds 256 KiB, which leaves room for its other arguments."""

_FRACTIONS: Final = (types.FloatType, types.DecimalType)
_NUMBERS: Final = (types.IntType, *_FRACTIONS)
_BYTES: Final = (types.BytesType, types.ByteArrayType)


class InvalidField(Exception):
    """The user must correct a field.

    The arguments are its name, a message, and its place among the fields that have this name.
    """


class UnreadFiles(Exception):
    """The browser must read the files of the named field, and then repeat the event."""


class _Invalid(Exception):
    """The arguments are the last ones of `InvalidField`."""


def typed_fields(
    handler: Callable[..., object], fields: Mapping[str, object], form: Element | None = None
) -> dict[str, object]:
    """Convert each field to the annotation of the parameter that has its name.

    :param form: tells what users type from what the app has written, such as an option's value
    :raises InvalidField: the user must correct a field
    :raises UnreadFiles: a parameter takes the bytes of a file
    :raises TypeError: a field can never have the annotated type
    """
    elements = list(_named_elements(form))
    arguments = {}
    room = MAX_FILE_BYTES
    for name, value in fields.items():
        parameter = _Parameter(handler, name)
        own = [element for element in elements if element.attributes["name"] == name]
        try:
            if parameter.takes_bytes and (files := _files_in(value)) is not None:
                if files or not parameter.has_default:
                    arguments[name] = parameter.from_files(files, room)
                room -= sum(file["size"] for file in files)
            else:
                arguments[name] = parameter.from_fields(value, own)
        except _Invalid as error:
            raise InvalidField(name, *error.args) from None
    return arguments


def changed_value(handler: Callable[..., object], value: object, *, is_final: bool) -> object:
    """Return what `on_input` or `on_change` receives. The errors' field name is "".

    :param is_final: False while the user types, when an unfinished number is not an error
    :raises InvalidField: the user must correct the field
    :raises UnreadFiles: the handler takes the bytes of a file
    """
    match value:
        case {"number": _}:
            try:
                return _plain(_number_in(value, is_whole=False))
            except _Invalid as error:
                if is_final:
                    raise InvalidField("", *error.args) from None
                return None
        case {"files": files, "text": text}:
            parameter = _Parameter(handler, next(iter(_parameters(handler)), ""))
            try:
                return (
                    parameter.from_files(files, MAX_FILE_BYTES) if parameter.takes_bytes else text
                )
            except _Invalid as error:
                raise InvalidField("", *error.args) from None
    return value


class _Parameter:
    """A parameter of a handler, and the types that its annotation allows."""

    def __init__(self, handler: Callable[..., object], name: str) -> None:
        self._handler = handler
        self._name = name
        self._hint = _hint(handler, name)
        kinds = _alternatives(_core().checked_type(self._hint))
        lists = [kind for kind in kinds if isinstance(kind, types.CollectionType)]
        self._list = lists[0] if lists else None
        self._takes_only_list = kinds == lists
        self._kinds = _alternatives(lists[0].item_type) if kinds == lists else kinds
        """Those of the items, if it takes only a list."""
        self.takes_bytes = self._takes(_BYTES)

    @property
    def has_default(self) -> bool:
        parameter = _parameters(self._handler).get(self._name)
        return parameter is not None and parameter.default is not parameter.empty

    def from_files(self, files: list[dict[str, Any]], room: int) -> object:
        """Return the contents of files that may have `room` bytes together."""
        if len(files) > 1 and not self._takes_only_list:
            raise _Invalid(errors.several_files())
        limit = min(getattr(self._kinds[0], "max_length", None) or MAX_FILE_BYTES, MAX_FILE_BYTES)
        if any(file["size"] > limit for file in files):
            raise _Invalid(errors.too_large(limit, is_total=False))
        if sum(file["size"] for file in files) > room:
            raise _Invalid(errors.too_large(MAX_FILE_BYTES, is_total=True))
        if any("data" not in file for file in files):
            raise UnreadFiles(self._name)
        if any(file["data"] is None for file in files):
            raise _Invalid(errors.unreadable_file())
        contents = [base64.b64decode(file["data"]) for file in files]
        if self._takes_only_list:
            return self._convert(contents)
        try:
            return msgspec.convert(contents[0] if contents else None, self._hint)
        except msgspec.ValidationError:
            raise _Invalid(errors.wrong_format() if contents else errors.no_file()) from None

    def from_fields(self, value: Any, elements: list[Element]) -> object:
        """Convert the value of these fields. Unless it takes a list, the last one counts."""
        values = value["each"] if isinstance(value, dict) and "each" in value else [value]
        read = []
        for place, entry in list(enumerate(values))[0 if self._takes_only_list else -1 :]:
            try:
                read.append(self._read(entry, elements))
            except _Invalid as error:
                raise _Invalid(*error.args, place) from None
        if self._takes_only_list and not isinstance(read[-1], (bool, list)):
            return self._convert(read)
        return self._convert(read[-1])

    def _takes(self, kinds: tuple[type, ...]) -> bool:
        return any(isinstance(kind, kinds) for kind in self._kinds)

    def _read(self, value: Any, elements: list[Element]) -> object:
        """Return a value in the notation that msgspec reads, whatever the page's language is."""
        is_whole = self._takes(_NUMBERS) and not self._takes(_FRACTIONS)
        match value:
            case {"number": _}:
                number = _number_in(value, is_whole=is_whole)
                if number is not None and (limits := value.get("limits")):
                    _check_limits(number, limits, takes_fraction=self._takes(_FRACTIONS))
                return self._exact(number)
            case {"files": _, "text": text}:
                return text
            case str() if self._takes(_NUMBERS) and not self._takes((types.StrType,)):
                typed = (is_typed_in(element.tag, element.attributes) for element in elements)
                if not elements or any(typed):
                    return self._read_text(value, elements, is_whole=is_whole)
        return value

    def _read_text(self, text: str, elements: list[Element], *, is_whole: bool) -> object:
        given = [str(element.attributes.get("data-number", "")) for element in elements]
        if all(isinstance(kind, _NUMBERS) for kind in self._kinds) or readings(text):
            number = _number(text, given, is_whole=is_whole, takes_comma=bool(current().tag))
            return self._exact(number)
        return text  # as in `int | Literal["all"]`

    def _exact(self, number: Decimal | None) -> object:
        is_decimal = number is not None and self._takes((types.DecimalType,))
        return str(number) if is_decimal else _plain(number)

    def _convert(self, value: object) -> object:
        problem = ""
        for spelling in _spellings(value):
            try:
                result = msgspec.convert(spelling, self._hint, strict=False)
            except msgspec.ValidationError as error:
                problem = problem if problem and spelling is None else str(error)
                continue
            items = result if isinstance(result, _core().ARRAYS) else [result]
            if any(isinstance(x, (float, Decimal)) and not Decimal(x).is_finite() for x in items):
                raise _Invalid(errors.not_a_number(is_whole=False))
            return result
        if isinstance(value, list) and self._list:
            if message := errors.wrong_count(self._list, len(value)):
                raise _Invalid(message)
            if path := re.search(r"`\$\[(\d+)]`$", problem):
                raise _Invalid(self._advice(value[int(path[1])]), int(path[1]))
        if isinstance(value, (bool, list)) and ", got " in problem:
            raise TypeError(
                f"The field {self._name} gives {value!r}, but its handler takes another type: "
                f"{problem}. Checkboxes with value= give a list of values, and one without gives "
                "a bool"
            )
        raise _Invalid(self._advice(value))

    def _advice(self, value: object) -> str:
        if value in ("", None):
            return errors.missing()
        kinds = sorted(self._kinds, key=lambda kind: not isinstance(kind, _FRACTIONS))
        return errors.not_of_type(kinds[0] if kinds else types.NoneType(), value)


def _core() -> Any:
    """`import wraft.web` does not load the core, which a view needs only once it runs."""
    return import_module("wraft.core.unstable")


def _parameters(handler: Callable[..., object]) -> Mapping[str, inspect.Parameter]:
    try:
        return inspect.signature(handler, annotation_format=Format.FORWARDREF).parameters
    except ValueError:  # Some built-in functions have no signature.
        return {}


def _hint(handler: Callable[..., object], name: str) -> Any:
    while isinstance(handler, partial):
        handler = handler.func
    is_annotated = isinstance(handler, type) or inspect.isroutine(inspect.unwrap(handler))
    function = handler if is_annotated else type(handler).__call__
    hint = _core().parameter_hints(function).get(name, Any)
    if isinstance(hint, NameError):
        raise TypeError(
            f"The field {name} cannot be converted, because the annotation of its parameter is "
            f"unknown ({hint}): import that type at the top of the module, not under TYPE_CHECKING"
        )
    return hint


def _alternatives(kind: types.Type) -> list[types.Type]:
    """Return the members of a union, other than None."""
    members = _core().members_of(kind)
    return [member for member in members if not isinstance(member, types.NoneType)]


def _spellings(value: object) -> Iterator[object]:
    """Yield the values that a field's value may stand for, the most literal first."""
    yield value
    if value in ("", None):
        yield from (None, "")
    elif type(value) in {int, float}:
        yield str(value)
    elif isinstance(value, str):
        yield _with_seconds(value)
    elif isinstance(value, list):
        yield [None if item == "" else _with_seconds(item) for item in value]
        if all(item in ("", None) for item in value):
            yield None


def _with_seconds(value: object) -> object:
    """Add the seconds that browsers leave out of a time."""
    is_time = isinstance(value, str) and re.fullmatch(r"([\d-]+T)?\d\d:\d\d", value)
    return f"{value}:00" if is_time else value


def _named_elements(node: Node) -> Iterator[Element]:
    if isinstance(node, list):
        for child in node:
            yield from _named_elements(child)
    elif isinstance(node, Element):
        if "name" in node.attributes and node.tag != "form":
            yield node
        yield from _named_elements(node.children)


def _files_in(value: Any) -> list[dict[str, Any]] | None:
    """Return the chosen files; None if the value is not that of file fields."""
    match value:
        case {"files": files}:
            return list(files)
        case {"each": [{"files": _}, *_] as values}:
            return [file for entry in values for file in _files_in(entry) or ()]
    return None


def _number_in(field: Any, *, is_whole: bool) -> Decimal | None:
    return _number(field["number"], [field.get("given")], is_whole=is_whole, takes_comma=True)


def _number(text: str, given: list[Any], *, is_whole: bool, takes_comma: bool) -> Decimal | None:
    """Read a typed number; None if the text is blank.

    :param given: the numbers that the view has put into the field, which are never ambiguous
    """
    if not text.strip():
        return None
    for number in filter(None, given):
        if text == editable_text(number) and Decimal(number).is_finite():
            return Decimal(number)
    match readings(text, takes_comma=takes_comma):
        case [number] if math.isfinite(number):
            return number
        case [whole, fraction]:
            raise _Invalid(errors.ambiguous(text.strip(), whole, fraction, is_whole=is_whole))
    raise _Invalid(errors.not_a_number(is_whole=is_whole))


def _plain(number: Decimal | None) -> float | None:
    if number is None:
        return None
    return int(number) if number == number.to_integral_value() else float(number)


def _check_limits(number: Decimal, limits: Mapping[str, object], *, takes_fraction: bool) -> None:
    """Check the attributes of a number field that the browser treats as a text field."""
    low, high, step = (_attribute(limits.get(name)) for name in ("min", "max", "step"))
    if not (limits.get("step") or takes_fraction) and number != number.to_integral_value():
        raise _Invalid(errors.not_a_number(is_whole=True))
    if message := errors.out_of_range(number, ge=low, le=high, multiple_of=step, base=low):
        raise _Invalid(message)


def _attribute(value: object) -> Decimal | None:
    """Like a browser, ignore a limit that is not a number."""
    with suppress(ArithmeticError):
        if (number := Decimal(str(value))).is_finite():
            return number
    return None
