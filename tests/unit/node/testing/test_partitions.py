"""Partitions and killed members, over transports in memory."""

from __future__ import annotations

import asyncio

import pytest

from wraft.core.memory import MemoryNetwork
from wraft.node.testing import PartitionedTransport, Partitions


class Member:
    """The messages that a member received, and its peers."""

    def __init__(self, network: MemoryNetwork, partitions: Partitions, name: str) -> None:
        self.name = name
        self.received: list[tuple[str, bytes]] = []
        self.peers: frozenset[str] = frozenset()
        self.transport = PartitionedTransport(network.transport(), partitions)
        self.send = self.transport.send

    async def start(self) -> Member:
        await self.transport.start(
            self.name, lambda *message: self.received.append(message), self._on_peers
        )
        return self

    def _on_peers(self, peers: frozenset[str]) -> None:
        self.peers = peers


@pytest.fixture
def partitions() -> Partitions:
    return Partitions()


@pytest.fixture
def network() -> MemoryNetwork:
    return MemoryNetwork()


@pytest.fixture
async def members(network: MemoryNetwork, partitions: Partitions) -> list[Member]:
    members = [await Member(network, partitions, name).start() for name in "abc"]
    await deliver()
    return members


async def deliver() -> None:
    """Let messages in memory arrive."""
    for _ in range(5):
        await asyncio.sleep(0)


async def test_a_partition_loses_messages_unnoticed_until_it_heals(
    members: list[Member], partitions: Partitions
) -> None:
    a, b, c = members
    assert a.send("b", b"in flight")
    partitions.split([["a"], ["b", "c"]])
    assert a.send("b", b"lost")
    assert b.send("c", b"same group")
    await deliver()
    assert b.received == []
    assert c.received == [("b", b"same group")]
    assert a.peers == {"b", "c"}
    partitions.split(())
    assert a.send("b", b"healed")
    await deliver()
    assert b.received == [("a", b"healed")]


async def test_a_killed_member_has_no_peers_until_it_starts_again(
    members: list[Member], partitions: Partitions, network: MemoryNetwork
) -> None:
    a, b, c = members
    partitions.kill("a")
    a.send("b", b"from a killed member")
    b.send("a", b"to a killed member")
    await c.transport.stop()
    await deliver()
    assert a.received == b.received == []
    assert a.peers == frozenset()

    await a.transport.stop()
    restarted = await Member(network, partitions, "a").start()
    b.send("a", b"welcome")
    await deliver()
    assert restarted.received == [("b", b"welcome")]
