"""Counting the values of a result is quick for common types, and never finds too few."""

from dataclasses import dataclass
from enum import Enum
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest

from wraft.coordination import Entry
from wraft.node._service import result_size
from wraft.node._service.result_size import encode_within_limits


class Tagged(msgspec.Struct, tag=True):
    items: Any


class Shape(Enum):
    EMPTY = ((), (), ())


@dataclass
class Unknown:
    items: Any


def count(value: object) -> int:
    if isinstance(value, dict):
        return 1 + sum(map(count, [*value, *value.values()]))
    return 1 + sum(map(count, value)) if isinstance(value, list | tuple) else 1


@pytest.mark.parametrize(
    "item",
    [
        [[], ("text", None)],
        {"key": {("a", "b")}, ("c", "d"): "text"},
        Entry("key", "value", 1),
        Tagged([Tagged([]), 1, {}]),
        ["text", Shape.EMPTY],
        Unknown([[], []]),
    ],
    ids=repr,
)
def test_the_limit_on_values_is_exact(item: object) -> None:
    result = [item] * 600
    data = msgspec.msgpack.encode(result)
    values = count(msgspec.msgpack.decode(data))
    assert encode_within_limits(result, 2**20, values) == data
    with pytest.raises(msgspec.DecodeError, match="too many values"):
        encode_within_limits(result, 2**20, values - 1)


def test_a_long_listing_is_not_scanned(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(result_size, "MsgpackDecoder", scan := Mock())
    result = [Entry(str(number), "v" * 100, number) for number in range(10_000)]
    assert len(encode_within_limits(result, 2**24, 500_000)) > 500_000
    scan.assert_not_called()


def test_a_large_result_that_is_nested_too_deeply_is_refused() -> None:
    result: Any = "x" * 10_000
    for _ in range(501):
        result = [result]
    with pytest.raises(msgspec.DecodeError, match="nested"):
        encode_within_limits(result, 2**20, 5000)
