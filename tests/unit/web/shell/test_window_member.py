"""The member that an app gets, on a real node."""

import asyncio
import json
import sys
from collections.abc import AsyncIterator
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest

from tests.keyvalue import KeyValue
from tests.unit.web.fake_page import FakePage
from tests.unit.web.member_room import INTERNALS, KEY, make_member
from wraft.core import Config, Context, Node, ResultLost, command
from wraft.core._state_machine.timeline import Contents, Timeline
from wraft.core.errors import CommandFailed, NoLeader, RaftError, Stopped, TooLarge
from wraft.core.events import Event, RoleChanged
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.testing.conformance._waiting import until
from wraft.web import App
from wraft.web import html as h
from wraft.web._shell.session.room import MemberRoom


class Add(msgspec.Struct, tag=True):
    amount: int


class Counter(msgspec.Struct):
    total: int = 0

    def apply(self, command: Add, context: Context) -> int:
        if command.amount == 13:
            raise ValueError("13 is not counted")
        self.total += command.amount
        return self.total


def make_node(
    queue: dict[int, bytes] | None = None, *, bootstrap: bool = True, state: Any = None
) -> Node[Counter]:
    return Node(
        state or Counter(),
        node_id="aaaaaaaaaaaaaaaa",
        storage=MemoryStorage(),
        transport=MemoryNetwork().transport(),
        config=Config(target_size=1),
        queue=queue,
        bootstrap=bootstrap,
    )


@pytest.fixture
def failures(monkeypatch: pytest.MonkeyPatch) -> list[RaftError]:
    """The errors that the room has reported, or has left to the app."""
    found: list[RaftError] = []
    monkeypatch.setattr(MemberRoom, "_on_failure", lambda _, error: found.append(error))
    return found


@pytest.fixture
async def member(html: FakePage) -> AsyncIterator[MemberRoom]:
    async with make_node() as node:
        yield make_member(html, node)


async def test_a_failed_proposal_is_raised_and_reported(
    member: MemberRoom, failures: list[RaftError]
) -> None:
    with pytest.raises(CommandFailed, match="13 is not counted"):
        await member.propose(Add(13))
    assert [type(error) for error in failures] == [CommandFailed]


class Verbose(Counter):
    def apply(self, command: Add, context: Context) -> Any:
        return "x" * super().apply(command, context)


async def test_a_change_whose_result_is_lost_is_not_reported_as_unsaved(
    html: FakePage, failures: list[RaftError]
) -> None:
    async with make_node(state=Verbose()) as node:
        member = make_member(html, node)
        with pytest.raises(ResultLost):
            await member.propose(Add(300_000))
        assert (node.state.total, failures) == (300_000, [])


async def test_an_unknown_command_is_a_type_error(
    member: MemberRoom, failures: list[RaftError]
) -> None:
    with pytest.raises(TypeError):
        member.propose("add three")
    assert [type(error) for error in failures] == [CommandFailed], "the user learns of it"


async def test_a_command_that_is_too_large_ends_the_handler_with_plain_words(
    html: FakePage,
) -> None:
    storage, transport = MemoryStorage(), MemoryNetwork().transport()
    async with Node(KeyValue(), node_id="a", storage=storage, transport=transport) as node:
        member = make_member(html, node, keeps_refused=True)
        with pytest.raises(TooLarge):
            member.propose(KeyValue.put("key", "x" * 300_000))
    assert html.lines == [
        "This change was not saved: it is too large. Shorten it, or split it into several parts."
    ]


async def test_a_stopped_member_fails_like_others(
    html: FakePage, failures: list[RaftError]
) -> None:
    async with make_node() as node:
        member = make_member(html, node)
    with pytest.raises(Stopped):
        await member.propose(Add(1))
    assert [type(error) for error in failures] == [Stopped]


async def test_without_a_leader_changes_wait_for_the_next_start(
    html: FakePage,
    failures: list[RaftError],
) -> None:
    queue: dict[int, bytes] = {}
    async with make_node(queue, bootstrap=False) as node:
        member = make_member(html, node)
        assert member.can_write
        member.propose(Add(1))
        member.propose(Add(13))
        assert [change.command for change in member.changes] == [Add(1), Add(13)]
    async with make_node(queue) as node:
        member = make_member(html, node, keeps_refused=True)
        member.continue_changes()
        assert await member.propose(Add(2)) == 3
        (refused,) = member.changes
        assert isinstance(refused.error, CommandFailed)
        member.discard(refused)
        assert not any(member.changes)


async def test_a_change_that_was_refused_before_the_room_existed_is_reported(
    html: FakePage,
) -> None:
    queue: dict[int, bytes] = {}
    async with make_node(queue) as node:
        change = node.host.enqueue(Add(13), lambda _: None)
        await until(lambda: change.error is not None, "it was not refused", 60)
        make_member(html, node).continue_changes()
    assert "13 is not counted. It contained 13." in html.lines[0]
    assert queue == {}


async def test_a_borrowed_state_is_not_shown_with_changes_that_it_may_include(
    html: FakePage,
) -> None:
    class NeverDeletes(dict[int, bytes]):
        def __delitem__(self, _key: int) -> None: ...

    queue = NeverDeletes()
    async with make_node(queue) as node:
        await make_member(html, node).propose(Add(5))
    async with make_node(queue, bootstrap=False) as node:
        member = make_member(html, node)
        member.borrowed = Contents(Counter(5), Timeline())
        member.propose(Add(1))
        assert member.optimistic_state == Counter(6)


