"""Dicts whose keys are frozen Structs can be migrated, and no entry is lost on the way."""

from datetime import date
from typing import Any

import pytest
from msgspec import Raw, Struct, inspect, msgpack

from wraft.core import Context, command
from wraft.core._release.authoring.compatibility import Loaded, check_migration
from wraft.core._release.conversion import DROPPED, Converter
from wraft.core._values.schema import CommandDecoder, SchemaMismatch, StateDecoder
from wraft.core._values.unstorable import Origins, from_stored, to_stored


class OldSeat(Struct, frozen=True):
    row: str
    span: tuple[int, int] = (1, 2)


class OldHall(Struct):
    prices: dict[OldSeat, float] = {}

    @command
    def price(self, _context: Context, prices: dict[OldSeat, float]) -> None:
        self.prices |= prices


class Seat(Struct, frozen=True):
    letter: str
    span: tuple[int, int] = (1, 2)


def rename_rows(data: dict[str, Any], version: int) -> dict[str, Any]:
    if version < 2:
        for seat in data["prices"]:
            seat["letter"] = seat.pop("row").upper()
    return data


class Hall(Struct):
    prices: dict[Seat, float] = {}

    migrate = migrate_command = staticmethod(rename_rows)

    @command
    def price(self, _context: Context, prices: dict[Seat, float]) -> None:
        self.prices |= prices


def test_migrate_can_edit_the_fields_of_a_key() -> None:
    data = msgpack.encode(OldHall({OldSeat("a"): 5, OldSeat("b"): 7.5}))
    assert repr(StateDecoder(Hall, 2).decode(data, 1)) == repr(Hall({Seat("A"): 5, Seat("B"): 7.5}))


def test_migrate_gets_the_same_keys_from_a_state_that_cannot_be_stored() -> None:
    wrong: Any = 1j
    stored = to_stored(OldHall({OldSeat("a"): wrong}), inspect.type_info(OldHall), Origins())
    migrated = StateDecoder(Hall, 2).fit(stored, 1)
    assert from_stored(migrated, inspect.type_info(Hall), Origins()) == Hall({Seat("A"): wrong})


def test_migrate_must_not_make_two_keys_equal() -> None:
    data = msgpack.encode(OldHall({OldSeat("a"): 5, OldSeat("A"): 7}))
    with pytest.raises(SchemaMismatch, match="two keys of a dict equal"):
        StateDecoder(Hall, 2).decode(data, 1)


def test_keys_that_would_be_stored_alike_both_survive() -> None:
    days = {date(2024, 2, 29): 1, "2024-02-29": 2}
    kind = inspect.type_info(dict[date, int])
    assert from_stored(to_stored(days, kind, Origins()), kind, Origins()) == days


def test_migrate_command_can_edit_the_fields_of_a_key() -> None:
    data = msgpack.encode(OldHall.price({OldSeat("a"): 5}))
    expected = Hall.price({Seat("A"): 5})
    assert msgpack.decode(Converter(Hall, 2).convert(data, 1), type=type(expected)) == expected


def test_a_key_deep_inside_a_command_does_not_stop_the_member() -> None:
    deep = Raw(b"\x91" * 495 + msgpack.encode({OldSeat("a"): 5}))
    assert Converter(Hall, 2).convert(msgpack.encode({"prices": {}, "x": deep}), 1) == DROPPED


def test_such_a_migration_can_be_released() -> None:
    warnings: list[str] = []
    check_migration([Loaded(1, OldHall())], Loaded(2, Hall()), warnings.append)
    assert not warnings


def test_migrate_command_must_not_make_two_keys_equal() -> None:
    data = msgpack.encode(OldHall.price({OldSeat("a"): 5, OldSeat("A"): 7}))
    assert Converter(Hall, 2).convert(data, 1) == DROPPED


class NewerSeat(Seat, frozen=True):
    floor: int = 0


@pytest.mark.parametrize(
    "moves",
    [{NewerSeat("A", floor=1): Seat("B")}, {Seat("A"): NewerSeat("B", floor=1)}],
    ids=["key", "value"],
)
def test_a_command_with_an_unknown_field_in_such_a_dict_is_rejected(moves: object) -> None:
    with pytest.raises(SchemaMismatch, match="Seat has no field `floor`"):
        CommandDecoder(dict[Seat, Seat]).decode_all([msgpack.encode(moves)])


def test_a_command_with_keys_that_lack_a_new_field_is_accepted() -> None:
    data = msgpack.encode({Seat("A"): 5})
    assert CommandDecoder(dict[NewerSeat, int]).decode_all([data]) == [{NewerSeat("A"): 5}]
