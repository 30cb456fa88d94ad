"""A form reads numbers and files as its user means them, or says in plain words what to change."""

from __future__ import annotations

import random
import re
from datetime import date, datetime, time
from decimal import Decimal
from enum import Enum
from typing import Annotated, Any, Literal
from uuid import UUID

import pytest
from msgspec import Meta, Struct

from tests.unit.web.speaking import speaking
from wraft.core import Context, command
from wraft.web import App
from wraft.web import html as h
from wraft.web._i18n.catalogue import Catalogue
from wraft.web._view.field_errors import browser_error
from wraft.web._view.forms import MAX_FILE_BYTES, InvalidField, UnreadFiles, typed_fields
from wraft.web.testing import Visit


class Album(Struct):
    photos: list[bytes] = []

    @command
    def add(self, context: Context, photo: bytes, caption: str) -> None:
        self.photos.append(photo)


def submit(kind: object, *fields: h.Element, **typed: Any) -> object:
    """Fill the fields by their labels; return what the handler gets, or else the error."""
    got: list[object] = []

    def save(field: object) -> None:
        got.append(field)

    save.__annotations__ = {"field": kind}
    form = h.form(fields, h.button("Save"), on_submit=save)
    window = Visit(App(Album, lambda *_: form)).open("Ann")
    for label, value in typed.items():
        window.fill(label, value)
    window.click("Save")
    [outcome] = got + window.refusals
    return outcome


def field(label: str = "a", /, **attributes: object) -> h.Element:
    return h.input(name="field", aria_label=label, **attributes)


def enter(text: object, kind: object = Decimal, **attributes: object) -> object:
    return submit(kind, field(**attributes), a=text)


@pytest.mark.parametrize("kind", ["text", "number"])
@pytest.mark.parametrize(
    "page, browser, text, number",
    [
        ("de", "", "12,50", "12.50"),
        ("de", "", "12.50", "12.50"),
        ("de", "", "1,200", "1.200"),
        ("de", "", "0.200", "0.200"),
        ("de", "", "1.200,50", "1200.50"),
        ("de", "", "1,200.50", "1200.50"),
        ("de", "", "1.200.000", "1200000"),
        ("de", "", " \N{MINUS SIGN},5 ", "-0.5"),
        ("de", "", "1'200", "1200"),
        ("de", "", "1_000", "1000"),
        ("de", "", "1e3", "1E+3"),
        ("de-CH", "", "1.200", "1.200"),
        ("fr", "", "1\N{NARROW NO-BREAK SPACE}200,5", "1200.5"),
        ("en", "", "1.200", "1.200"),
        ("en", "", "12,50", "12.50"),
        ("en", "", "12,34,567", "1234567"),
        ("ar", "", "\u061c-\u0661\u066c\u0662\u0660\u0660\u066b\u0665", "-1200.5"),
        ("ja", "", "\uff11\uff12\uff0e\uff15", "12.5"),
        ("", "", "1.200", "1.200"),
        ("", "de", "12,50", "12.50"),
        ("", "de", "12.50", "12.50"),
    ],
)
def test_a_number_with_one_meaning_is_read(
    page: str, browser: str, text: str, number: str, kind: str
) -> None:
    with speaking(page, browser=browser):
        assert repr(enter(text, type=kind)) == repr(Decimal(number))


@pytest.mark.parametrize("kind", ["text", "number"])
@pytest.mark.parametrize(
    "page, browser, text, whole, fraction",
    [
        ("de", "", "1.200", "1200", "1,2"),
        ("de", "", "-1.234", "-1234", "-1,2340"),
        ("de", "", "1200.000", "1200000", "1200"),
        ("de", "en", "1,200", "1200", "1,2"),
        ("de", "en", "1.200", "1200", "1,2"),
        ("en", "", "1,200", "1200", "1.2"),
        ("", "de", "1.200", "1200", "1.2"),
    ],
)
def test_a_number_with_two_meanings_gets_advice_that_works(
    *, page: str, browser: str, text: str, whole: str, fraction: str, kind: str
) -> None:
    with speaking(page, browser=browser):
        advice = f"“{text}” can be read in two ways. Write {whole} or {fraction}."
        assert enter(text, type=kind) == advice
        assert enter(whole, type=kind) == Decimal(whole)
        assert enter(fraction, type=kind) == Decimal(whole) / 1000


