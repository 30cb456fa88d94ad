"""The part of the page's URL after "#": a step of a lesson, or a scene in a history."""

import re
from urllib.parse import parse_qsl

from msgspec import Struct

from visualization.lessons.catalogue import LESSONS
from visualization.simulation.actions import Timed, read_actions, write_actions


class Position(Struct, frozen=True):
    """A point in a history. Its time is not enough, because events can share a tick."""

    tick: int
    count: int
    """How many events have happened."""


class Address(Struct, frozen=True):
    """What to show: a lesson, or, if that is "", the history of a seed.

    :param actions: in a lesson, these replace its own, because the reader has interfered
    :param step: of the lesson, from 1
    :param position: None for the last action or, without actions, the step or the beginning
    """

    lesson: str = ""
    seed: int = 0
    actions: tuple[Timed, ...] = ()
    step: int = 1
    position: Position | None = None


def read_address(fragment: str) -> Address:
    """Parse a URL fragment. Invalid parts are ignored, and the default is the first lesson."""
    values = dict(parse_qsl(fragment.lstrip("#")))
    seed, lesson = values.get("seed", ""), values.get("lesson", "")
    numbers = {key: int(text) for key, text in values.items() if re.fullmatch(r"\d{1,12}", text)}
    actions = tuple(read_actions(values.get("do", "")))
    position = None
    if "at" in numbers and "event" in numbers:
        position = Position(numbers["at"], numbers["event"])
    if re.fullmatch(r"\d{1,99}", seed):
        return Address(seed=int(seed), actions=actions, position=position)
    if lesson not in LESSONS:
        return Address(next(iter(LESSONS)))
    return Address(lesson, actions=actions, step=numbers.get("step") or 1, position=position)


def write_address(address: Address) -> str:
    """Return the URL fragment that `read_address` parses."""
    fragment = f"#lesson={address.lesson}" if address.lesson else f"#seed={address.seed}"
    if address.step > 1:
        fragment += f"&step={address.step}"
    if address.actions:
        fragment += f"&do={write_actions(list(address.actions))}"
    if address.position is not None:
        fragment += f"&at={address.position.tick}&event={address.position.count}"
    return fragment
