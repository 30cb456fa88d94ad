"""A command cannot nest a State beyond what a snapshot can hold."""

from typing import Any

import pytest
from msgspec import Struct

from wraft.core import Context, Refused, command
from wraft.core._state_machine.evidence import Author
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values import equality, nesting


class Post(Struct):
    replies: "list[Post]" = []


class Forum(Struct):
    posts: list[Post] = []
    extra: Any = None

    @command
    def reply(self, count: int = 1) -> None:
        posts = self.posts
        while posts:
            posts = posts[-1].replies
        for _ in range(count):
            posts.append(Post())
            posts = posts[-1].replies

    @command
    def reply_later(self, context: Context) -> None:
        context.call_at(1.0, Forum.reply)

    @command
    def fill(self, count: int) -> None:
        self.posts += [Post() for _ in range(count)]

    @command
    def attach(self, extra: Any) -> None:
        self.extra = [[[extra]]]

    @command
    def close_cycle(self) -> None:
        self.extra = []
        self.extra += [self.extra, self.extra]


class Flat(Struct):
    rows: list[list[int]] = []

    @command
    def add(self) -> None: ...


MOST = 249
"""The State and its list are two levels, and so is each post."""


def forum(*, has_new_leader: bool = True) -> StateMachine:
    machine = StateMachine(Forum(), is_shared=True)
    machine.evidence.author = Author(None) if has_new_leader else None
    return machine


def propose(machine: StateMachine, call: Any, *, is_new: bool = True) -> None:
    number, data = machine.sessions.command_count, machine.codec.encode_command(call)
    batch = SessionCommands("a", number, number, (data,), limits_nesting=is_new)
    machine.codec.decode_outcome(machine.apply(encode_session_commands(batch))[2][0], call)


def length_of(state: Any) -> int:
    posts, length = state.posts, 0
    while posts:
        posts, length = posts[-1].replies, length + 1
    return length


@pytest.mark.parametrize("others", [0, 5000])
def test_the_command_that_passes_the_limit_is_refused(others: int) -> None:
    machine = forum()
    propose(machine, Forum.fill(others))
    for _ in range(MOST - length_of(machine.state)):
        propose(machine, Forum.reply())
    with pytest.raises(Refused, match="more than 500 levels"):
        propose(machine, Forum.reply())
    assert length_of(machine.state) == MOST
    restored = forum()
    restored.restore(machine.snapshot())
    assert restored.digest() == machine.digest()
    assert length_of(machine.copy().state) == MOST
    propose(machine, Forum.fill(1))


@pytest.mark.parametrize(
    "call",
    [Forum.reply(MOST + 1), Forum.reply(1000), Forum.reply(5000), Forum.close_cycle()],
    ids=["just", "far", "bottomless", "cycle"],  # Pyodide cannot free a bottomless value.
)
def test_one_command_can_pass_it(call: Any) -> None:
    machine = forum()
    with pytest.raises(Refused):
        propose(machine, call)
    assert machine.state == Forum()


def test_a_deep_argument_is_noticed_in_a_large_state() -> None:
    machine = forum()
    propose(machine, Forum.fill(20_000))
    deep: list[Any] = []
    for _ in range(497):
        deep = [deep]
    with pytest.raises(Refused):
        propose(machine, Forum.attach(deep))


def test_a_timer_cannot_pass_it() -> None:
    machine = forum()
    propose(machine, Forum.reply(MOST))
    propose(machine, Forum.reply_later())
    machine.apply(encode_session_commands(SessionCommands("", 0, 0, ())), 2.0)
    assert (length_of(machine.state), machine.timeline.timers) == (MOST, {})


@pytest.mark.parametrize("has_new_leader, is_new", [(False, False), (False, True), (True, False)])
def test_what_an_earlier_version_may_have_acknowledged_stays(
    *, has_new_leader: bool, is_new: bool
) -> None:
    machine = forum(has_new_leader=has_new_leader)
    propose(machine, Forum.reply(400), is_new=is_new)
    assert length_of(machine.state) == 400
    machine.evidence.author = Author(None)
    propose(machine, Forum.fill(1))


def test_a_large_state_is_measured_rarely_and_alike_after_a_restore(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    machine, restored = forum(), forum()
    propose(machine, Forum.fill(20_000))
    restored.restore(machine.snapshot())
    assert restored.sessions.unmeasured_levels == machine.sessions.unmeasured_levels
    monkeypatch.delattr(nesting.NestingLimit, "_extent_of")
    for _ in range(30):
        propose(machine, Forum.fill(1))


def test_deep_values_have_the_same_digest_however_they_are_split(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    value: Any = 1.0
    for level in range(12):
        value = [Post([Post()]), {"a": value, "b": {(level, (1.5, frozenset({(2,)})))}}, (None,)]
    monkeypatch.setattr(equality, "_LEVELS_PER_PART", 1000)
    whole = equality.encode_canonical(value)
    for levels in 0, 1, 2, 7:
        monkeypatch.setattr(equality, "_LEVELS_PER_PART", levels)
        assert equality.encode_canonical(value) == whole


def test_a_state_that_cannot_nest_is_never_measured() -> None:
    assert StateMachine(Flat()).programs.own.nesting_limit is None