@pytest.mark.parametrize(
    "text",
    ["12 50", "1,2,3", "1.20.000", "5.1.2027", "10²", "1½", "-", ",", "5-", "12 €", "nan", "1e999"],
)
def test_anything_else_is_not_a_number(text: str) -> None:
    with speaking("de"):
        assert enter(text) == "Enter a number, such as 2,5."


@pytest.mark.parametrize(
    "text, kind, expected",
    [
        ("1,5", float, 1.5),
        ("3", float, 3.0),
        ("1 200", int, 1200),
        ("9" * 30, int, int("9" * 30)),
        ("1,5", int, "Enter a whole number."),
        ("1.000", int, "“1.000” can be read in two ways. If you mean 1000, write it like that."),
        (" ", Decimal | None, None),
        (" ", Decimal, "Fill in this field."),
        ("1,5", Annotated[float, Meta(ge=1, title="x")] | None, 1.5),
        ("1,5", list[Decimal], [Decimal("1.5")]),
        ("all", int | Literal["all"], "all"),
        ("1.200", str, "1.200"),
    ],
)
def test_each_type_of_number_follows_the_page(text: str, kind: object, expected: object) -> None:
    with speaking("de"):
        assert repr(enter(text, kind)) == repr(expected)


def test_fields_that_share_a_name_fill_a_list() -> None:
    fields = field("a"), field("b")
    with speaking("de"):
        assert submit(list[float], *fields, a="1,5", b="2") == [1.5, 2]
        assert submit(list[float | None], *fields, b="2") == [None, 2]
        assert submit(list[float], *fields, b="2") == "Fill in this field."
        assert submit(float, *fields, a="1.200", b="2") == 2

        def save(field: list[float]) -> None: ...

        with pytest.raises(InvalidField) as error:
            typed_fields(save, {"field": {"each": ["1", "1.200", "3"]}})
        assert error.value.args[2] == 1, "the place of the field that shows the error"


@pytest.mark.parametrize("page, browser", [("de", ""), ("de", "en"), ("en", "de"), ("", "de")])
def test_a_number_from_the_view_comes_back_unchanged(page: str, browser: str) -> None:
    draw = random.Random(1).randrange
    numbers = [Decimal(draw(-(10**7), 10**7)).scaleb(draw(-9, 3)) for _ in range(10)]
    with speaking(page, browser=browser):
        for number in Decimal("1.200"), *numbers:
            for element in (
                field(value=number),
                field(value=number, type="number"),
                field(value=number, type="hidden"),
                field(value=number, type="radio", checked=True),
                h.select(h.option(number), name="field"),
            ):
                assert repr(submit(Decimal, element)) == repr(number)
        shown = field(value=Decimal("1200.50")).attributes["value"]
        assert shown == ("1200,50" if page == "de" else "1200.50")


def test_text_that_the_view_only_repeats_is_still_ambiguous() -> None:
    with speaking("de"):
        assert "two ways" in str(submit(Decimal, field(value="1.200")))


def test_a_number_field_keeps_its_limits_and_gives_numbers() -> None:
    with speaking("de"):
        limits = {"type": "number", "min": 0.5, "max": 9, "step": 0.25}
        assert enter("0,25", **limits) == "Enter 0,5 or more."
        assert enter("10", **limits) == "Enter 9 or less."
        assert str(enter("0,6", **limits)).endswith("are 0,50 and 0,75.")
        assert enter("0,75", Any, **limits) == 0.75
        assert enter("1,5", Any, type="number") == "Enter a whole number."
        got: list[object] = []
        element = field(type="number", on_input=got.append, on_change=got.append)
        window = Visit(App(Album, lambda *_: element)).open("Ann")
        window.fill("a", "12,50")
        window.fill("a", "1.200")
        assert got == [12.5, 12.5, None]
        assert "two ways" in window.refusals[0]


class Size(Enum):
    SMALL = "s"


class Shouting(Catalogue, frozen=True):
    """Translates every message into capitals."""

    def forms(self, context: str, message: str) -> tuple[str, ...]:
        return (re.sub(r"\{.*?}|.", lambda x: x[0] if len(x[0]) > 1 else x[0].upper(), message),)


