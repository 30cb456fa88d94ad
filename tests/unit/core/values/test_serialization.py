"""A State is saved by its own methods, or by its fields."""

from dataclasses import dataclass, field
from typing import Any

import pytest
from msgspec import DecodeError, Struct, ValidationError

from wraft.core import Node
from wraft.core._values.serializer import serializer_of
from wraft.core._wire.decoding import MAX_NESTING
from wraft.core.errors import InvalidState


class AsStruct(Struct):
    value: int = 0
    names: list[str] = []


@dataclass
class AsDataclass:
    value: int = 0
    names: list[str] = field(default_factory=list)


class WithMethods(AsStruct):
    def snapshot(self) -> bytes:
        return b"%d" % self.value

    def restore(self, data: bytes) -> None:
        self.value = int(data)


@pytest.mark.parametrize("kind", [AsStruct, AsDataclass])
def test_fields_are_saved_and_loaded_into_the_same_object(kind: type[Any]) -> None:
    state = kind(9, ["y", "z"])
    names = state.names
    serializer = serializer_of(state)
    assert state.names is names
    serializer.load(serializer_of(kind(3, ["x"])).save())
    assert state == kind(3, ["x"])


def test_own_methods_are_preferred_to_fields() -> None:
    state = WithMethods()
    assert serializer_of(WithMethods(7, ["x"])).save() == b"7"
    serializer_of(state).load(b"7")
    assert state == WithMethods(7)


def test_invalid_data_does_not_change_the_state() -> None:
    state = AsStruct(3, ["x"])
    with pytest.raises(ValidationError):
        serializer_of(state).load(b"\x81\xa5value\xa1x")
    with pytest.raises(DecodeError, match="nested over 500 levels"):
        serializer_of(state).load(b"\x81\xa5newer" + b"\x91" * 100_000)
    assert state == AsStruct(3, ["x"])


class Frozen(Struct, frozen=True):
    value: int = 0


class NotEncodable(Struct):
    value: object = object()


class Plain:
    value = 0


@pytest.mark.parametrize(
    "state,error",
    [
        (Plain(), "Plain cannot be saved: make it a msgspec.Struct"),
        (Frozen(), "Frozen is frozen, .*: remove frozen=True"),
        (NotEncodable(), "NotEncodable.value cannot be saved"),
    ],
)
def test_a_state_that_cannot_be_saved_is_refused(state: Any, error: str) -> None:
    with pytest.raises(InvalidState, match=error):
        Node(state)


def test_attributes_beside_the_fields_are_refused() -> None:
    state = AsDataclass(3)
    state.index = {}  # type: ignore[attr-defined]
    with pytest.raises(InvalidState, match="contains its fields, and not index"):
        Node(state)


class Chain(Struct):
    next: "Chain | None" = None


def test_a_state_that_could_not_be_loaded_again_is_not_saved() -> None:
    state = Chain()
    serializer = serializer_of(state)
    for _ in range(MAX_NESTING - 1):
        state.next = Chain(state.next)
    serializer_of(Chain()).load(serializer.save())
    state.next = Chain(state.next)
    with pytest.raises(DecodeError, match="nested over 500 levels"):
        serializer.save()
