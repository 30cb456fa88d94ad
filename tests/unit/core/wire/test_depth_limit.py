"""The depth of encoded values is found without decoding them."""

from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, NamedTuple, NewType, TypedDict

import msgspec
import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec import Struct

from wraft.core import MsgpackDecoder
from wraft.core._values.schema import CommandDecoder
from wraft.core._wire.decoding import MAX_NESTING, is_too_deep, may_be_deep, require_shallow
from wraft.core._wire.messages import VoteReply

leaves = (
    st.none()
    | st.booleans()
    | st.integers(-(2**63), 2**64 - 1)
    | st.floats()
    | st.text(max_size=300)
    | st.binary(max_size=300)
    | st.just(datetime(2026, 1, 1, tzinfo=UTC))
    | st.builds(msgspec.msgpack.Ext, st.integers(-128, 127), st.binary(max_size=20))
)
values = st.recursive(
    leaves,
    lambda inner: (
        st.lists(inner, max_size=20) | st.dictionaries(st.text(max_size=3), inner, max_size=20)
    ),
)
long = ["x" * 300, "x" * 70_000, b"x" * 300, b"x" * 70_000, msgspec.msgpack.Ext(1, b"x" * 70_000)]


def depth_of(value: Any) -> int:
    if isinstance(value, dict):
        return 1 + max(map(depth_of, value.values()), default=0)
    if isinstance(value, list):
        return 1 + max(map(depth_of, value), default=0)
    return 0


@given(values)
@example([[*long, []]])
@example([*range(70_000), [[]]])
@example({str(number): [] for number in range(70_000)})
@pytest.mark.slow
def test_the_depth_of_any_value(value: object) -> None:
    data = msgspec.msgpack.encode(value)
    depth = depth_of(value)
    assert not is_too_deep(data, depth)
    for limit in range(depth):
        assert is_too_deep(data, limit)


@given(st.binary())
def test_any_bytes_can_be_checked(data: bytes) -> None:
    is_too_deep(data, 0)


@pytest.mark.parametrize(
    "level", [b"\x91", b"\x92\x00", b"\xdc\x00\x01", b"\xdd\x00\x00\x00\x01", b"\x81\xa1a"]
)
def test_the_limit_is_allowed(level: bytes) -> None:
    require_shallow(level * MAX_NESTING + b"\xc0" * MAX_NESTING)
    with pytest.raises(msgspec.DecodeError, match="nested over 500 levels"):
        require_shallow(level * (MAX_NESTING + 1) + b"\xc0" * MAX_NESTING)


def test_values_side_by_side_are_not_deep() -> None:
    assert not is_too_deep(msgspec.msgpack.encode([[[]]] * MAX_NESTING))
    assert not is_too_deep(b"\xdc\xff\xff" + b"\x90" * 0xFFFF + b"\x91" * MAX_NESTING * 2)


@pytest.mark.parametrize("level", [b"\x91", b"\x81\xa1a"])
@pytest.mark.parametrize("kind", [Any, VoteReply])
def test_values_at_the_limit_can_be_decoded(level: bytes, kind: Any) -> None:
    data = b"\x96\x02\x03\xc3\xc2\xc2" + level * (MAX_NESTING - 1) + b"\xc0"
    MsgpackDecoder(kind).decode(data)


class Leaf(Struct):
    name: str = ""
    time: datetime | None = None
    tags: dict[str, list[tuple[int, ...]]] = {}


class Tree(Struct):
    leaf: Leaf
    branches: dict[str, "Tree"] = {}


class Twins(Struct):
    first: Leaf
    second: Leaf


class Forest(Struct):
    trees: list[tuple[str, Tree]] = []


@dataclass
class Bag:
    things: dict[str, Any]


class Loose(Struct):
    things: list  # type: ignore[type-arg]


def test_types_that_contain_themselves_or_anything_may_be_deep() -> None:
    assert not may_be_deep(Twins)
    for kind in (Tree, Forest, Bag, Loose, dict):
        assert may_be_deep(kind)


class Cat(Struct, tag=True):
    pass


class Dog(Struct, tag=True):
    pass


@dataclass
class Note:
    text: str = ""


class Row(NamedTuple):
    note: Note


Shelf = TypedDict("Shelf", {"top row": Row})
NoteId = NewType("NoteId", int)


class Desk(Struct, rename="camel"):
    all_notes: dict[NoteId, Note]
    shelves: list[Shelf]


def test_records_of_all_kinds_need_no_check_in_python(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("wraft.core._wire.decoding.is_too_deep")
    desk = Desk({NoteId(1): Note("a")}, [{"top row": Row(Note("b"))}] * MAX_NESTING)
    assert MsgpackDecoder(Desk).decode(msgspec.msgpack.encode(desk)) == desk


DEEP = b"\x91" * MAX_NESTING + b"\x90"


@pytest.mark.parametrize(
    "kind, data",
    [
        (Any, DEEP),
        (list, DEEP),
        (msgspec.Raw, DEEP),
        (dict[str, Any], b"\x81\xa1x" + DEEP),
        (Bag, b"\x82\xa6things\x80\xa1x" + DEEP),
        (list[Cat], b"\x91\x81\xa1x" + DEEP),
        (Cat | Dog, b"\x82\xa1x" + DEEP + b"\xa4type\xa3Cat"),
        (Tree, b"\x82\xa4leaf\x80\xa8branches\x81\xa0" * 250 + b"\x81\xa4leaf\x80"),
        (Note, b"\x81\xa1x" + DEEP),
        (Shelf, b"\x81\xa1x" + DEEP),
        (Row, b"\x92\x80" + DEEP),
    ],
    ids=range(11),
)
def test_no_type_lets_deep_data_pass(kind: Any, data: bytes) -> None:
    decoder = MsgpackDecoder(kind)
    with pytest.raises(msgspec.DecodeError, match="nested over"):
        decoder.decode(data)
    with pytest.raises(msgspec.DecodeError, match="nested over"):
        CommandDecoder(kind).decode_all([data])


def test_text_that_is_not_utf8_is_a_decode_error() -> None:
    with pytest.raises(msgspec.DecodeError):
        MsgpackDecoder(str).decode(b"\xa1\xff")
