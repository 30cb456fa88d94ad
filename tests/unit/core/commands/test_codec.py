"""A query is checked before it is sent, and a failure keeps its meaning on the way back."""

from typing import Any

import pytest
from msgspec import DecodeError, Struct, msgpack

from wraft.core import Context, command, query
from wraft.core._commands.codec import Codec
from wraft.core._commands.outcomes import command_failure, encode_failure
from wraft.core.errors import CommandFailed


class Range(Struct):
    low: int = 0


class Stock(Struct):
    counts: dict[str, int] = {}

    @command
    def add(self, context: Context, item: str) -> None:
        self.counts[item] = self.counts.get(item, 0) + 1

    @query
    def count(self, item: str) -> int:
        return self.counts.get(item, 0)

    @query
    def search(self, ranges: list[Range]) -> int:
        return len(ranges)


def test_a_query_arrives_as_it_was_sent() -> None:
    codec = Codec(Stock())
    sent, data = codec.encode_query(Stock.count("nails"))
    assert sent == codec.decode_query("count", data) == Stock.count("nails")


def test_a_field_that_a_newer_client_adds_to_an_argument_is_not_ignored() -> None:
    codec = Codec(Stock())
    call = msgpack.decode(codec.encode_query(Stock.search([]))[1])
    older = msgpack.encode(call | {"ranges": [{}]})
    assert codec.decode_query("search", older) == Stock.search([Range()])
    with pytest.raises(DecodeError, match=r"^Range has no field `high`$"):
        codec.decode_query("search", msgpack.encode(call | {"ranges": [{"low": 1, "high": 2}]}))


def test_a_command_is_not_a_query() -> None:
    with pytest.raises(TypeError, match="is not a query of Stock"):
        Codec(Stock()).encode_query(Stock.add("nails"))


@pytest.mark.parametrize("item, where", [(1, "count"), (object(), "count.item")])
def test_a_query_with_a_wrong_argument_is_rejected(item: Any, where: str) -> None:
    with pytest.raises(TypeError, match=f"an argument of {where} has the wrong type"):
        Codec(Stock()).encode_query(Stock.count(item))


def test_an_unrelated_exception_named_refused_is_a_failure() -> None:
    class Refused(Exception):
        pass

    error = command_failure(encode_failure(Refused("no")))
    assert isinstance(error, CommandFailed)
    assert f"{__name__}.Refused: no" in str(error)
