"""A value that breaks its annotation can still be exported, and passed on to another release."""

from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from enum import Enum
from typing import Annotated, Any, NamedTuple, NotRequired, TypedDict

import msgspec
import pytest
from msgspec import Meta, Struct, inspect

from tests.keyvalue import KeyValue
from wraft.core import Context, Node, command
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.unstorable import Origins, export_json, from_stored, to_stored
from wraft.core.errors import StateFailed


class Color(Enum):
    RED = "red"


class Point(NamedTuple):
    x: int
    y: int


class Cat(Struct, tag=True):
    born: date


class Dog(Struct, tag=True):
    born: date


class Note(TypedDict):
    text: str
    due: NotRequired[date]


DAY = date(2024, 2, 29)


@pytest.mark.parametrize(
    "kind, value, stored",
    [
        (date, DAY, "2024-02-29"),
        (Color, Color.RED, "red"),
        (Decimal | None, Decimal("1.50"), "1.50"),
        (int | float, 1, 1),
        (Annotated[list[date], Meta(title="days")], [DAY], ["2024-02-29"]),
        (dict[Color, set[date]], {Color.RED: {DAY}}, {"red": ["2024-02-29"]}),
        (dict[tuple[int, int], str], {(1, 2): "a"}, {(1, 2): "a"}),
        (tuple[int, date], (1, DAY), [1, "2024-02-29"]),
        (Point, Point(1, 2), [1, 2]),
        (Cat | Dog, Dog(DAY), {"type": "Dog", "born": "2024-02-29"}),
        (Note, {"text": "a"}, {"text": "a"}),
        # These break their annotation, so that part is left as it is.
        (list[date], [DAY, None, "soon"], ["2024-02-29", None, "soon"]),
        (Cat, "Tom", "Tom"),
    ],
)
def test_a_value_is_converted_to_its_stored_form_and_back(
    kind: Any, value: object, stored: object
) -> None:
    assert to_stored(value, inspect.type_info(kind), Origins()) == stored
    restored = from_stored(stored, inspect.type_info(kind), Origins())
    assert (restored, type(restored)) == (value, type(value))


def test_an_object_of_an_earlier_release_gets_the_current_class() -> None:
    earlier = msgspec.defstruct("Cat", [("born", date)])
    assert from_stored(earlier(DAY), inspect.type_info(Cat), Origins()) == Cat(DAY)


def test_post_init_must_not_change_a_stored_value() -> None:
    @dataclass
    class Name:
        text: str

        def __post_init__(self) -> None:
            self.text = self.text.upper()

    assert from_stored({"text": "ANN"}, inspect.type_info(Name), Origins()) == Name("ANN")
    with pytest.raises(ValueChanged, match=r"Name.__post_init__ changes the stored text"):
        from_stored({"text": "ann"}, inspect.type_info(Name), Origins())


@dataclass
class Diary:
    days: dict[str, list[date]] = field(default_factory=dict)

    @command
    def clear(self, context: Context) -> None:
        self.days.clear()


def test_an_export_turns_what_json_lacks_into_text() -> None:
    days: Any = {"a": [DAY, 1j], (1, 2): []}
    assert msgspec.json.decode(export_json(Diary(days))) == {
        "days": {"a": ["2024-02-29", "1j"], "(1, 2)": []}
    }


def test_a_state_machine_can_be_copied_with_a_value_that_cannot_be_stored() -> None:
    diary = Diary()
    machine = StateMachine(diary)
    days: Any = [DAY, 1j]
    diary.days["a"] = days
    copy = machine.copy().state
    assert copy == diary
    assert copy is not diary


async def test_a_member_names_a_state_that_cannot_be_exported() -> None:
    async with Node(KeyValue()) as node:
        items = node._machine.state.items
        del node._machine.state.items
        with pytest.raises(StateFailed, match="a state of KeyValue cannot be converted to JSON"):
            node.admin.export_json()
        node._machine.state.items = items
