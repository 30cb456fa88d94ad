"""Names and colours, and what this browser remembers of them."""

import pytest

from tests.fakes.localstorage import FakeArea
from wraft.web._shell.model.identity import (
    COLOURS,
    Profile,
    clean_name,
    css_colour,
    load_profile,
    save_profile,
)


def test_a_made_up_profile_is_remembered_until_the_person_chooses() -> None:
    area = FakeArea()
    first = load_profile(area)
    assert len(first.name.split()) == 2
    assert load_profile(area) == first
    chosen = Profile("Ada", 3, chosen=True, id=first.id)
    save_profile(area, chosen)
    assert load_profile(area) == chosen


@pytest.mark.parametrize("stored", ["", "{}", '{"name": " ", "colour": 1}', '{"name": 3}'])
def test_a_damaged_profile_is_replaced(stored: str) -> None:
    area = FakeArea()
    area.setItem("raft-person", stored)
    assert len(load_profile(area).name.split()) == 2


def test_a_name_lasts_until_the_page_is_closed_if_the_browser_refuses_to_store_it() -> None:
    class Full(FakeArea):
        def setItem(self, key: str, value: str, /) -> None:
            raise OSError("full")

    assert load_profile(Full()).name


@pytest.mark.parametrize(
    "text,name",
    [
        ("  Ada \n Lovelace ", "Ada Lovelace"),
        ("Ada\u202e\u0000\u200b", "Ada"),
        ("x" * 1000, "x" * 24),
        ("\u202e \u200d", ""),
        ("👩\u200d🚀", "👩\u200d🚀"),
    ],
)
def test_a_name_is_one_visible_line(text: str, name: str) -> None:
    assert clean_name(text) == name


def _luminance(colour: str) -> float:
    parts = [int(colour[start : start + 2], 16) / 255 for start in (1, 3, 5)]
    linear = [part / 12.92 if part < 0.04 else ((part + 0.055) / 1.055) ** 2.4 for part in parts]
    return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]


def test_each_colour_contrasts_with_white_text_and_with_a_dark_page() -> None:
    """The ratios that WCAG 2 asks for, 4.5 for text and 3 for other marks."""
    for number in range(len(COLOURS) + 1):
        light = _luminance(css_colour(number)) + 0.05
        assert 1.05 / light >= 4.5
        assert light / (_luminance("#26262b") + 0.05) >= 3
