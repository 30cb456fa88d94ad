"""A cluster gives each command the same sender, time and random numbers on all members."""

import time
from collections.abc import Callable
from contextlib import AsyncExitStack
from typing import Any, assert_type
from unittest.mock import Mock

import anyio
import pytest
from msgspec import Struct

from tests.unit.core.cluster import QUICK, A, B, C, node_with
from tests.unit.core.state_machine.table import Player, Table
from tests.waiting import eventually
from wraft.core import CommandFailed, Context, Environment, InvalidConfig, Node, Refused, command
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._state_machine.sessions import (
    SessionCommands,
    encode_session_commands,
    encode_timer_entry,
)
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core.errors import MalformedMessage
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.unstable import ClientPort

pytestmark = pytest.mark.anyio

NOON = 1.8e9


def member(
    name: str = A, now: float = NOON, clock: Callable[[], float] | None = None, **options: Any
) -> Node[Table]:
    environment = Environment(clock=clock or time.monotonic, wall_clock=lambda: now)
    return node_with(Table(), name, bootstrap=name == A, environment=environment, **options)


@pytest.mark.slow
async def test_three_members_play_a_round(caplog: pytest.LogCaptureFixture) -> None:
    network = MemoryNetwork()
    async with AsyncExitStack() as stack:
        a, b, c = nodes = [
            await stack.enter_async_context(member(name, now, transport=network.transport()))
            for name, now in ((A, NOON), (B, NOON - 1e8), (C, NOON))
        ]
        await eventually(
            lambda: len(a.status().voters) == 3 and not a.status().configuration.outgoing
        )
        for node in nodes:
            assert assert_type(await node.propose(Table.sit()), Player) == Player()
        with pytest.raises(Refused, match=r"^You cannot play this card now\.$"):
            await b.propose(Table.play(99))
        assert NOON < await c.propose(Table.deal(0.3)) < NOON + 600, "by the clocks of most members"
        await a.admin.transfer_leadership(B)
        await eventually(lambda: all(node.state.players[A].points for node in nodes))
        assert list(a.state.players) == [A, B, C]
        assert a.state == b.state == c.state
    assert not [record for record in caplog.records if record.levelname == "ERROR"]


async def test_after_a_restart_the_log_has_the_same_contexts_and_the_timer_is_due() -> None:
    storage = MemoryStorage()
    async with member(storage=storage) as first:
        await first.propose(Table.sit())
        await first.propose(Table.deal(3600))
    async with member(storage=storage, now=NOON + 86_400) as node:
        with pytest.raises(Refused):
            await node.propose(Table.play(first.state.players[A].hand[0]))
        assert node.state.players == {A: Player(first.state.players[A].hand, points=1)}


async def test_a_bug_is_logged_once_with_its_traceback(caplog: pytest.LogCaptureFixture) -> None:
    async with member() as node:
        for card in range(3):
            with pytest.raises(CommandFailed, match="KeyError"):
                await node.propose(Table.play(card))
    assert caplog.text.count(", in play\n") == 1


async def test_each_cluster_has_other_random_numbers() -> None:
    hands = []
    for _ in range(3):
        async with member(clock=lambda: 0.0) as node:  # So all have the same time.
            await node.propose(Table.sit())
            await node.propose(Table.deal())
            hands.append(node.state.players[A].hand)
    assert not hands[0] == hands[1] == hands[2]


async def test_queued_commands_have_their_sender_and_refusal_after_a_restart() -> None:
    queue: dict[int, bytes] = {}
    network = MemoryNetwork()
    async with member(B, queue=queue) as alone:
        alone.host.enqueue(Table.sit())
        alone.host.enqueue(Table.play(99))
    async with (
        member(A, transport=network.transport()),
        member(B, transport=network.transport(), queue=queue) as node,
    ):
        await eventually(lambda: [item.error is not None for item in node.host.queued] == [True])
        assert node.state.players == {B: Player()}
        assert repr(node.host.queued[0].error) == "Refused('You cannot play this card now.')"


