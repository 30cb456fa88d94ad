"""Equal states have equal digests, wherever and however they were made. Others have not."""

import subprocess
import sys
from collections import OrderedDict
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta, timezone
from enum import Enum, StrEnum
from math import inf, nan
from types import GenericAlias
from typing import Any, Literal
from zlib import crc32

import pytest
from msgspec import UNSET, Struct, UnsetType, defstruct
from msgspec.structs import asdict

from wraft.core import Context, command
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values.digest import digest_of
from wraft.core._values.equality import encode_canonical


class Cat(Struct, frozen=True, tag=True):
    name: str


class Dog(Struct, frozen=True, tag=True):
    name: str


class Side(StrEnum):
    LEFT = "left"


class Sparse(Struct, omit_defaults=True):
    text: str = "the default"


@dataclass
class Box:
    weight: float = 0.0
    labels: set[str] = field(default_factory=set)


class Everything(Struct):
    tags: set[str] = set()
    groups: set[frozenset[str]] = set()
    pets: set[Cat | Dog] = set()
    row: list[Cat | Dog] = []
    total: float = 0.0
    by_name: dict[str, int] = {}
    by_place: dict[tuple[int, int], float] = {}
    boxes: list[Box] = []
    sparse: Sparse | None = None
    at: datetime | None = None
    maybe: int | UnsetType = UNSET

    @command
    def remind(self, context: Context, when: float, tags: list[str]) -> None:
        context.call_at(when, Everything.tag, set(tags))

    @command
    def tag(self, context: Context, tags: set[str]) -> None:
        self.tags |= tags


NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)
WORDS = [f"word {number}" for number in range(50)]


def example() -> Everything:
    return Everything(
        tags=set(WORDS),
        groups={frozenset(WORDS[start : start + 3]) for start in range(9)},
        pets={Cat("a"), Dog("a"), Dog("ä")},
        row=[Cat("a"), Cat("b")],
        total=0.1 + 0.2,
        by_name=dict.fromkeys(WORDS, 1),
        by_place={(1, 2): 3, (0, 5): inf - inf},
        boxes=[Box(2, set(WORDS))],
        at=NOON,
    )


def value(**fields: Any) -> bytes:
    return digest_of(Everything(**fields)).value


