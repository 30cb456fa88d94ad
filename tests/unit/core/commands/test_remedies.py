"""Following an error's advice literally is enough, and one error has all the advice."""

import re
import sys
from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest
from msgspec import Struct

from tests.unit.core.test_releasing import author
from wraft.core import NEW_ID, CommandFailed, Context, Node, command
from wraft.core.errors import InvalidState
from wraft.testing import Replica

__all__ = ["author"]

HEAD = """
from collections import deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from typing import Annotated, Any, NamedTuple, Self
from uuid import UUID, uuid7
from msgspec import Meta, Struct
from wraft.core import NEW_ID, Context, command

type Json = int | list[Json]
type Tree[T] = T | list[Tree[T]]
type Pair[T] = tuple[T, T]
type Positive = Annotated[int, Meta(gt=0)]

@dataclass
class Cash:
    cents: int

@dataclass
class Card:
    number: str

@dataclass(frozen=True)
class Open: ...

@dataclass(frozen=True)
class Shut: ...

class Shop(Struct):
    corners: Pair[Pair[int]] | None = None

    @command
    def clear(self) -> None: ...
"""
TAGGED = {
    "@dataclass\nclass Cash:": "class Cash(Struct, tag=True):",
    "@dataclass\nclass Card:": "class Card(Struct, tag=True):",
}
MISTAKES = {
    "data: Json = 0": (
        "Shop.data .* alias Json contains itself. Write `type Json = Any`",
        {"type Json = int | list[Json]": "type Json = Any"},
    ),
    "tree: list[Tree[str]] = []": (
        "Shop.tree .* Write `type Tree = Any` and use it without",
        {"type Tree[T] = T | list[Tree[T]]": "type Tree = Any", "Tree[str]": "Tree"},
    ),
    "@command\n    def move(self, to: tuple[int, int] | Annotated[int, Meta(gt=0)]) -> None: ...": (
        "parameter to .* msgspec crashes .* Remove the Meta",
        {"| Annotated[int, Meta(gt=0)])": "| int)"},
    ),
    "@command\n    def grow(self) -> list[Pair[int] | Positive]: ...": (
        "result of .*grow .* Remove the Meta",
        {"| Positive]": "| int]"},
    ),
    "@command\n    def buy(self, count: int, /) -> None: ...": (
        "buy has a positional-only parameter.* remove `/`",
        {", /)": ")"},
    ),
    "paid: list[Cash | Card] = []": (r"Shop.paid .* `class Cash\(Struct, tag=True\)`", TAGGED),
    "@command\n    def pay(self, how: Cash | Card) -> None: ...": (
        "parameter how .* a tag",
        TAGGED,
    ),
    "door: Open | Shut = Open()": (
        r"Shop.door .* `class Open\(Struct, tag=True, frozen=True\)`",
        {
            "@dataclass(frozen=True)\nclass Open:": "class Open(Struct, tag=True, frozen=True):",
            "@dataclass(frozen=True)\nclass Shut:": "class Shut(Struct, tag=True, frozen=True):",
        },
    ),
    "@command\n    def invite(self, guests: Iterable[str] = ()) -> None: ...": (
        "parameter guests .* use a Sequence",
        {"Iterable[str]": "Sequence[str]"},
    ),
    "@command\n    def reset(self) -> Self: ...": (
        "reset is Self.* return None",
        {"-> Self": "-> None"},
    ),
    "branches: list[Self] = []": ("branches uses Self.* write Shop", {"[Self]": "[Shop]"}),
    "due: str | date = ''": ("Shop.due .* Use one type", {"str | date": "str"}),
    "@command\n    def add(self) -> UUID:\n        return uuid7()": (
        "uuid7.* `id: UUID = NEW_ID`",
        {"add(self)": "add(self, id: UUID = NEW_ID)", "return uuid7()": "return id"},
    ),
    "price: Decimal = 0": (r"price .* write Decimal\('0'\)", {"= 0\n": "= Decimal('0')\n"}),
    "stock: Positive = 1": ("Shop.stock .* without Meta", {"stock: Positive": "stock: int"}),
    "queue: deque[int] = []": ("Shop.queue .* use a list", {"deque[int]": "list[int]"}),
    "owner: Nobody = None": (
        "Shop.owner .* at the top level",
        {"class Shop": "type Nobody = str | None\nclass Shop"},
    ),
}


