"""Writes numbers, dates and lists in a language. The options are those of JavaScript's `Intl`."""

from __future__ import annotations

import datetime as dt
import importlib
import sys
from collections.abc import Mapping
from decimal import Decimal
from functools import cache
from typing import Any, Final, TypeAlias

from wraft.web._i18n import intl

Number: TypeAlias = int | float | Decimal
Moment: TypeAlias = dt.date | dt.time

_IN_BROWSER: Final = sys.platform == "emscripten"
_MAX_PLACES: Final = 100  # that `Intl` accepts
_DATE_PARTS: Final = frozenset(
    {"dateStyle", "timeStyle", "weekday", "year", "month", "day", "hour", "minute", "second"}
)


@cache
def backend() -> Any:
    """Return the module `intl` in a page, and `cldr` elsewhere."""
    if _IN_BROWSER:
        return intl
    return importlib.import_module("wraft.web._i18n.cldr")  # It needs Babel, which no page has.


def browser_language() -> str:
    """Return the tag of the language that the user prefers; "" if there is none, or no browser."""
    return next(iter(intl.preferred_languages()), "") if _IN_BROWSER else ""


def number_text(tag: str, value: Number, options: Mapping[str, object]) -> str:
    """See `wraft.web.i18n.format_number`."""
    exact = Decimal(str(value) if isinstance(value, float) else value)
    if not exact.is_finite():
        return str(exact).replace("Infinity", "∞")
    if isinstance(value, Decimal) and options.keys() <= {"useGrouping"}:
        places = min(max(0, -int(exact.as_tuple().exponent)), _MAX_PLACES)
        options = {**options, "minimumFractionDigits": places, "maximumFractionDigits": places}
    return str(backend().number(tag or "en", exact, options))


@cache
def decimal_mark(tag: str) -> str:
    """Return "." or ",", whichever a language writes between Latin digits; "." for no language."""
    return "," if tag and "," in number_text(tag, 1.5, {"numberingSystem": "latn"}) else "."


def date_text(tag: str, value: Moment | float, options: Mapping[str, object]) -> str:
    """See `wraft.web.i18n.format_date`."""
    style = {"dateStyle": "medium", "timeStyle": "short"}
    if isinstance(value, dt.time):
        value = dt.datetime.combine(dt.date(1970, 1, 1), value, tzinfo=None)
        del style["dateStyle"]
    elif isinstance(value, dt.date) and not isinstance(value, dt.datetime):
        value = dt.datetime.combine(value, dt.time())
        del style["timeStyle"]
    if not options.keys() & _DATE_PARTS:
        options = {**style, **options}
    if isinstance(value, dt.datetime):
        if value.utcoffset() is None:  # It is in no time zone, so none may shift it.
            value, options = value.replace(tzinfo=dt.UTC), {**options, "timeZone": "UTC"}
        value = value.timestamp()
    return str(backend().instant(tag, value, options))


def value_text(tag: str, value: Number | Moment) -> str:
    """Write a value for which nobody has chosen a format, without rounding it."""
    if isinstance(value, int):
        return number_text(tag, value, {"useGrouping": "min2"})  # It may be a year.
    if isinstance(value, (float, Decimal)):
        return number_text(tag, Decimal(str(value)), {})
    if isinstance(value, dt.time) and value.second:
        return date_text(tag, value, {"timeStyle": "medium"})
    return date_text(tag, value, {})
