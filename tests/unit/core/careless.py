"""A State with the slips of a careless author."""

from collections import deque
from collections.abc import Callable
from fractions import Fraction
from functools import cache
from typing import Any, ClassVar

from msgspec import Struct

from wraft.core import Context, Refused, command

WRONG_VALUES: dict[str, Callable[[], Any]] = {
    "None": lambda: None,
    "list": lambda: [1],
    "Fraction": lambda: Fraction(1, 3),
    "deque": lambda: deque([1]),
    "huge": lambda: 2**70,
    "surrogate": lambda: "\ud800",
    "object": object,
    "generator": lambda: (letter for letter in "ab"),
}
DEFAULTS = ["salt"]


class Item(Struct):
    text: str
    tags: list[str] = []


class Careless(Struct):
    STAPLES: ClassVar[dict[str, list[str]]] = {"kitchen": ["salt"]}
    items: list[Item] = []

    @command
    def add(self, context: Context, text: str, tags: list[str] | None = None) -> Item:
        if not text:
            raise Refused("It is empty.")
        self.items.append(Item(text, tags or []))
        return self.items[-1]

    @command
    def tag(self, context: Context, tag: str) -> None:
        self.items[-1].tags.append(tag)

    @command
    def remove_last(self, context: Context) -> None:
        self.items.pop()

    @command
    def slip(self, context: Context, kind: str) -> None:
        self.items.append(Item(WRONG_VALUES[kind]()))

    @command
    def share(self, context: Context, source: str) -> None:
        lists: dict[str, Any] = {
            "global": _defaults,
            "class": lambda: self.STAPLES["kitchen"],
            "cache": _cached,
        }
        self.items.append(Item(source, lists[source]()))


@cache
def _cached() -> list[str]:
    return ["salt"]


def _defaults() -> list[str]:
    return DEFAULTS


def texts(state: Careless) -> list[str]:
    return [item.text for item in state.items]
