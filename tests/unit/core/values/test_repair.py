"""A rollback restores exactly the earlier State, and copies only what a command has changed."""

from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal
from random import Random
from typing import Any
from uuid import uuid4

import pytest
from msgspec import Struct

from wraft.core import Context, Refused, command
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values import repair as module
from wraft.core._values.copying import copy_into, copy_of
from wraft.core._values.repair import repair


class Box(Struct):
    value: Any = None
    number: int = 0


class Frozen(Struct, frozen=True):
    value: Any
    number: int = 0


@dataclass
class Record:
    value: Any
    number: int = 0


NOON = datetime(2027, 1, 1, 12, tzinfo=UTC)
LOOK_ALIKES: list[tuple[Any, Any]] = [
    (1, True),
    (1, 1.0),
    (0.0, -0.0),
    (float("nan"), None),
    (2**70, "\ud800"),
    ("1.0", Decimal("1.0")),
    (Decimal("1.0"), Decimal("1.00")),
    (NOON, NOON.astimezone(timezone(timedelta(hours=1)))),
    (b"a", bytearray(b"a")),
    ([1], (1,)),
    ({1}, {True}),
    ({None}, {0}),
    ({(1,)}, {(1.0,)}),
    ({}, defaultdict(list)),
    ({1: 0}, {True: 0}),
    ({"a": 0, "b": 0}, {"b": 0, "a": 0}),
    (Box(1), Record(1)),
]


def describe(value: Any, seen: list[Any]) -> object:
    """Return all that a command could find out about a value. `seen` gets its mutable parts."""
    if isinstance(value, list | dict | set | Box | Record):
        if id(value) in (ids := list(map(id, seen))):
            return "same as", ids.index(id(value))
        seen.append(value)
    parts: Any = value
    if isinstance(value, Box | Frozen):
        parts = value.value, value.number
    elif isinstance(value, Record):
        parts = vars(value).items()
    elif isinstance(value, dict):
        parts = value.items()
    elif isinstance(value, set):
        parts = sorted(value, key=repr)
    elif not isinstance(value, list | tuple):
        return repr(value)
    return type(value), [describe(part, seen) for part in parts]


def mutable_parts(value: object) -> list[Any]:
    seen: list[Any] = []
    describe(value, seen)
    return seen


def generate(random: Random, depth: int) -> Any:
    if depth <= 0:
        return deepcopy(random.choice(random.choice(LOOK_ALIKES)))
    kind: Any = random.choice([list, list, dict, dict, tuple, Box, Frozen, Record])
    if kind in (Box, Frozen, Record):
        return kind(generate(random, depth - 1))
    count = random.choice([0, 1, 3, 7])
    seeds = random.choices([random.random(), random.random()], k=count)  # Many items are equal.
    items = [generate(Random(seed), depth - 1) for seed in seeds]
    return kind(enumerate(items) if kind is dict else items)


def change(random: Random, state: Box, outside: list[Any]) -> None:
    parts = mutable_parts(state)
    part = random.choice(parts)
    new = random.choice([generate(random, random.randrange(2)), random.choice(parts), *outside])
    place = random.randrange(7)
    if isinstance(part, list):
        part[place : place + random.randrange(4)] = [new] * random.randrange(3)
    elif isinstance(part, dict):
        with suppress(KeyError):
            new = random.choice([new, part.pop(random.randrange(14))])
        part[place] = new
    elif isinstance(part, set):
        part.add(place)
    elif place < 2:
        setattr(part, "extra" if place and isinstance(part, Record) else "number", 1)
    else:
        part.value = new


def check_repair(target: Box, source: Box) -> None:
    expected = describe(source, [])
    repair(target, source, lambda: None)
    assert describe(target, []) == describe(source, []) == expected
    assert set(map(id, mutable_parts(target))).isdisjoint(map(id, mutable_parts(source)))


