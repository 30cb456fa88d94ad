"""Formats values with the browser's `Intl`. `cldr.py` has the same functions for CPython."""

from __future__ import annotations

import importlib
import json
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from decimal import Decimal
from functools import cache, lru_cache
from typing import Any


def number(tag: str, value: Decimal, options: Mapping[str, object]) -> str:
    # As a string, because a JavaScript number has only 15 exact digits.
    return str(_formatter("NumberFormat", tag, json.dumps(options)).format(str(value)))


def instant(tag: str, seconds: float, options: Mapping[str, object]) -> str:
    return str(_formatter("DateTimeFormat", tag, json.dumps(options)).format(seconds * 1000.0))


def enumeration(tag: str, items: Sequence[str], options: Mapping[str, object]) -> str:
    return str(_formatter("ListFormat", tag, json.dumps(options)).format(_js().Array.of(*items)))


def plural_rule(expression: str) -> Callable[[int], int]:
    """Compile a rule that the builder has checked. Its C is also JavaScript.

    `gettext` would have to be in every page, or else be fetched with the whole standard library.
    """
    rule = _js().Function.new("n", f"return Number({expression})")
    return lambda n: int(rule(float(n)))


@cache
def preferred_languages() -> list[str]:
    """Return the browser's languages, the favourite first."""
    tags: list[str] = []
    for name in _js().navigator.languages:
        with suppress(Exception):  # Browsers report invalid tags, such as "en-US@posix".
            tags += _js().Intl.getCanonicalLocales(name)
    return tags


@lru_cache(maxsize=64)  # Creating a formatter takes far longer than using it.
def _formatter(kind: str, tag: str, options: str) -> Any:
    js = _js()
    # The user's variant of the language, such as de-CH for de. `Intl` skips one that it lacks.
    prefix = f"{tag}-".lower()
    variants = [name for name in preferred_languages() if f"{name}-".lower().startswith(prefix)]
    locales = js.Array.of(*variants[:1], tag) if tag else js.Array.of()
    return getattr(js.Intl, kind).new(locales, js.JSON.parse(options))


def _js() -> Any:
    return importlib.import_module("js")  # not at import time, which precedes the memory snapshot