@pytest.mark.parametrize("keeps_refused", [False, True])
async def test_the_user_is_told_of_a_change_that_the_updated_page_cannot_read(
    html: FakePage, *, keeps_refused: bool
) -> None:
    queue: dict[int, bytes] = {}
    async with make_node(queue, bootstrap=False, state=Dice()) as node:
        make_member(html, node).do.throw("far")
    async with make_node(queue, bootstrap=False) as node:
        member = make_member(html, node, keeps_refused=keeps_refused)
        member.continue_changes()
        assert member.changes == ()
        node.admin.bootstrap()
        assert await member.propose(Add(2)) == 2
    assert html.lines == [
        (
            "The change “throw” was not saved, because this page has been updated since. "
            "It contained “far”."
        )
    ]
    assert queue == {}


async def test_the_user_gets_back_the_text_of_every_change_that_an_update_drops(
    html: FakePage,
) -> None:
    queue: dict[int, bytes] = {}
    texts = [f"throw {number}" for number in range(10)]
    async with make_node(queue, bootstrap=False, state=Dice()) as node:
        member = make_member(html, node)
        for text in texts:
            member.do.throw(text)
    async with make_node(queue, bootstrap=False) as node:
        member = make_member(html, node)
        member.continue_changes()
        node.admin.bootstrap()
        await member.propose(Add(2))
    (line,) = html.lines
    assert [text for text in texts if f"“{text}”" not in line] == []


class Dice(msgspec.Struct):
    throws: list[str] = []

    @command
    def throw(self, context: Context, how: str) -> None:
        self.throws.append(f"{context.sender} {how} {context.now > 1e9}")


async def test_a_guess_has_the_sender_and_the_time(html: FakePage) -> None:
    storage, transport = MemoryStorage(), MemoryNetwork().transport()
    node: Node[Any] = Node(Dice(), node_id="a" * 16, storage=storage, transport=transport)
    async with node:
        room = make_member(html, node)
        for how in ("first", "last"):
            room.do.throw(how)
        assert room.optimistic_state.throws == [
            f"{room.me.id} {how} True" for how in ("first", "last")
        ]
        with pytest.raises(AttributeError, match="Dice has no @command throws"):
            room.do.throws()


async def test_a_refused_change_is_forgotten_if_the_app_does_not_show_it(
    member: MemberRoom, failures: list[RaftError]
) -> None:
    member.propose(Add(13))
    assert len(failures) == 1
    assert not member.changes


async def test_links_keep_the_cluster_key(member: MemberRoom) -> None:
    assert member.link("/active") == f"#{KEY}/active"
    assert (member.route, member.internals) == ("/", INTERNALS)


async def test_data_without_a_title_is_called_by_its_first_contents(html: FakePage) -> None:
    member = make_member(html, make_node())
    member.set_title("Tools", ["Ladder"])
    assert (html.title, html.data_title) == ("Tools", "Tools")
    member.set_title("", ["Ladder", "Drill", "Saw", "Hammer"])
    assert html.title == "Ladder, Drill, Saw"
    member.set_title("")
    assert (html.title, html.data_title) == ("counter", "")


async def test_callbacks_get_results_and_errors_that_are_not_reported(
    member: MemberRoom, failures: list[RaftError]
) -> None:
    outcomes: list[object] = []
    member.submit(Add(3), outcomes.append)
    member.submit(Add(13), outcomes.append)
    member.submit_read(lambda state: outcomes.append(getattr(state, "total", state)))
    await member.propose(Add(0))
    total, error, read = outcomes
    assert (total, read) == (3, 3)
    assert isinstance(error, CommandFailed)
    assert failures == []


async def test_a_read_fails_unless_a_leader_confirms_it(html: FakePage) -> None:
    answers: asyncio.Queue[object] = asyncio.Queue()
    async with make_node(bootstrap=False) as node:
        make_member(html, node).submit_read(answers.put_nowait, timeout=0.01)
        assert isinstance(await answers.get(), NoLeader)


async def test_events_arrive_until_the_subscription_ends(html: FakePage) -> None:
    events: list[Event] = []
    node = make_node()
    member = make_member(html, node)
    end = member.observe_events(events.append)
    async with node:
        assert any(isinstance(event, RoleChanged) for event in events)
        end()
        events.clear()
    assert events == []


async def test_a_pending_change_is_drawn_once_whether_or_not_a_handler_proposes_it(
    html: FakePage, monkeypatch: pytest.MonkeyPatch
) -> None:
    browser = Mock(create_proxy=lambda function: function)
    for module in "pyodide.ffi", "wraft_view":
        monkeypatch.setitem(sys.modules, module, browser)
    totals: list[int] = []

    def view(state: Counter, _room: object) -> h.Element:
        totals.append(state.total)
        return h.button(on_click=lambda: room.propose(Add(1)))

    async with make_node(bootstrap=False) as node:
        room = make_member(html, node)
        html.show_app(App(Counter, view)(), room)
        await asyncio.sleep(1)
        totals.clear()
        on_event, show = browser.mount.call_args.args[1], browser.mount.return_value
        _, (button,) = json.loads(show.call_args.args[0])
        on_event(button["id"], "click", "null", None)
        await asyncio.sleep(1)
        room.propose(Add(2))
        await asyncio.sleep(1)
        assert totals == [1, 3]


async def test_a_countdown_draws_the_page_until_it_has_ended(html: FakePage) -> None:
    async with make_node() as node:
        shown: list[tuple[int, int]] = []
        start = node.now()

        def draw() -> None:
            shown.append((room.seconds_until(start + 60.9), room.seconds_until(start + 0.05)))

        room = make_member(html, node)
        html.show_app(Mock(refresh=draw), room)
        draw()
        await until(lambda: shown[-1][1] == 0, "the end of the short countdown", 60)
        assert room.seconds_until(start - 5) == 0