@pytest.mark.parametrize("kept_changes", [0, 1])
def test_any_changes_are_undone_exactly(kept_changes: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "_FEW", 3)
    monkeypatch.setattr(module, "_SLICE", 4)
    for seed in range(300):
        target, source, random = Box(), Box(), Random()
        for state in source, target:
            random.seed(seed)
            state.value = generate(random, 3)
            for _ in range(kept_changes):  # These may leave cycles, and objects that occur twice.
                change(random, state, [])
        outside = [[[1]], {0: []}]
        for _ in range(random.randrange(4)):
            change(random, target, outside)
        as_left = [list(map(id, part)) for part in outside]
        check_repair(target, source)
        assert [list(map(id, part)) for part in outside] == as_left


@pytest.mark.parametrize("before, after", LOOK_ALIKES, ids=ascii)
def test_a_change_that_compares_or_encodes_alike_is_undone(before: object, after: object) -> None:
    target, source = (Box([Box(deepcopy(before)) for _ in range(20)]) for _ in range(2))
    target.value[7].value = deepcopy(after)
    check_repair(target, source)


@pytest.mark.parametrize("make", [list, Box, lambda: Frozen([]), lambda: ([],)])
def test_equal_objects_that_have_become_one_are_separated(make: Callable[[], object]) -> None:
    target, source = (Box([make(), make()]) for _ in range(2))
    target.value[0] = target.value[1]
    check_repair(target, source)


class Rows(Struct):
    queue: list[Box] = []
    groups: dict[str, dict[int, Box]] = {}
    name: str = ""

    @command
    def fill(self, context: Context, count: int) -> None:
        self.queue = [Box([number]) for number in range(count)]
        self.groups["all"] = {number: Box({number, -8}) for number in range(count)}

    @command
    def rename(self, context: Context) -> None:
        self.name = str(uuid4())

    @command
    def refuse(self, context: Context, after: str) -> None:
        queue, group = self.queue, self.groups["all"]  # The traceback refers to these.
        if after == "removing":
            del queue[0], group[0]
        elif after == "adding":
            queue.insert(0, group.setdefault(-1, Box()))
        elif after == "editing":
            queue[500].number = group[500].number = 1
        raise Refused("No.")


def apply(machine: StateMachine, call: object) -> None:
    number = machine.sessions.command_count + 1
    batch = SessionCommands("client", number, number, (machine.codec.encode_command(call),))
    machine.apply(encode_session_commands(batch))


@pytest.mark.parametrize("after", ["checking", "removing", "adding", "editing"])
def test_a_refusal_copies_only_what_is_near_a_change(
    after: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine = StateMachine(state := Rows())
    apply(machine, Rows.fill(1600))
    expected, copied = copy_of(state), []

    def count_and_copy(values: list[Any], _on_progress: object) -> object:
        copied.append(len(values))
        return copy_of(values)

    monkeypatch.setattr(module, "copy_of", count_and_copy)
    monkeypatch.delattr(module, "copy_graph")
    apply(machine, Rows.refuse(after))
    assert (state, machine.sessions.failed_count) == (expected, 1)
    assert copied == ([] if after in ("checking", "adding") else [100, 100])


@pytest.mark.parametrize("step", [repair, copy_into])
@pytest.mark.parametrize("kind", [list, set, dict.fromkeys])
def test_a_long_step_sends_heartbeats(step: Callable[..., None], kind: Any) -> None:
    target, source = (Box({"one": Box(kind(range(100_001)))}) for _ in range(2))
    heartbeats = []
    step(target, source, lambda: heartbeats.append(1))
    assert len(heartbeats) >= 10
    assert target == source


def test_a_refusal_keeps_what_a_nondeterministic_command_was_seen_to_store() -> None:
    machine = StateMachine(shown := Rows(), is_shared=True)
    apply(machine, Rows.fill(1))
    apply(machine, Rows.rename())
    assert machine.programs.own.mirror is not None
    assert machine.programs.own.mirror.check()
    apply(machine, Rows.refuse("checking"))
    assert machine.state == shown
