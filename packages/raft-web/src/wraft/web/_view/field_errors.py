"""Tells users, in the page's language, how to correct a field."""

from __future__ import annotations

import datetime as dt
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from msgspec import inspect as types

from wraft.web._i18n import _, ngettext
from wraft.web._i18n.numbers import editable_text


def not_a_number(*, is_whole: bool) -> str:
    if is_whole:
        return _("Enter a whole number.")
    return _("Enter a number, such as {example}.", example=editable_text("2.5"))


def ambiguous(text: str, whole: Decimal, fraction: Decimal, *, is_whole: bool) -> str:
    """Name both readings of `text`, each in a form that has only one."""
    if is_whole:
        # Translators: {text} is for example 1.200, and {whole} is 1200.
        return _(
            "“{text}” can be read in two ways. If you mean {whole}, write it like that.",
            text=text,
            whole=f"{whole:f}",
        )
    digits = f"{fraction:f}"
    digits = digits.rstrip("0").rstrip(".") if digits.endswith("0") else f"{digits}0"
    # Translators: {text} is for example 1.200, {whole} is 1200 and {fraction} is 1.2.
    return _(
        "“{text}” can be read in two ways. Write {whole} or {fraction}.",
        text=text,
        whole=f"{whole:f}",
        fraction=editable_text(digits),
    )


def missing() -> str:
    return _("Fill in this field.")


def no_file() -> str:
    return _("Choose a file.")


def several_files() -> str:
    return _("Choose only one file.")


def unreadable_file() -> str:
    return _("This file cannot be read. Choose it again.")


def too_large(limit: int, *, is_total: bool) -> str:
    """:param limit: in bytes"""
    size = Decimal(limit) / 1000
    if is_total:
        return _("These files are too large. Together they can have up to {size} kB.", size=size)
    return _("This file is too large. Choose one of up to {size} kB.", size=size)


def out_of_range(number: Decimal, **limits: Any) -> str:
    """Name the first limit that a number violates; "" if it keeps all.

    :param limits: `ge`, `gt`, `le`, `lt` and `multiple_of`, as in `msgspec.Meta`, and the `base`
        from which multiples are counted
    """
    exact = {name: Decimal(str(limit)) for name, limit in limits.items() if limit is not None}
    shown = {name: editable_text(limit) for name, limit in exact.items()}
    if "ge" in exact and number < exact["ge"]:
        return _("Enter {limit} or more.", limit=shown["ge"])
    if "gt" in exact and number <= exact["gt"]:
        return _("Enter more than {limit}.", limit=shown["gt"])
    if "le" in exact and number > exact["le"]:
        return _("Enter {limit} or less.", limit=shown["le"])
    if "lt" in exact and number >= exact["lt"]:
        return _("Enter less than {limit}.", limit=shown["lt"])
    if step := exact.get("multiple_of"):
        base = exact.get("base", Decimal(0))
        steps = ((number - base) / step).to_integral_value("ROUND_FLOOR")
        if (lower := base + steps * step) != number:
            return _(
                "Enter another number. The nearest possible ones are {lower} and {higher}.",
                lower=editable_text(lower),
                higher=editable_text(lower + step),
            )
    return ""


def wrong_count(kind: types.CollectionType, count: int) -> str:
    """Name the limit on the length of a list that `count` violates; "" if it keeps both."""
    if kind.min_length is not None and count < kind.min_length:
        return ngettext("Choose at least {n} item.", "Choose at least {n} items.", kind.min_length)
    if kind.max_length is not None and count > kind.max_length:
        return ngettext("Choose at most {n} item.", "Choose at most {n} items.", kind.max_length)
    return ""


def not_of_type(kind: types.Type, value: object) -> str:
    """Say what to enter instead of a value that msgspec has rejected."""
    message = ""
    match kind:
        case types.IntType() | types.FloatType() | types.DecimalType():
            message = _number_error(kind, value)
        case types.StrType(min_length=int(limit)) if len(str(value)) < limit:
            message = _too_short(limit)
        case types.StrType(max_length=int(limit)) if len(str(value)) > limit:
            message = _too_long(limit)
        case types.DateType():
            message = _("Enter a date, such as {example}.", example="2030-12-31")
        case types.TimeType():
            message = _("Enter a time, such as {example}.", example="14:30")
        case types.DateTimeType():
            message = _("Enter a date and a time, such as {example}.", example="2030-12-31T14:30")
        case types.EnumType() | types.LiteralType() | types.BoolType():
            message = _no_choice()
    return message or wrong_format()


def _number_error(kind: types.Type, value: object) -> str:
    is_whole = isinstance(kind, types.IntType)
    try:
        number = Decimal(str(value))
    except ArithmeticError:
        return not_a_number(is_whole=is_whole)
    if not number.is_finite() or (is_whole and number != number.to_integral_value()):
        return not_a_number(is_whole=is_whole)
    limits = {name: getattr(kind, name, None) for name in ("ge", "gt", "le", "lt", "multiple_of")}
    return out_of_range(number, **limits) or not_a_number(is_whole=is_whole)


def browser_error(field: Mapping[str, Any]) -> str:
    """Replace the message of the browser's own validation, which is in the browser's language.

    :param field: its attributes, and under "error" the flag of its `ValidityState` that is set
    """
    match field["error"], field["type"]:
        case "valueMissing", "checkbox":
            message = _("Check this box to continue.")
        case "valueMissing", "radio" | "select-one" | "select-multiple":
            message = _no_choice()
        case "valueMissing", kind:
            message = no_file() if kind == "file" else missing()
        case "typeMismatch", "email":
            message = _("Enter an email address, such as name@example.org.")
        case "typeMismatch", _:
            message = _("Enter a web address, such as https://example.org.")
        case "tooShort", _:
            message = _too_short(field["minLength"])
        case "tooLong", _:
            message = _too_long(field["maxLength"])
        case "rangeUnderflow", _:
            # Translators: {limit} is a date or a time.
            message = _("Enter {limit} or later.", limit=_moment(field["min"]))
        case "rangeOverflow", _:
            # Translators: {limit} is a date or a time.
            message = _("Enter {limit} or earlier.", limit=_moment(field["max"]))
        case "stepMismatch" | "badInput", _:
            message = _("This date or time is incomplete or cannot be chosen.")
        case _:
            message = f"{wrong_format()} {field['title']}".strip()
    return message


def _moment(text: str) -> object:
    for kind in (dt.date, dt.datetime) if "-" in text else (dt.time,):
        try:
            return kind.fromisoformat(text)
        except ValueError:
            continue
    return text  # a month


def _too_short(limit: int) -> str:
    return ngettext("Enter at least {n} character.", "Enter at least {n} characters.", limit)


def _too_long(limit: int) -> str:
    return ngettext("Enter at most {n} character.", "Enter at most {n} characters.", limit)


def _no_choice() -> str:
    return _("Choose one of the options.")


def wrong_format() -> str:
    return _("This is not in the expected format.")
