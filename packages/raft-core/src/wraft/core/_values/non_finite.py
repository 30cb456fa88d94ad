"""Encodes JSON for people and scripts to read. msgspec writes `null` for infinity and NaN."""

import re
from math import isfinite, isnan
from typing import Final

import msgspec

_NON_FINITE: Final = re.compile(rb"\xcb[\x7f\xff][\xf0-\xff]\0\0\0")
"""In MessagePack. No calculation sets the last three bytes, which rule out matches by chance."""


def to_json(value: object) -> bytes:
    """Like `msgspec.json.encode`, but with the strings "Infinity", "-Infinity" and "NaN"."""
    data = msgspec.json.encode(value)
    if b"null" not in data or not may_have_non_finite(value):
        return data
    return msgspec.json.encode(_spelled_out(msgspec.to_builtins(value, str_keys=True)))


def _spelled_out(value: object) -> object:
    if isinstance(value, dict):
        return {key: _spelled_out(item) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return list(map(_spelled_out, value))
    if isinstance(value, float) and not isfinite(value):
        return "NaN" if isnan(value) else "Infinity" if value > 0 else "-Infinity"
    return value


def may_have_non_finite(value: object) -> bool:
    """Whether `to_json` may have to convert a value, which is much slower than encoding it."""
    try:
        return _NON_FINITE.search(msgspec.msgpack.encode(value)) is not None
    except OverflowError:  # Only JSON has integers beyond 64 bits.
        return True
