"""Gives the fields of a form the types that its handler names."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from decimal import Decimal
from functools import partial
from types import SimpleNamespace
from typing import Any, Final, get_type_hints

import msgspec

_ADVICE: Final = {"int": "Enter a whole number.", "float|decimal": "Enter a number, such as 2.5."}


class InvalidField(Exception):
    """A person's entry does not fit. Its arguments are the field's name, and what to tell them."""


def typed_fields(handler: Callable[..., object], fields: Mapping[str, object]) -> dict[str, object]:
    """Convert each field to the annotation of the parameter that has its name.

    :raises InvalidField: the person must correct one
    :raises TypeError: a field can never have that type
    """
    while isinstance(handler, partial):
        handler = handler.func
    function = inspect.unwrap(handler)
    return {name: _convert(name, value, _hint(function, name)) for name, value in fields.items()}


def _hint(function: object, name: str) -> Any:
    # One at a time: the type of another parameter may be imported only for type checkers.
    with suppress(AttributeError, KeyError, NameError):
        one = SimpleNamespace(__annotations__={name: function.__annotations__[name]})
        return get_type_hints(one, getattr(function, "__globals__", {}), include_extras=True)[name]
    return Any


def _convert(name: str, value: object, kind: Any) -> object:
    problems = []
    for reading in _readings(value):
        try:
            result = msgspec.convert(reading, kind, strict=False)
        except msgspec.ValidationError as error:
            problems.append(str(error))
            continue
        if isinstance(result, (float, Decimal)) and not Decimal(result).is_finite():
            raise InvalidField(name, _ADVICE["float|decimal"])
        return result
    problem = problems[0]
    if isinstance(value, (bool, list)) and ", got " in problem:
        raise TypeError(
            f"The field {name} gives {value!r}, but its handler takes another type: {problem}. "
            "Checkboxes with value= give a list of values, and one without gives a bool"
        )
    if value in ("", None):
        raise InvalidField(name, "Fill in this field.")
    for kinds, advice in _ADVICE.items():
        if re.match(rf"Expected `({kinds})\b[^`]*`, got|Invalid ({kinds}) ", problem):
            raise InvalidField(name, advice)
    raise InvalidField(name, f"{problem}.")


def _readings(value: object) -> Iterator[object]:
    """Yield what a field's value may mean, the plainest first."""
    yield value
    if value in ("", None):
        yield from (None, "")
    elif type(value) in {int, float}:
        yield str(value)
    elif isinstance(value, str) and re.fullmatch(r"([\d-]+T)?\d\d:\d\d", value):
        yield f"{value}:00"  # Browsers leave out the seconds.
