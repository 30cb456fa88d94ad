"""A form gives its handler the types that it names, and `Visit` finds mistakes of a view."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import partial
from typing import Annotated, Any
from uuid import UUID

import pytest
from msgspec import Meta, Struct

from wraft.core import Context, TooLarge, command
from wraft.web import App, Room
from wraft.web import html as h
from wraft.web._view.forms import InvalidField, typed_fields
from wraft.web.testing import Visit, Window


def converted(value: object, kind: object) -> object:
    def handler(other: object, field: object) -> None: ...

    handler.__annotations__ = {"other": "OnlyForTypeCheckers", "field": kind}
    return typed_fields(partial(handler, 1), {"field": value})["field"]


@pytest.mark.parametrize(
    "value, kind, expected",
    [
        ("3", int, 3),
        (10.1, "Decimal", Decimal("10.1")),
        (3, str, "3"),
        (None, str, ""),
        ("", int | None, None),
        ("", str | None, ""),
        ("10:30", str, "10:30"),
        ("2026-01-02T10:30", datetime, datetime.fromisoformat("2026-01-02T10:30")),
        (["1", "2"], set[int], {1, 2}),
        ("3", object, "3"),
    ],
)
def test_a_field_gets_the_type_of_its_parameter(value: object, kind: Any, expected: Any) -> None:
    assert repr(converted(value, kind)) == repr(expected)


@pytest.mark.parametrize(
    "value, kind, advice",
    [
        (None, int, "Fill in"),
        (2.5, int | None, "a whole number"),
        ("3,50", Decimal, "a number"),
        ("NaN", Decimal, "a number"),
        ("inf", float, "a number"),
        (0, Annotated[int, Meta(ge=1)], "1 or more"),
    ],
)
def test_a_person_learns_what_to_enter(value: object, kind: object, advice: str) -> None:
    with pytest.raises(InvalidField, match=advice):
        converted(value, kind)


def test_checkboxes_without_values_are_the_mistake_of_the_app() -> None:
    with pytest.raises(TypeError, match="Checkboxes with value="):
        converted(True, list[str])


class Bill(Struct):
    shares: dict[str, Decimal] = {}

    @command
    def split(self, context: Context, amount: Decimal, people: list[str]) -> None:
        self.shares = {person: amount / len(people) for person in people}


def window_of(view: Callable[[Bill, Room[Bill]], h.Child]) -> Window[Bill]:
    return Visit(App(Bill, view)).open("Ann")


def test_a_form_fills_a_command_and_keeps_entries_that_do_not_fit() -> None:
    ann = window_of(
        lambda bill, room: h.form(
            h.input(name="amount", type="number", aria_label="Amount"),
            [
                h.input(name="people", type="checkbox", value=name, aria_label=name)
                for name in "abc"
            ],
            h.button("Split"),
            [h.p(name, " ", share) for name, share in bill.shares.items()],
            on_submit=room.do.split,
        )
    )
    for label in ("c", "a", "Split"):
        ann.click(label)
    assert ann.refusals == ["Fill in this field."]
    ann.fill("Amount", "10.10")
    ann.click("Split")
    assert ann.text == "Split a 5.05 c 5.05"


def test_a_select_gives_the_value_of_an_option_that_exists() -> None:
    chosen: list[str] = []

    def choose(size: str) -> None:
        chosen.append(size)

    options = [
        h.option("Small", value="s"),
        h.option("Medium", value="m", selected=True),
        h.option("Large", value="l", disabled=True),
    ]
    select = h.select(options, name="size", aria_label="Size")
    ann = window_of(lambda *_: h.form(select, h.button("Order"), on_submit=choose))
    ann.click("Order")
    for choice in "Small", "s":
        ann.fill("Size", choice)
        ann.click("Order")
    assert chosen == ["m", "s", "s"]
    for choice in "Huge", "Large":
        with pytest.raises(LookupError, match="not an enabled option"):
            ann.fill("Size", choice)


def test_a_visit_refuses_a_command_that_is_too_large_for_a_page() -> None:
    ann = window_of(
        lambda _, room: h.input(
            aria_label="Name", on_change=lambda name: room.do.split(Decimal(1), [name])
        )
    )
    with pytest.raises(TooLarge):
        ann.fill("Name", "x" * 300_000)
    assert not ann.room.state.shares


@pytest.mark.parametrize(
    "element, advice",
    [
        (h.ul(h.li(h.input()) for _ in "ab"), "has a field, but no key"),
        (h.ul(h.li(key=1) for _ in "ab"), "Two <li> have the key '1'"),
        (h.a("Go", href="#/sums"), r"room.link\('/sums'\)"),
        (h.button("Go", on_click=lambda: Bill.split(Decimal(1), [])), "use room.do.split"),
    ],
)
def test_a_mistake_that_would_be_silent_is_named(element: h.Element, advice: str) -> None:
    with pytest.raises((LookupError, TypeError, ValueError), match=advice):
        window_of(lambda *_: element).click("Go")


class Size(Enum):
    SMALL = "s"
    LARGE = "l"


class Colour(str, Enum):  # noqa: UP042  (its `str()` is not its value)
    RED = "red"


@pytest.mark.parametrize(
    "value, kind, attributes",
    [
        (date(26, 1, 2), date, {"type": "date"}),
        (None, date | None, {"type": "date"}),
        (time(9, 30), time, {"type": "time"}),
        (time(9, 30, 5, 250_000), time, {"type": "time", "step": "0.001"}),
        (datetime.fromisoformat("2026-01-02T09:30"), datetime, {"type": "datetime-local"}),
        (datetime(2026, 1, 2, 9, 30, 5, 7, UTC), datetime, {"type": "hidden"}),
        (timedelta(minutes=90), timedelta, {}),
        (Decimal("2.5"), Decimal, {"type": "number"}),
        (UUID(int=7), UUID, {}),
        (Size.LARGE, Size, {}),
        (Colour.RED, Colour, {}),
        ([Size.LARGE], list[Size], {"multiple": True}),
        (set(), set[Size], {"multiple": True}),
    ],
)
def test_what_a_form_gives_can_be_given_back(
    value: object, kind: object, attributes: dict[str, object]
) -> None:
    got: list[object] = []

    def save(field: object) -> None:
        got.append(field)

    save.__annotations__ = {"field": kind}
    options = [h.option(size, value=size) for size in Size]
    make = partial(h.select, options) if "multiple" in attributes else h.input
    field = make(name="field", value=value, **attributes)
    window_of(lambda *_: h.form(field, h.button("Save"), on_submit=save)).click("Save")
    assert got == [value]


def test_a_time_field_gets_only_what_a_browser_accepts() -> None:
    now = datetime(2026, 1, 2, 9, 30, 5, 123_456, UTC)
    assert h.input(type="datetime-local", min=now).attributes["min"] == "2026-01-02T09:30"
    assert h.input(type="time", step=1, max=time(9, 30, 5)).attributes["max"] == "09:30:05"


def test_dates_and_enums_are_shown_as_children() -> None:
    page = h.p(date(2026, 1, 2), " ", time(9, 30), " ", Size.SMALL, " ", Colour.RED)
    assert window_of(lambda *_: page).text == "2026-01-02 09:30:00 s red"


@pytest.mark.parametrize("header", ["", "from __future__ import annotations"])
def test_a_type_that_only_type_checkers_import_affects_only_its_own_field(header: str) -> None:
    source = "def order(pairs: int, room: Room | None = None, price: Decimal = 0) -> Room: ..."
    exec(compile(f"{header}\n{source}", "", "exec", dont_inherit=True), module := {})
    assert typed_fields(module["order"], {"pairs": "21"}) == {"pairs": 21}
    with pytest.raises(TypeError, match=r"field price .* not under TYPE_CHECKING"):
        typed_fields(module["order"], {"price": "21"})
