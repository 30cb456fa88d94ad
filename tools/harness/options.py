"""Types for command-line options. `argparse` adds the option's name to their errors."""

from __future__ import annotations

from argparse import ArgumentTypeError
from collections.abc import Callable
from math import inf, isfinite


def whole_number(least: int, most: float = inf) -> Callable[[str], int]:
    """Accept whole numbers from `least` to `most`."""

    def read(text: str) -> int:
        try:
            value = int(text)
        except ValueError:
            raise ArgumentTypeError(f"must be a whole number, not {text!r}") from None
        _check(value, text, least, most)
        return value

    return read


def number(least: float, most: float = inf) -> Callable[[str], float]:
    """Accept finite numbers from `least` to `most`."""

    def read(text: str) -> float:
        try:
            value = float(text)
        except ValueError:
            raise ArgumentTypeError(f"must be a number, not {text!r}") from None
        if not isfinite(value):
            raise ArgumentTypeError(f"must be a number, not {text!r}")
        _check(value, text, least, most)
        return value

    return read


def _check(value: float, text: str, least: float, most: float) -> None:
    if not least <= value <= most:
        allowed = f"at least {least:g}" if most == inf else f"{least:g} to {most:g}"
        raise ArgumentTypeError(f"must be {allowed}, not {text}")
