"""Programs send each other messages that are not replicated."""

import time
from contextlib import AsyncExitStack
from functools import partial

import pytest

from tests.unit.core.cluster import A, B, Member, follower_of, leader_of, member, three
from tests.waiting import eventually
from wraft.core.errors import InvalidConfig, Stopped, TooLarge
from wraft.core.memory import MemoryNetwork

LEARNERS = ["d" * 16, "e" * 16]


def observe(members: list[Member]) -> list[tuple[str, str, bytes]]:
    """Return a list that gets the receiver, the sender and the data of each message."""
    received: list[tuple[str, str, bytes]] = []

    def take(receiver: str, sender: str, data: bytes) -> None:
        received.append((receiver, sender, data))

    for node in members:
        node.observe_messages(partial(take, node.node_id))
    return received


async def test_all_other_members_get_a_message_also_learners_that_are_not_connected() -> None:
    network = MemoryNetwork()
    network.disconnect(*LEARNERS)
    async with three(network=network) as voters, AsyncExitStack() as stack:
        learners = [
            await stack.enter_async_context(member(name, network=network)) for name in LEARNERS
        ]
        members = [*voters, *learners]
        await eventually(lambda: all(len(node.status().learners) == 2 for node in members))
        received = observe(members)
        learners[0].send_message(b"hello")
        await eventually(lambda: len(received) == 4)
        learners[0].send_message(b"and you", LEARNERS[1])
        await eventually(lambda: len(received) == 5)
        sender = LEARNERS[0]
        others = sorted(node.node_id for node in members if node is not learners[0])
        assert sorted(received[:4]) == [(name, sender, b"hello") for name in others]
        assert received[4:] == [(LEARNERS[1], sender, b"and you")]


async def test_messages_that_wait_leave_without_another_call() -> None:
    async with three() as members:
        received = observe(members)
        for number in range(100):
            leader_of(members).send_message(b"%d" % number)
        await eventually(lambda: len(received) == 200)
        to_one = [int(data) for name, _sender, data in received if name == received[0][0]]
        assert to_one == list(range(100))


async def test_a_flood_of_messages_disturbs_no_leader() -> None:
    async with three() as members:
        for node in members:
            node.observe_messages(lambda *_: time.sleep(0.001))  # the cost of handling a message
        leader = leader_of(members)
        term = leader.status().term
        for _ in range(20):
            for node in members:
                for _ in range(200):
                    node.send_message(b"x" * 16384)
            await follower_of(members).read(lambda state: None)
        assert (leader_of(members), leader.status().term) == (leader, term)


async def test_a_wrong_call_sends_nothing() -> None:
    node = member(A, bootstrap=True)
    with pytest.raises(Stopped, match="not started"):
        node.send_message(b"x")
    async with node:
        node.send_message(b"nobody is here")
        with pytest.raises(TooLarge, match=r"16385 bytes.* 16384"):
            node.send_message(b"x" * 16385)
        with pytest.raises(InvalidConfig, match="must be bytes"):
            node.send_message("text")  # type: ignore[arg-type]
        with pytest.raises(InvalidConfig, match="to is ''"):
            node.send_message(b"x", "")
        with pytest.raises(InvalidConfig, match="another member"):
            node.send_message(b"x", A)
        node.host.halt(Stopped("over"))
        with pytest.raises(Stopped, match="cannot send messages: over"):
            node.send_message(b"x", B)
