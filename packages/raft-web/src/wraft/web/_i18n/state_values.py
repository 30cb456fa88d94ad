"""Reads back the numbers and dates that a State has written into a text."""

from __future__ import annotations

import datetime as dt
import re
from collections.abc import Collection
from contextlib import suppress
from decimal import Decimal
from string import Formatter
from typing import Final

from wraft.web._i18n.formats import value_text

_DATE: Final = r"\d{4}-\d\d-\d\d(?:[ T]\d\d:\d\d(?::\d\d(?:\.\d{1,6})?)?(?:[+-]\d\d:\d\d)?)?"
_NUMBER: Final = r"-?\d{1,100}(?:,\d{3}){0,33}(?:\.\d{1,100})?(?:[eE][+-]?\d{1,2})?"
_VALUE: Final = rf" {{0,40}}\+?(?:{_DATE}|{_NUMBER})%? {{0,40}}?"
"""With what a format specification can add."""


def typed_values_in(text: str, template: str, typed: Collection[str]) -> dict[str, str] | None:
    """Like `values_in`, but the placeholders in `typed` match only a number or a date.

    This finds the amount in "Ann Lee 12.50", which `{name} {amount}` has made.
    """
    segments, names = [""], []
    for literal, name, _, _ in Formatter().parse(template):
        segments[-1] += re.escape(literal)
        if name is None:
            continue
        names.append(name)
        if name in typed:
            segments[-1] += f"({_VALUE})"
        else:
            segments.append("(.*?)")
    segments[-1] += r"\Z"
    # Atomic groups, because backtracking over several texts would take polynomial time.
    match = re.match("".join(f"(?>{segment})" for segment in segments), text, re.DOTALL | re.ASCII)
    if not match:
        return None
    values = dict(zip(names, match.groups(), strict=True))
    return values if tuple(values[name] for name in names) == match.groups() else None


def rewritten(tag: str, text: str) -> str:
    """Write one of Python's numbers or dates in a language. Other texts, such as "None", stay."""
    if not re.fullmatch(_VALUE, text, re.ASCII):
        return text
    with suppress(ValueError, OverflowError):
        return re.sub(f"{_DATE}|{_NUMBER}", lambda match: value_text(tag, _parse(match[0])), text)
    return text


def _parse(text: str) -> int | Decimal | dt.date:
    if re.fullmatch(_DATE, text):
        return (dt.datetime if ":" in text else dt.date).fromisoformat(text)
    return int(text) if text.lstrip("-").isdecimal() else Decimal(text.replace(",", ""))
