"""A command that stores a global works or fails clearly, and reading a global is cheap."""

import gc
import sys
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from types import SimpleNamespace
from typing import Any

import pytest
from msgspec import Struct

from wraft.core import CommandFailed, Context, Node, Refused, command
from wraft.core._protection import shared_globals as alias_guard
from wraft.core.errors import InvalidState, NondeterminismError
from wraft.testing import Replica, check_state


class Settings:
    inherited = ["milk"]  # noqa: RUF012 - the slip

    def __init__(self) -> None:
        self.items = ["milk"]


@cache
def cached() -> list[str]:
    return ["milk"]


settings, namespace = Settings(), SimpleNamespace(items=["milk"])
DEFAULTS, HIDDEN, NESTED = ["milk"], ["milk"], {"home": ["milk"]}
TABLE = [["milk"] for _ in range(600)]
SOURCES: dict[str, Any] = {
    "global": lambda: DEFAULTS,
    "object": lambda: settings.items,
    "class": lambda: settings.inherited,
    "namespace": lambda: namespace.items,
    "cache": cached,
    "new": lambda: ["milk"],
    "row": lambda: TABLE[300],
    "hidden": lambda: globals()["HIDDEN"],
}
FOUND = ["global", "object", "class", "namespace", "cache"]


class Lists(Struct):
    lists: dict[str, list[str]] = {}

    @command
    def start(self, context: Context, source: str, name: str = "home") -> None:
        self.lists[name] = SOURCES[source]()

    @command
    def add(self, context: Context, item: str, source: str = "new") -> list[str]:
        self.lists.setdefault("home", SOURCES[source]()).append(item)
        if not item:
            raise Refused("It is empty.")
        return self.lists["home"]

    @command
    def move(self, context: Context, source: str, giver: str, taker: str) -> None:
        self.lists[giver] = SOURCES[source]()
        self.lists[taker] = SOURCES[source]()
        self.lists[taker].append(self.lists[giver].pop())

    @command
    def reset(self, context: Context) -> None:
        self.lists = NESTED
        self.lists["home"].append("eggs")

    @command
    def look(self, context: Context, source: str, refuses: bool = False) -> list[str]:
        items: list[str] = SOURCES[source]()
        if refuses:
            raise Refused("No.")
        return items


@cache
def split(text: str) -> list[str]:
    return text.split()


class Sentences(Struct):
    words: list[str] = []

    @command
    def start(self, context: Context, text: str) -> None:
        self.words = split(text)

    @command
    def add(self, context: Context, word: str) -> list[str]:
        self.words.append(word)
        return self.words


@pytest.fixture(autouse=True)
def _fresh_globals() -> None:
    for source in SOURCES.values():
        source()[:] = ["milk"]
    cached.cache_clear()


def member() -> Replica[Lists]:
    return Replica(Lists(), check_seconds=None)


def assert_has_eggs_once(replica: Replica[Lists]) -> None:
    with pytest.raises(Refused):
        replica.propose(Lists.add(""))
    (restored := member()).machine.restore(replica.machine.snapshot())
    assert replica.state.lists["home"] == restored.state.lists["home"] == ["milk", "eggs"]


def start_many(replica: Replica[Lists]) -> None:
    for name in "home", *"abcdefghijklmnopqrst":
        replica.propose(Lists.start("new", name))


@pytest.mark.parametrize("source", [*FOUND, "row"])
@pytest.mark.parametrize("in_one_command", [False, True])
def test_a_stored_global_is_modified_once_and_only_in_the_state(
    source: str, in_one_command: bool
) -> None:
    replica = member()
    if not in_one_command:
        replica.propose(Lists.start(source))
    assert replica.propose(Lists.add("eggs", source)) == ["milk", "eggs"]
    assert_has_eggs_once(replica)
    assert SOURCES[source]() == ["milk"]


def test_a_refused_or_nested_change_does_not_stay_in_a_stored_global() -> None:
    with pytest.raises(Refused):
        (replica := member()).propose(Lists.add("", "global"))
    replica.propose(Lists.reset())
    assert_has_eggs_once(replica)
    assert DEFAULTS == NESTED["home"] == ["milk"]


@pytest.mark.parametrize("source", FOUND)
@pytest.mark.parametrize("names", [("x", "y"), ("home", "y"), ("home", "a")])
def test_a_command_that_stores_a_global_twice_fails(source: str, names: tuple[str, str]) -> None:
    start_many(replica := member())
    before = repr(replica.state)
    with pytest.raises(CommandFailed, match=r"move stores .* two places.*deepcopy"):
        replica.propose(Lists.move(source, *names))
    assert (repr(replica.state), SOURCES[source]()) == (before, ["milk"])
    replica.propose(Lists.add("eggs"))
    assert_has_eggs_once(replica)