def test_the_digest_is_the_same_in_every_python() -> None:
    """This file also runs in Pyodide."""
    digest = digest_of(example())
    assert digest.value.hex() == "b4a7e6b2f561883ac146a12570df17d9"
    # A replay finds the recorded parts by their names.
    assert crc32(" ".join(digest.parts).encode()) == 2_411_075_307


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "emscripten", reason="it has no processes")
@pytest.mark.parametrize("seed", ["1", "2"])
def test_the_seed_of_hashes_does_not_matter(seed: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONHASHSEED", seed)
    code = f"import {__name__} as test; test.test_the_digest_is_the_same_in_every_python()"
    subprocess.run([sys.executable, "-c", code], check=True)


def test_a_restored_state_has_the_digest_of_the_original() -> None:
    class More(Everything):
        sizes: set[float] = set()

    original = StateMachine(More(**asdict(example()), sizes={1}))  # It is restored as 1.0.
    restored = StateMachine(More())
    restored.restore(original.snapshot())
    assert restored.snapshot() != original.snapshot()
    assert restored.digest() == original.digest()


@pytest.mark.parametrize(
    "name, one, other",
    [
        ("total", 1, 1.0),
        ("total", 0.0, -0.0),
        ("total", nan, -nan),
        ("by_name", {"a": 1, "b": 2}, OrderedDict(a=1, b=2)),
        ("by_place", {(1, 1): 1, (2, 2): 2}, {(1, 1): 1.0, (2, 2): 2.0}),
        ("by_name", {Side.LEFT: 1, "right side": 2, "z": 3}, {"left": 1, "right side": 2, "z": 3}),
        ("sparse", Sparse(), Sparse("THE DEFAULT".lower())),
        ("at", NOON, NOON.astimezone(timezone(timedelta(hours=2)))),
    ],
)
def test_equal_values_have_one_digest(name: str, one: object, other: object) -> None:
    assert value(**{name: one}) == value(**{name: other})


@pytest.mark.parametrize(
    "name, one, other",
    [
        ("total", 0.3, 0.1 + 0.2),
        ("tags", {"ab", "c"}, {"a", "bc"}),
        ("pets", {Cat("a")}, {Dog("a")}),
        ("by_name", {"a": 1, "b": 2}, {"a": 2, "b": 1}),
        ("by_name", {"a": 1, "b": 1}, {"b": 1, "a": 1}),
        ("boxes", [Box(1), Box(2)], [Box(2), Box(1)]),
        ("row", [Cat("a"), Cat("b")], [Dog("a"), Dog("b")]),
        ("row", [Cat("a"), Cat("b")], [Cat("b"), Cat("a")]),
        ("maybe", UNSET, 0),
    ],
)
def test_other_values_have_other_digests(name: str, one: object, other: object) -> None:
    assert value(**{name: one}) != value(**{name: other})


def test_timers_and_the_time_count() -> None:
    def digest(now: float, when: float, *tags: str) -> bytes:
        machine = StateMachine(Everything())
        data = machine.codec.encode_command(Everything.remind(when, list(tags)))
        machine.apply(encode_session_commands(SessionCommands("a", 1, 1, (data,))), now)
        return machine.digest().value

    assert digest(1, 9, *WORDS) == digest(1, 9, *reversed(WORDS))
    assert len({digest(1, 9, "a"), digest(2, 9, "a"), digest(1, 8, "a"), digest(1, 9, "b")}) == 4


def test_programs_with_wider_scalars_or_more_commands_have_the_same_digest() -> None:
    def digest(kind: Any, commands: Any, count: int = 1) -> bytes:
        item: Any = defstruct("Item", [("count", kind)])
        state = defstruct("State", [("items", list[item])])([item(count)])
        return digest_of(state, commands=commands, timers=[Fish(2)]).value

    assert digest(int, Fish) == digest(int | None, Fish) == digest(int, Fish | Cat)
    assert digest(int, Fish) != digest(int | None, Fish | Cat, count=2)


def differing_parts(*programs: tuple[Any, object]) -> set[str]:
    """Return what a replay would report of two States with one field, of this type and value."""
    states = [defstruct("Zoo", [("field", kind)])(value) for kind, value in programs]
    one, other = (digest_of(state).parts for state in states)
    return {name.split()[0] for name in one.keys() & other.keys() if one[name] != other[name]}


class Fish(Struct, tag="fish"):
    fins: int


class NamedFish(Struct, tag="fish"):
    fins: int
    name: str = ""


@pytest.mark.parametrize("fins, differing", [(1, set()), (2, {"field"})])
@pytest.mark.parametrize("other", [None, Cat])
def test_a_new_field_in_a_union_leaves_the_others_compared(
    other: Any, fins: int, differing: set[str]
) -> None:
    old = GenericAlias(list, Fish | other), [Fish(1)]
    new = GenericAlias(list, NamedFish | other), [NamedFish(fins)]
    assert differing_parts(old, new) == differing


@pytest.mark.parametrize(
    "old, new",
    [
        ((Literal["new", "done"], "done"), (Literal["new", "closed"], "closed")),
        ((Enum("Old", {"A": "a"}), "a"), (Enum("New", {"A": "b"}), "b")),
        ((list[Fish | None], [Fish(1), Fish(2)]), (list[Fish | int], [Fish(1), 2])),
    ],
)
def test_a_field_whose_type_has_changed_may_be_migrated(old: Any, new: Any) -> None:
    assert not differing_parts(old, new)


def test_equal_dataclasses_have_one_encoding() -> None:
    @dataclass
    class Scores:
        points: set[float]

    assert encode_canonical(Scores({0, 8})) == encode_canonical(Scores({8.0, 0.0}))
    assert encode_canonical(Scores({0, 8})) != encode_canonical(Scores({0, 9}))
