"""Ordinary annotations work, and the error for any other says what to change."""

from dataclasses import dataclass, make_dataclass
from typing import Any, Generic, NamedTuple, TypedDict, TypeVar

import pytest
from msgspec import Struct, ValidationError, defstruct, field
from pydantic import BaseModel

from wraft.core import Context, command
from wraft.core._values.serializer import serializer_of
from wraft.core.errors import InvalidState
from wraft.testing import Replica, check_state

T = TypeVar("T")


class Hold(Struct, frozen=True, rename="upper"):
    ttl: float = 900


class Row(Struct, Generic[T], array_like=True, tag=True):
    value: T


@dataclass(frozen=True)
class Area:
    size: tuple[float, float | None] = (1, 2.0)


class Point(NamedTuple):
    x: float = 0


class Range(TypedDict):
    low: float
    high: float


class Seat(Struct, frozen=True):
    number: int


class Shop(Struct):
    ttl: float = 900
    holds: list[Hold] = []

    @command
    def hold(self, context: Context, ttl: float = 60) -> str:
        self.holds += [Hold(), Hold(ttl)]
        return f"{self.ttl} {ttl}"


def shop_with(kind: Any, value: object = None) -> Any:
    return defstruct(
        "More", [("more", kind, field(default_factory=lambda: value))], bases=(Shop,)
    )()


def test_a_float_may_have_an_int_as_its_default() -> None:
    assert Replica(Shop()).propose(Shop.hold()) == "900 60"


@pytest.mark.parametrize(
    "kind, value",
    [
        (dict[str, list[Hold]], {"a": [Hold(), Hold(900.0)]}),
        (Row[float], Row(1)),
        (Area, Area()),
        (Point, Point()),
        (Range, {"high": 2, "low": 1.0}),
        (dict[tuple[int, int], float], {(1, 2): 3, (0, 0): 3.0}),
        (dict[Seat, float], {Seat(number): 3 for number in range(20)}),
        (list[float], [*[0.5] * 20, 1]),
    ],
)
def test_a_snapshot_keeps_ints_and_floats_apart(kind: Any, value: object) -> None:
    saved, loaded = shop_with(kind | None, value), shop_with(kind | None)
    serializer_of(loaded).load(serializer_of(saved).save())
    assert repr(loaded) == repr(saved)


@pytest.mark.parametrize("kind", [set[Hold], dict[tuple[Hold, int], str]])
def test_such_a_default_is_refused_where_a_snapshot_would_change_it(kind: Any) -> None:
    with pytest.raises(InvalidState, match=r"ttl of Hold .* write 900\.0"):
        Replica(shop_with(kind | None))


def test_an_unknown_field_in_a_key_is_not_dropped() -> None:
    data = serializer_of(shop_with(dict[Seat, str], {Seat(1): "ann"})).save()
    other: Any = defstruct("Seat", [], frozen=True)
    with pytest.raises(ValidationError, match="Seat has no field `number`"):
        serializer_of(shop_with(dict[other, str], {})).load(data)


class Model(BaseModel):
    def apply(self, command: int, context: Context) -> None: ...


@pytest.mark.parametrize(
    "kind, message",
    [
        (defstruct("Item", [("price", "Money")]), "'Money'.* not under TYPE_CHECKING"),
        (make_dataclass("Item", [("price", "Money")]), "'Money'.* not under TYPE_CHECKING"),
        (Model, "uses the pydantic model Model"),
    ],
)
def test_an_unusable_type_is_explained_in_fields_and_parameters(kind: Any, message: str) -> None:
    class Taking(Struct):
        @command
        def take(self, context: Context, items: list[kind]) -> None: ...

    for state in shop_with(list[kind], []), Taking():
        with pytest.raises(InvalidState, match=message):
            Replica(state)


def test_a_pydantic_model_is_not_a_state() -> None:
    with pytest.raises(InvalidState, match="Model is a pydantic model"):
        Replica(Model())
    with pytest.raises(InvalidState, match="Counter is a pydantic model"):

        class Counter(BaseModel):
            @command
            def add(self, context: Context) -> None: ...


class Lease(Struct):
    ttl: float = 0

    @command
    def renew(self, context: Context, ttl: float = 900) -> float:
        self.ttl += ttl
        return ttl


def test_the_checks_accept_an_int_as_a_float_result() -> None:
    check_state(Lease, Lease.renew(), Lease.renew())
