"""A form gives its handler the types that it names, and `Visit` finds mistakes of a view."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime
from decimal import Decimal
from functools import partial
from typing import Annotated, Any

import pytest
from msgspec import Meta, Struct

from wraft.core import Context, command
from wraft.web import App, Room
from wraft.web import html as h
from wraft.web.testing import Visit, Window
from wraft.web.view import InvalidField, typed_fields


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
        (0, Annotated[int, Meta(ge=1)], ">= 1"),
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
        self.shares = {one: amount / len(people) for one in people}


def window_of(view: Callable[[Bill, Room[Bill]], h.Child]) -> Window[Bill]:
    return Visit(App(Bill, view)).open("Ann")


def test_a_form_fills_a_command_and_keeps_entries_that_do_not_fit() -> None:
    ann = window_of(
        lambda bill, room: h.form(
            h.input(name="amount", type="number", aria_label="Amount"),
            [h.input(name="people", type="checkbox", value=one, aria_label=one) for one in "abc"],
            h.button("Split"),
            [h.p(one, " ", share) for one, share in bill.shares.items()],
            on_submit=room.do.split,
        )
    )
    for label in ("c", "a", "Split"):
        ann.click(label)
    assert ann.refusals == ["Fill in this field."]
    ann.fill("Amount", "10.10")
    ann.click("Split")
    assert ann.text == "Split a 5.05 c 5.05"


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
