"""Methods with `@command` are the commands of a State."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import msgspec
import pytest
from msgspec import Struct

from wraft.core import NEW_ID, Call, CommandFailed, Context, Refused, command
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core.errors import InvalidState, UnsupportedVersion
from wraft.testing import Replica, check_state
from wraft.testing.conformance import StateConformance


class Notes(Struct):
    texts: list[str] = []

    @command
    def add(self, context: Context, text: str, *, times: int = 1) -> int:
        self.texts += [text] * times
        return len(self.texts)

    @command
    def add_twice(self, context: Context, text: str) -> int:
        return self.add(context, text, times=2)


class LoudNotes(Notes):
    @command
    def add(self, context: Context, text: str, *, times: int = 1) -> int:
        return super().add(context, text.upper(), times=times)


class NewerNotes(Struct):
    texts: list[str] = []

    @command
    def add(self, context: Context, text: str, *, times: int = 1, type: str = "plain") -> int:  # noqa: A002 - also the name of the tag
        self.texts += [f"{type} {text}"] * times
        return len(self.texts)

    @command
    def clear(self, context: Context) -> None:
        self.texts.clear()


@dataclass
class Shelf:
    rows: list[list[int]] = field(default_factory=list)

    @command
    def add(self, context: Context, row: list[int] = [0]) -> None:  # noqa: B006 - the point
        self.rows.append(row)
        row.append(1)


def test_a_command_is_a_frozen_value_that_is_sent_by_names() -> None:
    call = Notes.add("a", times=2)
    assert call == Notes.add(text="a", times=2) != Notes.add("a")
    assert msgspec.to_builtins(call) == {"type": "add", "text": "a", "times": 2}
    with pytest.raises(AttributeError):
        call.text = "b"  # type: ignore[attr-defined]  # the point


def test_proposing_a_command_without_calling_it_says_how() -> None:
    with pytest.raises(TypeError, match=r"call the command first: Notes\.add\("):
        Replica(Notes()).propose(Notes.add)  # type: ignore[arg-type]


def test_a_method_needs_a_context() -> None:
    with pytest.raises(TypeError, match=r"use the class: Notes\.add"):
        _ = Notes().add("a")


def test_commands_call_each_other_and_are_inherited() -> None:
    notes = Replica(LoudNotes())
    notes.propose(Notes.add("a"))
    assert notes.propose(LoudNotes.add_twice("b")) == 3
    assert notes.state.texts == ["A", "B", "B"]


def test_a_dataclass_has_commands_and_they_share_no_default() -> None:
    shelf = Replica(Shelf())
    shelf.propose(Shelf.add())
    shelf.propose(Shelf.add())
    assert shelf.state.rows == [[0, 1], [0, 1]]


def test_a_new_parameter_matters_only_where_it_is_used() -> None:
    old, new = StateMachine(Notes()), StateMachine(NewerNotes())
    assert new.programs.own.decode_command(
        old.codec.encode_command(Notes.add("a"))
    ) == NewerNotes.add("a")
    assert old.programs.own.decode_command(
        new.codec.encode_command(NewerNotes.add("a"))
    ) == Notes.add("a")


class Defaults(Struct):
    @command
    def go(self, _: Context, a: str = "a b", b: float = 2.0, c: list[str] = []) -> None: ...  # noqa: B006 - the point


def test_an_argument_that_equals_its_default_is_not_sent() -> None:
    call = Defaults.go("a-b".replace("-", " "), 2, [])
    assert msgspec.to_builtins(call) == {"type": "go"}


def test_an_annotation_may_name_a_later_class_without_quotes() -> None:
    source = f"class Early(Struct):\n {HEAD}, late: Late) -> None: ...\nclass Late(Struct): ..."
    names = {**globals()}
    exec(compile(source, "early.py", "exec", dont_inherit=True), names)
    Replica(names["Early"]()).propose(names["Early"].go(names["Late"]()))


@pytest.mark.parametrize(
    "call,error",
    [(NewerNotes.add("a", type="bold"), "unknown field `type_`"), (NewerNotes.clear(), "'clear'")],
)
def test_an_unknown_command_or_argument_is_an_error(call: Call[Any, Any], error: str) -> None:
    data = StateMachine(NewerNotes()).codec.encode_command(call)
    with pytest.raises(UnsupportedVersion, match=error):
        StateMachine(Notes()).programs.own.decode_command(data)


class Plain:
    pass


HEAD = "@command\n def go(self, context: Context"


@pytest.mark.parametrize(
    "body,error",
    [
        (
            "@command\n def go(self, card: int, context: Context) -> None: ...",
            r"Wrong.go must start with: def go\(self, context",
        ),
        ("@command\n def go(self, context) -> None: ...", "annotate its context as context: Cont"),
        ("@command\n async def go(self, context: Context) -> None: ...", "without async"),
        ("@command\n @staticmethod\n def go(context: Context) -> None: ...", "a plain method"),
        (f"{HEAD}, card) -> None: ...", "must annotate its parameter card"),
        (f"{HEAD}): ...", "must annotate its result"),
        (f"{HEAD}, *cards: int) -> None: ...", r"cannot take \*cards"),
        (f"{HEAD}, card: Nowhere) -> None: ...", "'Nowhere' is not defined"),
        (f"{HEAD}, card: Plain) -> None: ...", "parameter card .* uses Plain, .*: make Plain"),
        (f"{HEAD}) -> NewerNotes | Notes: ...", "the result of .* cannot be told apart"),
        ("rows: list[int] = field(default_factory=list)", "rows of Wrong .* use msgspec.field"),
        ("id: str = NEW_ID", "only for a command's parameter"),
        (f"go: int = 0\n {HEAD}) -> None: ...", "Wrong.go is a field and a command"),
        (f"{HEAD}) -> None: ...\n run = go", "Wrong.run is an alias of go"),
        ("def add(self, context: Context) -> None: ...", "Wrong.add hides a command: add @command"),
        ("def apply(self, command: int) -> None: ...", "both apply and @command"),
    ],
)
def test_a_wrong_command_says_what_to_change(body: str, error: str) -> None:
    with pytest.raises(InvalidState, match=error):
        exec(f"class Wrong(Notes):\n {body}\nStateMachine(Wrong())", {**globals()})


class Bell(Struct):
    rings: int = 0

    @command(timer_only=True)
    def ring(self, context: Context) -> None:
        self.rings += 1

    @command
    def ring_twice(self, context: Context) -> None:
        self.ring(context)
        context.call_at(context.now + 1, Bell.ring)


class Alarm(Struct):
    is_set: bool = True

    @command
    def clear(self) -> None:
        self.is_set = False

    @command
    def clear_later(self, context: Context) -> None:
        context.call_later(1, self.clear)


def test_a_timer_for_a_bound_method_says_how_and_changes_nothing() -> None:
    alarm = Replica(Alarm())
    with pytest.raises(CommandFailed, match=r"To set a timer, use the class: Alarm\.method"):
        alarm.propose(Alarm.clear_later())
    assert alarm.state.is_set


@pytest.mark.parametrize("sender", ["a member", ""])
def test_a_timer_only_command_in_the_log_is_refused(sender: str) -> None:
    machine = StateMachine(bell := Bell())
    data = machine.codec.encode_command(Bell.ring(), for_timer=True)
    batch = SessionCommands("", 1, 1, (data,), sender=sender)
    _, _, (outcome,) = machine.apply(encode_session_commands(batch))
    with pytest.raises(Refused, match="Only a timer can run ring"):
        machine.codec.decode_outcome(outcome)
    assert bell.rings == 0


def test_timers_other_commands_and_the_suite_run_a_timer_only_command() -> None:
    bell = Replica(Bell())
    with pytest.raises(TypeError, match="ring is timer-only"):
        bell.propose(Bell.ring())
    bell.propose(Bell.ring_twice())
    bell.advance(1)
    assert bell.state.rings == 2
    check_state(Bell, Bell.ring())  # It fails if the command has no effect.


class Tags(Struct):
    ids: list[str] = []

    @command
    def add(self, context: Context, key: str = NEW_ID) -> None:
        self.ids.append(key)

    @command
    def add_more(self, context: Context) -> None:
        self.add(context, "given")
        self.add(context)
        context.call_at(context.now, Tags.add)


class TestNewIds(StateConformance):
    def make(self) -> Tags:
        return Tags()

    def commands(self) -> list[Any]:
        return [Tags.add(), Tags.add_more(), Tags.add_more(), Tags.add(key=NEW_ID)]

    def test_ids_are_unique_and_travel_in_the_command(self) -> None:
        tags, calls = Replica(Tags()), self.commands()
        for call in calls:
            tags.propose(call)
        assert tags.state.ids[:2] == [calls[0].key, "given"]
        assert len(set(tags.state.ids) - {"given"}) == 6
        with pytest.raises(UnsupportedVersion, match="missing required field `key`"):
            tags.machine.programs.own.decode_command(msgspec.msgpack.encode({"type": "add"}))