def test_a_global_is_found_anywhere_in_the_state() -> None:
    start_many(replica := member())
    replica.propose(Lists.start("object"))
    replica.propose(Lists.add("eggs"))
    assert_has_eggs_once(replica)


def test_the_state_is_not_searched_for_a_result_a_traceback_or_a_new_item(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    start_many(replica := member())
    monkeypatch.delattr(alias_guard, "_held_elsewhere")
    assert replica.propose(Lists.look("global")) == ["milk"]
    with pytest.raises(Refused):
        replica.propose(Lists.look("global", refuses=True))
    replica.propose(Lists.start("global", "newest"))


def test_reading_a_row_does_not_count_the_whole_table(monkeypatch: pytest.MonkeyPatch) -> None:
    replica, counted = member(), list[None]()
    for _ in range(20):
        replica.propose(Lists.look("row"))

    def count(_value: object) -> int:
        counted.append(None)
        return 1

    monkeypatch.setattr(sys, "getrefcount", count)
    replica.propose(Lists.look("row"))
    assert 0 < len(counted) < len(TABLE)


def test_a_row_that_was_missed_but_not_modified_does_no_harm() -> None:
    start_many(replica := member())
    replica.propose(Lists.start("row"))
    replica.machine.snapshot()
    for _ in range(2):
        replica.propose(Lists.add("eggs"))
        assert_has_eggs_once(replica)
        replica.propose(Lists.start("row"))


@pytest.mark.parametrize("source", ["row", "hidden"])
def test_an_item_that_was_added_twice_reaches_no_snapshot(source: str) -> None:
    start_many(replica := member())
    replica.propose(Lists.start(source))
    replica.propose(Lists.add("eggs"))
    with suppress(Refused):
        replica.propose(Lists.add(""))
    for _ in range(2):
        with pytest.raises(ValueError, match=r"Lists.lists shares an object.*deepcopy"):
            replica.machine.snapshot()
        replica.propose(Lists.start("new"))
    assert "Lists.lists shares" in str(replica.machine.unstorable)


def test_an_item_that_was_added_twice_reaches_no_snapshot_of_the_next_release() -> None:
    start_many(replica := member())
    replica.propose(Lists.start("hidden"))
    replica.propose(Lists.add("eggs"))
    later = member().machine
    later.programs.active.take_over(replica.machine.programs.active, 1)
    with pytest.raises(ValueError, match=r"Lists.lists shares an object"):
        later.snapshot()


def test_a_cached_value_is_modified_once_after_the_cache_has_grown() -> None:
    replica = Replica(Sentences(), check_seconds=None)
    for number in range(9):
        replica.propose(Sentences.start(str(number)))
    for number in range(600):  # as queries would
        split(f"query {number}")
    replica.propose(Sentences.start("hello"))
    assert replica.propose(Sentences.add("world")) == ["hello", "world"]
    replica.machine.snapshot()


def test_the_suite_accepts_what_works_on_a_member() -> None:
    check_state(Lists, Lists.add("eggs", "global"), Lists.start("object"), Lists.add("eggs"))


@pytest.mark.parametrize(
    "source, error", [("row", "large global"), ("cache", "a cache"), ("hidden", "lists shares")]
)
def test_the_suite_rejects_what_a_member_may_miss(source: str, error: str) -> None:
    with pytest.raises(NondeterminismError, match=error):
        check_state(Lists, Lists.start(source))


def test_a_list_in_the_class_is_refused() -> None:
    @dataclass
    class Cart:
        items = []  # noqa: RUF012 - the slip

        def apply(self, command: str, context: Context) -> None:
            self.items.append(command)

    with pytest.raises(InvalidState, match=r"Cart.items belongs to the class"):
        Replica(Cart())


ROW = [0]


class Rows(Struct):
    rows: list[list[int]] = []

    @command
    def append(self) -> list[int]:
        self.rows.append(ROW)
        if gc.isenabled():
            gc.collect()  # as any allocation may
        self.rows[-1].append(1)
        return self.rows[-1]


async def test_a_garbage_collection_does_not_hide_a_stored_global() -> None:
    async with Node(Rows()) as node:
        for _ in range(5):
            garbage: list[object] = [ROW]
            garbage.append(garbage)
            del garbage
            assert await node.propose(Rows.append()) == [0, 1]
    assert (ROW, gc.isenabled()) == ([0], True)
