"""Stands in for `intl.py` where there is no browser: in tests, and while a site is built.

Babel has the same data as browsers, but this covers only the common options of `Intl`.
"""

from __future__ import annotations

import datetime as dt
from collections.abc import Callable, Mapping, Sequence
from decimal import ROUND_HALF_UP, Decimal, localcontext
from functools import cache
from gettext import c2py
from typing import Any, Final

from babel import Locale, dates, lists, localedata, numbers

_SKELETON: Final = {
    "year": {"numeric": "y"},
    "month": {"numeric": "M", "2-digit": "MM", "short": "MMM", "long": "MMMM"},
    "weekday": {"short": "E", "long": "EEEE"},
    "day": {"numeric": "d", "2-digit": "dd"},
    "hour": {"numeric": "H", "2-digit": "HH"},
    "minute": {"numeric": "m", "2-digit": "mm"},
    "second": {"numeric": "s", "2-digit": "ss"},
}
_MIN2: Final = 10_000  # the first number that `useGrouping="min2"` groups


def number(tag: str, value: Decimal, options: Mapping[str, Any]) -> str:
    locale, currency = _locale(tag), options.get("currency")
    match options.get("style"):
        case "currency":
            places = numbers.get_currency_precision(options["currency"])
            text, fewest, most = locale.currency_formats["standard"].pattern, places, places
        case "percent":
            text, fewest, most = locale.percent_formats[None].pattern, 0, 0
        case _:
            text, fewest, most = locale.decimal_formats[None].pattern, 0, 3
    pattern = numbers.parse_pattern(text)
    fewest = options.get("minimumFractionDigits", fewest)
    most = options.get("maximumFractionDigits", max(fewest, most))
    pattern.frac_prec = min(fewest, most), most
    grouping = options.get("useGrouping", True)
    is_grouped = value.copy_abs() >= _MIN2 if grouping == "min2" else bool(grouping)
    with localcontext(prec=1000, rounding=ROUND_HALF_UP):
        return str(
            pattern.apply(
                value, locale, currency, currency_digits=False, group_separator=is_grouped
            )
        )


def instant(tag: str, seconds: float, options: Mapping[str, Any]) -> str:
    locale, zone = _locale(tag), dates.get_timezone(options.get("timeZone", "UTC"))
    moment = (dt.datetime.fromtimestamp(0, dt.UTC) + dt.timedelta(seconds=seconds)).astimezone(zone)
    if skeleton := "".join(
        codes.get(options.get(name, ""), "") for name, codes in _SKELETON.items()
    ):
        return dates.format_skeleton(skeleton, moment, locale=locale)
    styles = (dates.format_date, "dateStyle"), (dates.format_time, "timeStyle")
    return ", ".join(
        write(moment, options[name], locale=locale) for write, name in styles if name in options
    )


def enumeration(tag: str, items: Sequence[str], options: Mapping[str, Any]) -> str:
    styles: dict[object, Any] = {"disjunction": "or", "unit": "unit"}
    return lists.format_list(items, styles.get(options.get("type"), "standard"), _locale(tag))


def plural_rule(expression: str) -> Callable[[int], int]:
    return c2py(expression)


@cache
def _locale(tag: str) -> Locale:
    names = tag.replace("-", "_"), tag.partition("-")[0], "en"
    return Locale.parse(next(name for name in names if name and localedata.exists(name)))
