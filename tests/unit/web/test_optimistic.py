"""What a view gets while changes are pending, in a page and in a `Visit` alike."""

from collections.abc import AsyncIterator
from contextlib import suppress
from typing import Any

import pytest
from msgspec import Struct

from tests.unit.web.fake_page import FakePage
from tests.unit.web.member_room import make_member
from wraft.core import Call, Context, Node, Refused, command
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.web import App, Room
from wraft.web.testing import Visit

pytestmark = pytest.mark.anyio


class Battle(Struct):
    lines: list[str] = []

    @command
    def say(self, context: Context, text: str) -> None:
        self.lines.append(text)
        if text == "refused":
            raise Refused("No.")
        if text == "random":
            context.random.random()

    @command
    def aim(self, context: Context, angle: float) -> None:
        self.lines.append(str(angle))

    @command(optimistic=False)
    def fire(self, context: Context) -> None:
        self.lines.append("HIT")

    @command
    def salvo(self, context: Context) -> None:
        self.lines.append("salvo")
        with suppress(Exception):
            self.fire(context)

    @command(timer_only=True)
    def end_turn(self, context: Context) -> None:
        self.lines.append("over")


APP = App(Battle, lambda battle, _room: " ".join(battle.lines))


@pytest.fixture(params=["page", "visit"])
async def room(request: pytest.FixtureRequest, html: FakePage) -> AsyncIterator[Room[Battle]]:
    """A room that is offline."""
    if request.param == "visit":
        window = Visit(APP).open("Ann")
        window.go_offline()
        yield window.room
        return
    storage, transport = MemoryStorage(), MemoryNetwork().transport()
    node: Node[Any] = Node(Battle(), node_id="a" * 16, storage=storage, transport=transport)
    async with node:
        yield make_member(html, node)


@pytest.mark.parametrize("hidden", [Battle.fire(), Battle.salvo()])
async def test_nothing_is_shown_from_a_command_that_is_not_optimistic_onwards(
    room: Room[Battle], hidden: Call[Battle, object]
) -> None:
    for change in Battle.say("before"), hidden, Battle.say("after"):
        room.propose(change)
        assert room.optimistic_state.lines == ["before"]
    assert (len(room.changes), room.state.lines) == (3, [])


async def test_commands_that_are_refused_or_random_are_left_out(room: Room[Battle]) -> None:
    for text in ("first", "refused", "random", "last"):
        room.do.say(text)
    assert room.optimistic_state.lines == ["first", "last"]


async def test_arguments_have_the_types_that_members_decode(room: Room[Battle]) -> None:
    room.do.aim(45)
    assert room.optimistic_state.lines == ["45.0"]


async def test_a_timer_only_command_is_not_queued(room: Room[Battle]) -> None:
    with pytest.raises(TypeError, match="end_turn is timer-only"):
        room.do.end_turn()
    assert not room.changes


def test_changes_that_were_held_back_are_shown_once_they_are_applied() -> None:
    visit = Visit(APP)
    ann = visit.open("Ann")
    ann.go_offline()
    visit.open("Ben").room.do.say("theirs")
    ann.room.do.salvo()
    ann.room.do.say("after")
    assert ann.text == ""
    ann.go_online()
    ann.go_offline()
    ann.room.do.say("later")
    assert ann.text == "theirs salvo HIT after later"