@pytest.mark.parametrize(
    "text, kind, message",
    [
        ("0", Annotated[int, Meta(ge=1)], "Enter 1 or more."),
        ("0", Annotated[float, Meta(gt=0.5)] | None, "Enter more than 0.5."),
        ("9", Annotated[int, Meta(le=5)], "Enter 5 or less."),
        ("9", list[Annotated[int, Meta(lt=5)]], "Enter less than 5."),
        ("7", Annotated[int, Meta(multiple_of=5)], "are 5 and 10."),
        ("a", Annotated[str, Meta(min_length=2)], "Enter at least 2 characters."),
        ("ab", Annotated[str, Meta(max_length=1)], "Enter at most 1 character."),
        ("", Annotated[str, Meta(min_length=1)], "Fill in this field."),
        ("a", Annotated[list[str], Meta(min_length=2)], "Choose at least 2 items."),
        ("a", Annotated[str, Meta(pattern="^b")], "This is not in the expected format."),
        ("a", UUID, "This is not in the expected format."),
        ("a", date, "Enter a date, such as 2030-12-31."),
        ("a", time, "Enter a time, such as 14:30."),
        ("a", datetime, "Enter a date and a time, such as 2030-12-31T14:30."),
        ("a", Size, "Choose one of the options."),
        ("a", Literal["b"], "Choose one of the options."),
    ],
)
def test_an_error_is_plain_and_wholly_translated(text: str, kind: object, message: str) -> None:
    assert str(enter(text, kind)).endswith(message)
    with speaking("en", shell=Shouting()):
        assert str(enter(text, kind)).isupper()


@pytest.mark.parametrize(
    "error, kind, message",
    [
        ("valueMissing", "text", "Fill in this field."),
        ("valueMissing", "file", "Choose a file."),
        ("rangeUnderflow", "date", "Enter 05.01.2027 or later."),
        ("patternMismatch", "text", "This is not in the expected format. Two letters"),
    ],
)
def test_the_browsers_errors_are_reworded(error: str, kind: str, message: str) -> None:
    invalid = {"error": error, "type": kind, "min": "2027-01-05", "title": "Two letters"}
    with speaking("de"):
        assert browser_error(invalid) == message


@pytest.mark.parametrize(
    "chosen, kind, expected",
    [
        (b"\xff\x00", bytes, b"\xff\x00"),
        (b"", bytes | None, b""),
        ([], bytes | None, None),
        ([], bytes, "Choose a file."),
        ([], list[bytes], []),
        ([b"a", b""], list[bytes], [b"a", b""]),
        ([b"a", b"b"], bytes, "Choose only one file."),
        (b"a" * 501, Annotated[bytes, Meta(max_length=500)], "of up to 0.5 kB."),
        ([bytes(200_000)] * 2, list[bytes], "Together they can have up to 250 kB."),
    ],
    ids=lambda value: repr(value)[:20],
)
def test_a_file_field_gives_bytes(chosen: object, kind: object, expected: object) -> None:
    outcome = enter(chosen, kind, type="file")
    assert str(outcome).endswith(expected) if isinstance(expected, str) else outcome == expected


def test_the_largest_file_fits_into_a_command() -> None:
    def view(_: Album, room: Any) -> h.Element:
        photo = h.input(type="file", name="photo", aria_label="Photo")
        caption = h.input(name="caption", value="x" * 10_000)
        return h.form(photo, caption, h.button("Add"), on_submit=room.do.add)

    ann = Visit(App(Album, view)).open("Ann")
    for size in MAX_FILE_BYTES + 1, MAX_FILE_BYTES:
        ann.fill("Photo", bytes(size))
        ann.click("Add")
    assert ann.refusals == ["This file is too large. Choose one of up to 250 kB."]
    assert ann.room.state.photos == [bytes(MAX_FILE_BYTES)]


def test_a_file_is_read_only_if_it_is_needed_and_fits() -> None:
    def save(name: str = "", photo: bytes = b"none") -> None: ...

    def chosen(**file: object) -> dict[str, object]:
        return {"files": [file] if file else [], "text": "a.png"}

    assert typed_fields(save, {"name": chosen(size=10**10), "photo": chosen()}) == {"name": "a.png"}
    with pytest.raises(UnreadFiles):
        typed_fields(save, {"photo": chosen(size=1)})
    with pytest.raises(InvalidField, match="too large"):
        typed_fields(save, {"photo": chosen(size=10**10)})
    with pytest.raises(InvalidField, match="cannot be read"):
        typed_fields(save, {"photo": chosen(size=1, data=None)})
