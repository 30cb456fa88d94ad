"""One error lists all mistakes in a State's class, and every way of running it agrees."""

import pickle
import re
import sqlite3
from collections import Counter, defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any, Generic, TypeVar
from uuid import uuid4

import pytest
from msgspec import Struct, field

from wraft.core import NEW_ID, Context, Node, Refused, command, is_call, query
from wraft.core.errors import InvalidConfig, InvalidState
from wraft.node import Member
from wraft.testing import Replica, check_state
from wraft.transport.common import new_key

LINES = Path(__file__).read_text().splitlines()


class UntypedMap:  # class UntypedMap(Struct)
    def __init__(self) -> None:
        self.data: Any = {}

    @command
    def insert(self, key, value):  # type: ignore[no-untyped-def]  # annotate its parameter key
        self.data[key] = value

    @query
    def show(self):  # type: ignore[no-untyped-def]  # annotate its result
        return self.data


class Point:
    pass


@dataclass
class Job:
    history: deque[str]  # use a list
    place: Point  # make Point a msgspec.Struct


class Scheduler(Struct):
    jobs: dict[str, list[Job]] = {}
    queues: dict[str, deque[int]] = {}  # use a list
    counts: Counter[str] = field(default_factory=Counter)  # use a dict
    groups: defaultdict[str, int] | None = None  # use a dict
    cache = {}  # type: ignore[var-annotated]  # belongs to the class

    @command
    async def take(self) -> None: ...  # without async

    @command
    def put(self, places: list[Point]) -> None: ...  # make Point a msgspec.Struct

    @query
    def mine(self, context: Context) -> int:  # remove context
        return 0


class Cat(Struct):
    pass


class Dog(Struct):
    pass


class Home(Struct):
    pet: Cat | Dog | None = None  # Struct with a tag
    visitors: deque[str] | None = None  # use a list


class Street(Struct):
    homes: list[Home] = []
    next: "Street | None" = None

    @command
    def build(self) -> None: ...


class Defaults(Struct):
    name: str = None  # type: ignore[assignment]  # add `| None`
    count: int = "many"  # type: ignore[assignment]  # correct its default

    @command
    def go(self) -> None: ...


class Unresolved(Struct):
    owner: "Nobody" = 0  # type: ignore[name-defined]  # noqa: F821  # top level of the module
    name: str = None  # type: ignore[assignment]  # add `| None`
    hook: Callable[[], None] | None = None  # use a name

    @command
    def go(self) -> None: ...


class Pickling:
    def __init__(self) -> None:
        self.total = 0

    def apply(self, amount: int, context: Context) -> None:
        self.total += amount

    def snapshot(self) -> bytes:
        return pickle.dumps(self.total)

    def restore(self, data: bytes) -> None:
        self.total = pickle.loads(data)


class RandomDefault(Struct):
    id: str = field(default_factory=lambda: uuid4().hex)  # constant defaults

    @command
    def go(self) -> None: ...


class Room(Struct):
    topic: str = None  # type: ignore[assignment]  # add `| None`
    guest: str | None = None
    counts: dict[str, int] = field(default_factory=Counter)  # counts.get(key, 0)


class Chat(Struct):
    rooms: dict[str, Room] = field(default_factory=lambda: defaultdict(Room))  # setdefault
    history: deque[str] | None = None  # use a list

    @command
    def say(self, text: str) -> None:  # assigns self.latest
        self.latest = text


class Poll:  # Start it as Poll()
    votes: dict[str, int] = {}  # noqa: RUF012 - fine once it is a Struct

    def __init__(self, question: str = "") -> None:
        self.question = question

    @command
    def close(self) -> None:  # assigns self.is_closed
        self.is_closed = True


class NeedsArguments(Struct):
    size: int

    @command
    def go(self) -> None: ...


RUNNERS: dict[str, Callable[[Any], object]] = {
    "Node": lambda state: Node(state, draft=False),
    "Member": lambda state: Member(state, new_key(), listen="127.0.0.1:0"),
    "Replica": Replica,
}


def error_of(runner: str, state: object) -> str:
    with pytest.raises(InvalidState) as raised:
        RUNNERS[runner](state)
    assert len(raised.traceback) <= 4, "the traceback would hide the message"
    return str(raised.value)


@pytest.mark.parametrize("runner", RUNNERS)
@pytest.mark.parametrize(
    "kind, count",
    [
        (UntypedMap, 3),
        (Scheduler, 9),
        (Street, 2),
        (Defaults, 2),
        (Unresolved, 3),
        (RandomDefault, 1),
        (Chat, 5),
        (Poll, 2),
    ],
)
def test_one_error_names_the_line_and_the_remedy_of_each_mistake(
    runner: str, kind: type, count: int
) -> None:
    """The comment on each wrong line above is the remedy that its message must have."""
    _, *problems = error_of(runner, kind()).splitlines()
    assert len(problems) == count, problems
    for problem in problems:
        place = re.match(rf"  {re.escape(__file__)}:(\d+): ", problem)
        assert place, problem
        assert LINES[int(place[1]) - 1].rpartition("# ")[2] in problem


