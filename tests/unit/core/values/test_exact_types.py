"""The fast check accepts ordinary values, and only values that a round trip would accept too."""

from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal
from enum import Flag
from typing import Annotated, Any, Generic, Literal, NotRequired, TypedDict, TypeVar

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec import UNSET, Meta, Struct, UnsetType, defstruct
from msgspec.msgpack import encode

from tests.unit.core.state_machine.values import KINDS, Color, Level, Word
from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._values.coercions import ValueChanged, is_exact_number
from wraft.core._values.equality import find_difference
from wraft.core._values.exact_types import doubtful_parts, is_plain
from wraft.core._values.serializer import serializer_of
from wraft.core._wire.decoding import MsgpackDecoder

T = TypeVar("T")
Rights = Flag("Rights", "READ WRITE")


class Cat(Struct, tag=True):
    age: int | UnsetType = UNSET


class Dog(Struct, tag=True):
    puppies: "list[Dog]" = []


@dataclass
class Box(Generic[T]):
    item: T
    _private: int = 0


class Row(TypedDict):
    key: int
    note: NotRequired[str]


class Name(Struct):
    text: str

    def __post_init__(self) -> None:
        self.text = self.text.strip()


class Names(Struct):
    names: list[Name] = []


def state_of(kind: Any, values: list[Any]) -> Any:
    return defstruct("Holder", [("values", list[kind])])(values)


def assert_survives(state: Any, *, unshared: bool = False) -> None:
    try:
        data, decoder = encode(state), MsgpackDecoder(type(state))
    except OverflowError, UnicodeError:
        return  # Plain values are still encoded, which reports these.
    again = decoder.decode(data)
    assert find_difference(state, again, "", is_exact_number, unshared=unshared) is None


@given(st.data())
def test_a_plain_value_survives_a_round_trip(data: st.DataObject) -> None:
    kind = data.draw(KINDS)
    state = state_of(kind.annotation, data.draw(st.lists(kind.values, min_size=1, max_size=3)))
    try:
        MsgpackDecoder(type(state))
    except TypeError:
        return  # No State or command can have this annotation.
    if is_plain(state, type(state)):
        assert_survives(state)
    if doubtful_parts(state, ProgressMeter()) == []:
        assert_survives(state, unshared=True)


@pytest.mark.parametrize(
    "kind, good, bad",
    [
        (float | None, 1, 2**53 + 1),
        (float | Level, 1.0, 1),
        (Color, Color.RED, "a"),
        (Rights, Rights.READ | Rights.WRITE, 1),
        (Decimal, Decimal("1.50"), 1),
        (Literal[1, "a"], 1, True),
        (datetime, datetime.max.replace(tzinfo=UTC), datetime.fromisoformat("2030-01-01T00+02")),
        (Annotated[datetime, Meta(tz=True)], datetime.now(UTC), datetime.now()),  # noqa: DTZ005
        (Annotated[float, Meta(gt=0)], 1, 0),
        (Annotated[int, Meta(multiple_of=5)], -5, 6),
        (Annotated[str, Meta(pattern="^a")], "ab", "ba"),
        (Annotated[list[int], Meta(max_length=1)], [1], [1, 2]),
        (set[tuple[int, str]], {(1, "a")}, {(1, "a"), (1, "a", 2)}),
        (tuple[int, int], (1, 2), ()),
        (Cat | Dog, Cat(), Name("a")),
        (Dog, Dog([Dog()]), Dog([Cat()])),  # type: ignore[list-item]
        (Box[int], Box(1, 2), Box("a")),
        (Row, {"key": 1}, {"note": "a"}),
        (dict[str, int], {"a": 1}, {Word.A: 1}),
        (Decimal | Any, "1", Decimal(1)),
        (Annotated[int, Meta(gt=0)] | Literal[-1] | None, None, -1),
        (Any, {"a": [1, None]}, {"a": (1, None)}),
    ],
)
def test_ordinary_values_need_no_round_trip(kind: Any, good: Any, bad: Any) -> None:
    assert is_plain(good, kind)
    assert doubtful_parts(state_of(kind, [good]), ProgressMeter()) == []
    assert_survives(state_of(kind, [good]))
    assert not is_plain(bad, kind)
    assert not is_plain([good] * 1500 + [bad], list[kind])


def test_a_cycle_is_not_plain() -> None:
    dog = Dog()
    dog.puppies += [dog, dog]
    assert not is_plain(dog, Dog)


def test_an_object_that_is_stored_twice_is_found_across_batches() -> None:
    dogs = [Dog() for _ in range(1500)]
    dogs[-1].puppies = dogs[0].puppies
    assert doubtful_parts(state_of(Dog, dogs), ProgressMeter()) is None


Kennel = defstruct("Kennel", [("dog", Dog)], frozen=True)


@pytest.mark.parametrize("kind", [tuple[Dog], tuple[Dog, ...], Kennel])
def test_a_mutable_part_of_a_shared_immutable_value_is_stored_twice(kind: Any) -> None:
    values = [Kennel(Dog()) if kind is Kennel else (Dog(),) for _ in range(1500)]
    assert doubtful_parts(state_of(kind, values), ProgressMeter()) == []
    values[-1] = values[0]
    assert doubtful_parts(state_of(kind, values), ProgressMeter()) is None


def test_objects_with_hooks_still_make_the_round_trip() -> None:
    serializer = serializer_of(state := Names([Name("a") for _ in range(1500)]))
    state.names[1200].text = " a"
    with pytest.raises(ValueChanged, match=r"Names.names\[1200\].text is ' a'"):
        serializer.save()