@pytest.mark.parametrize("mistakes", [*([mistake] for mistake in MISTAKES), list(MISTAKES)[1:]])
def test_one_round_of_advice_is_enough(author, mistakes):
    source = HEAD + "".join(f"    {mistake}\n" for mistake in mistakes)
    with pytest.raises(InvalidState) as refusal:
        Node(author.load(source)())
    _, *problems = str(refusal.value).splitlines()
    assert len(problems) == len(mistakes), problems
    for advice, edits in map(MISTAKES.get, mistakes):
        assert any(re.search(rf"generated_shop\.py:\d+: .*{advice}", line) for line in problems)
        for old, new in edits.items():
            source = source.replace(old, new)
    Node(author.load(source)())


@pytest.mark.skipif(sys.version_info < (3, 15), reason="it has no sentinel")
def test_a_struct_without_fields_replaces_a_sentinel(author):
    source = f"""KEEP = sentinel("KEEP"){HEAD}
    @command
    def move(self, day: date | None | KEEP = KEEP) -> bool:
        return day == KEEP
"""
    with pytest.raises(InvalidState, match=r"sentinel KEEP.* `class Unset\(Struct, frozen=True"):
        Node(author.load(source)())
    unset = "from msgspec import Struct\nclass Unset(Struct, frozen=True): ...\nKEEP = Unset()"
    source = source.replace('KEEP = sentinel("KEEP")', unset).replace("| KEEP", "| Unset")
    shop = author.load(source)
    assert [Replica(shop()).propose(call) for call in (shop.move(), shop.move(None))] == [1, 0]


def test_a_state_with_its_own_snapshot_may_have_any_annotation(author):
    members = """
    data: Json = 0
    to: tuple[int, int] | Positive = 1
    def snapshot(self) -> bytes: return b""
    def restore(self, data: bytes) -> None: ...
"""
    shop = author.load(HEAD + members)
    assert Replica(shop()).propose(shop.clear()) is None


class Diary(Struct):
    done: dict[UUID, float] = {}

    @command
    def note(self, context: Context, id: UUID = NEW_ID) -> UUID:  # noqa: A002
        self.done[id] = context.now
        return id

    @command
    def note_twice(self, context: Context) -> None:
        self.note(context)
        self.note(context)

    @command
    def plan(self, context: Context, when: datetime) -> None:
        context.call_at(when, Diary.note)

    @command
    def confuse(self, context: Context) -> None:
        context.call_at(timedelta(days=1), Diary.note)

    @command
    def postpone(self, context: Context, delay: timedelta) -> None:
        context.call_later(delay, Diary.note)


def test_a_new_id_can_be_a_uuid():
    diary = Replica(Diary())
    first = diary.propose(Diary.note())
    diary.propose(Diary.note_twice())  # The checks compare the ids that each copy draws.
    assert [key.version for key in diary.state.done] == [7, 7, 7]
    assert [key == first for key in diary.state.done] == [True, False, False]
    assert list(diary.state.done)[-1].time == diary.now * 1000


def test_a_timer_takes_a_datetime_or_a_timedelta():
    start = (diary := Replica(Diary())).now
    diary.propose(Diary.plan(datetime.fromtimestamp(start + 60, UTC)))
    diary.propose(Diary.postpone(timedelta(minutes=2)))
    diary.advance(3600)
    assert [time - start for time in diary.state.done.values()] == [60, 120]


def test_a_timer_for_a_duration_names_call_later():
    with pytest.raises(CommandFailed, match="use call_later"):
        Replica(Diary()).propose(Diary.confuse())


def test_a_timer_needs_a_time_zone():
    diary, naive = Replica(Diary()), datetime(2030, 1, 1)  # noqa: DTZ001
    with pytest.raises(CommandFailed, match=r"\.replace\(tzinfo=UTC\)"):
        diary.propose(Diary.plan(naive))
    diary.propose(Diary.plan(naive.replace(tzinfo=UTC)))
    assert diary.deadline == naive.replace(tzinfo=UTC).timestamp()