@pytest.mark.parametrize("runner", RUNNERS)
def test_only_a_draft_accepts_what_could_never_be_released(runner: str) -> None:
    line = LINES.index("import pickle") + 1
    assert re.search(rf":{line}: .* uses pickle.* msgspec or json", error_of(runner, Pickling()))
    assert "a release calls NeedsArguments()" in error_of(runner, NeedsArguments(1))
    Node(Pickling())
    Member(Pickling(), new_key(), listen="127.0.0.1:0", draft=True)


def test_the_conformance_suite_reports_it_too() -> None:
    with pytest.raises(AssertionError, match="uses pickle"):
        check_state(Pickling, 1)


class Journaling(Pickling):
    file: IO[bytes]


def test_a_state_that_holds_a_file_is_refused(tmp_path: Path) -> None:
    state = Journaling()
    with (
        (tmp_path / "own").open("wb") as state.file,
        pytest.raises(InvalidState, match="observe_applied"),
    ):
        Node(state)


class Scores:
    def __init__(self) -> None:
        self.best: defaultdict[str, dict[str, int]] = defaultdict(dict)
        self.places: list[Point] = []
        self.db = sqlite3.connect(":memory:")

    @command
    def go(self) -> None: ...


def test_a_plain_class_learns_in_one_round_what_its_fields_must_become() -> None:
    scores = Scores()
    error = error_of("Replica", scores)
    scores.db.close()
    for remedy in "class Scores(Struct)", "use a dict", "make Point a", "observe_applied":
        assert remedy in error
    assert "<" not in error, "a repr is not code"


# --- generic States -------------------------------------------------------------------------------

T = TypeVar("T")


class Registry(Struct, Generic[T]):
    entries: dict[str, T] = {}

    @command
    def put(self, key: str, value: T) -> T:
        return self.entries.setdefault(key, value)

    @query
    def find(self, keys: list[str]) -> list[T | None]:
        return [self.entries.get(key) for key in keys]


class Item(Struct, frozen=True):
    price: int


class Items(Registry[Item]):
    pass


class Lists(Registry[list[T]]):
    pass


class ItemLists(Lists[Item]):
    pass


@pytest.mark.parametrize("kind, value", [(Items, Item(3)), (ItemLists, [Item(3)])])
async def test_inherited_commands_and_queries_get_the_type_arguments(
    kind: Any, value: object
) -> None:
    async with Node(kind()) as node:
        assert await node.propose(kind.put("tea", value)) == value
        assert await node.read(kind.find(["tea", "milk"])) == [value, None]
        assert node.state.entries == {"tea": value}
        with pytest.raises(TypeError, match="value"):
            await node.propose(kind.put("milk", "no item"))


async def test_an_observer_can_tell_commands_apart() -> None:
    seen: list[tuple[bool, bool]] = []
    async with Node(Notes()) as node:
        node.observe_applied(
            lambda call, _: seen.append((is_call(call, Notes.add), is_call(call, Notes.sign)))
        )
        await node.propose(Notes.add("milk"))
    assert seen == [(True, False)]
    assert is_call(Items.put("tea", Item(3)), Items.put)
    with pytest.raises(InvalidConfig, match="must be a command"):
        is_call(Notes.sign(), Notes.sign())  # type: ignore[arg-type]  # the slip


# --- commands without a context -------------------------------------------------------------------


class Notes(Struct):
    texts: dict[str, str] = {}

    @command
    def add(self, text: str, key: str = NEW_ID) -> None:
        if not text:
            raise Refused("Empty.")
        self.texts[key] = text

    @command
    def add_both(self, first: str, second: str) -> None:
        self.add(first)
        self.add(text=second)

    @command
    def sign(self, context: Context) -> None:
        self.add(context, context.sender)
        context.call_later(1, Notes.add, "later")

    @command
    def describe(self, context: str) -> str:
        return context


def test_commands_without_a_context_call_each_other_and_draw_the_same_ids() -> None:
    notes = Replica(Notes())
    notes.propose(Notes.add_both("a", "b"))
    notes.propose(Notes.sign(), sender="ann")
    notes.advance(1)
    with pytest.raises(Refused):
        notes.propose(Notes.add_both("rolled back", ""))
    assert list(notes.state.texts.values()) == ["a", "b", "ann", "later"]


def test_a_parameter_is_the_context_only_by_its_type() -> None:
    assert Replica(Notes()).propose(Notes.describe("text")) == "text"


async def test_only_a_command_can_call_one_on_the_state() -> None:
    async with Node(Notes()) as node:
        with pytest.raises(TypeError, match=r"use the class: Notes\.add"):
            node.state.add("lost")
        assert node.state == Notes()
