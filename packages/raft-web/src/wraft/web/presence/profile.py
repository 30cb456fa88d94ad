"""A person's name and colour. This browser remembers them for all clusters."""

from __future__ import annotations

import secrets
import unicodedata
from typing import TYPE_CHECKING, Final

import msgspec

from wraft.transport.common.decoding import JsonDecoder

if TYPE_CHECKING:
    from wraft.storage.localstorage import Area

MAX_NAME: Final = 24
"""The length of a name in characters."""

COLOURS: Final = {
    "Red": "#d13b48",
    "Orange": "#bb551b",
    "Ochre": "#926d10",
    "Green": "#2c8349",
    "Teal": "#208080",
    "Blue": "#2a74c8",
    "Violet": "#855ec9",
    "Pink": "#c63c8d",
}
"""Each has a contrast of 4.7 to white text, and of 3.2 to a dark page."""

_KEY: Final = "raft-person"
_JOINER: Final = "\u200d"  # within emojis

# For people who have not chosen a name: 840 friendly ones, like "Quiet Otter".
_ADJECTIVES: Final = """
Brave Bright Calm Cheerful Clever Cosy Curious Daring Eager Gentle Happy Honest Jolly Kind Lively
Lucky Merry Mighty Nimble Patient Proud Quick Quiet Sunny Swift Tidy Wise Witty
"""
_ANIMALS: Final = """
Badger Bear Beaver Crane Deer Dolphin Falcon Finch Fox Hare Hedgehog Heron Kestrel Koala Lark Lynx
Mole Otter Owl Panda Penguin Puffin Robin Seal Sparrow Squirrel Swan Turtle Whale Wren
"""


class Profile(msgspec.Struct, frozen=True):
    """How a person appears. `colour` is an index of `COLOURS`."""

    name: str
    colour: int
    chosen: bool = False  # by the person, not made up


def css_colour(colour: int) -> str:
    """Return one of `COLOURS` by its index. A newer version may have more."""
    return list(COLOURS.values())[colour % len(COLOURS)]


def clean_name(text: str) -> str:
    """Return a text in one line, without invisible characters, with at most `MAX_NAME` ones.

    Some invisible characters would turn the text around them.
    """
    visible = (
        " " if each.isspace() else each
        for each in text[: 10 * MAX_NAME]
        if each.isspace() or each == _JOINER or unicodedata.category(each)[0] != "C"
    )
    return " ".join("".join(visible).split())[:MAX_NAME].strip(f" {_JOINER}")


def initials(name: str) -> str:
    """Return one or two letters for a name: "QO" for "Quiet Otter"."""
    words = name.split()
    letters = [words[0][0], words[-1][0]] if len(words) > 1 else [name[:1]]
    return "".join(letters).upper()


def load_profile(area: Area) -> Profile:
    """Return this browser's profile. If there is none, make one up and remember it."""
    stored = area.getItem(_KEY)
    if isinstance(stored, str):
        try:
            profile = JsonDecoder(Profile).decode(stored)
        except msgspec.DecodeError:
            pass
        else:
            if name := clean_name(profile.name):
                return Profile(name, profile.colour % len(COLOURS), profile.chosen)
    name = f"{secrets.choice(_ADJECTIVES.split())} {secrets.choice(_ANIMALS.split())}"
    profile = Profile(name, secrets.randbelow(len(COLOURS)))
    save_profile(area, profile)
    return profile


def save_profile(area: Area, profile: Profile) -> None:
    """Remember a profile. If the browser refuses, it lasts until the page is closed."""
    try:
        area.setItem(_KEY, msgspec.json.encode(profile).decode())
    except Exception:  # noqa: BLE001  JsException exists only inside Pyodide; the name is no loss
        return