class Senders(Struct):
    seen: list[tuple[str, bool]] = []

    @command
    def sign(self, context: Context, *, fails: bool = False) -> None:
        if fails:
            raise Refused("This restores the state by applying the earlier commands again.")
        self.seen.append((context.sender, context.is_owner))


async def test_queued_commands_keep_the_sender_that_they_were_given() -> None:
    queue: dict[int, bytes] = {}

    def start(name: str) -> Node[Any]:
        parts: Any = {"storage": MemoryStorage(), "transport": MemoryNetwork().transport()}
        return Node(Senders(), node_id=name, bootstrap=name == A, queue=queue, **parts)

    async with start(B) as alone:
        for sender, is_owner in ("ann", False), ("ann", True), ("ben", False), ("", False):
            alone.host.enqueue(Senders.sign(), sender=sender, is_owner=is_owner)
        alone.host.enqueue(Senders.sign(fails=True))
        with pytest.raises(InvalidConfig, match="sender has 129 characters"):
            alone.host.enqueue(Senders.sign(), sender="x" * 129, is_owner=True)
        not_a_bool: Any = None  # No member could decode an entry with it.
        with pytest.raises(InvalidConfig, match="is_owner is None"):
            alone.host.enqueue(Senders.sign(), is_owner=not_a_bool)
    async with start(A) as node:
        await eventually(lambda: [item.error is not None for item in node.host.queued] == [True])
        assert node.state.seen == [("ann", False), ("ann", True), ("ben", False), (A, False)]


async def test_a_client_that_is_no_member_cannot_be_a_member_or_a_timer() -> None:
    def batch(sender: str) -> tuple[int, bytes]:
        proposals = Proposals(QUICK, "script", first=1, sender=sender)
        proposals.add(StateMachine(Table()).codec.encode_command(Table.sit()), 0, 1, lambda _: None)
        proposed = proposals.take(0, 0)
        return proposed.request, proposed.data

    async with member() as node:
        await node.read(lambda _: None)
        port = ClientPort(node.host, "script", Mock())
        for sender in A, B, "client:other":
            with pytest.raises(MalformedMessage, match="cannot name a sender"):
                port.propose(*batch(sender))
        as_owner = SessionCommands("script", 1, 1, (b"",), is_owner=True)
        with pytest.raises(MalformedMessage, match="cannot name a sender"):
            port.propose(1, encode_session_commands(as_owner))
        with pytest.raises(MalformedMessage, match="must have a command"):
            port.propose(1, encode_timer_entry([1]))
        port.propose(*batch(""))
        assert await eventually(lambda: list(node.state.players)) == ["client:"]


async def test_nobody_can_propose_a_timer_only_command() -> None:
    data = StateMachine(Table()).codec.encode_command(Table.score(), for_timer=True)
    async with member() as node:
        await node.propose(Table.sit())
        with pytest.raises(TypeError, match="score is timer-only and cannot be proposed"):
            await node.propose(Table.score())
        with pytest.raises(TypeError, match="score is timer-only"):
            await node.propose_many([Table.sit(), Table.score()])
        await node.propose(Table.deal(5))
        proposals = Proposals(QUICK, "script", first=1, sender="")
        proposals.add(data, 0, 1, lambda _: None)
        proposed, client = proposals.take(0, 0), Mock()
        ClientPort(node.host, "script", client).propose(proposed.request, proposed.data)
        await eventually(lambda: client.mock_calls)
        assert "Refused: Only a timer can run score." in str(client.mock_calls)
        assert node.state.players[A].points == 0
        await anyio.sleep(6)
        assert node.state.players[A].points == 1


async def test_a_member_whose_clock_is_behind_takes_the_time_from_the_log() -> None:
    network = MemoryNetwork()
    a = member(A, NOON, transport=network.transport())
    async with a, member(B, NOON - 1e8, transport=network.transport()) as b:
        assert b.now() == NOON - 1e8
        await b.propose(Table.sit())
        assert NOON <= b.now() < NOON + 600
