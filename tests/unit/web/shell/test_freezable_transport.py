"""A transport whose member can freeze."""

from collections.abc import AsyncIterator, Callable

import anyio
import pytest

from tests.waiting import eventually
from wraft.core.config import Config
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.node import Node
from wraft.core.state_machine.keyvalue import KeyValue, KeyValueCommand, Put
from wraft.web import internals
from wraft.web.internals import FreezableTransport


class Below:
    """The transport below, and a clock."""

    max_payload = 7

    def __init__(self) -> None:
        self.now = 10.0
        self.sent: list[bytes] = []
        self.stopped = False
        self.deliver: Callable[[str, bytes], None]
        self.peers_changed: Callable[[frozenset[str]], None]

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        self.deliver, self.peers_changed = deliver, peers_changed

    def send(self, peer: str, payload: bytes) -> bool:
        self.sent.append(payload)
        return True

    async def stop(self) -> None:
        self.stopped = True


class FencingBelow(Below):
    """One that also is a `FencingTransport`."""

    def set_incarnation(
        self,
        number: int,
        nonces: tuple[str, ...],
        superseded: Callable[[], None],
    ) -> None:
        self.incarnation = (number, nonces, superseded)


@pytest.fixture
def below() -> Below:
    return Below()


@pytest.fixture
def received() -> list[object]:
    return []


@pytest.fixture
async def transport(below: Below, received: list[object]) -> AsyncIterator[FreezableTransport]:
    transport = FreezableTransport(below, lambda: below.now)
    await transport.start("a", lambda *message: received.append(message), received.append)
    yield transport
    await transport.stop()
    assert below.stopped


async def test_frozen_it_sends_and_delivers_nothing_until_it_resumes(
    transport: FreezableTransport, below: Below, received: list[object]
) -> None:
    transport.freeze()
    below.now = 12.0
    transport.freeze()
    assert not transport.send("b", b"lost")
    below.deliver("b", b"1")
    below.peers_changed(frozenset("b"))
    below.peers_changed(frozenset())
    below.deliver("b", b"2")
    assert (below.sent, received) == ([], [])
    assert (transport.frozen, transport.clock()) == (True, 10.0)
    transport.resume()
    transport.resume()
    assert received == [("b", b"1"), ("b", b"2"), frozenset()]
    assert (transport.frozen, transport.clock()) == (False, 12.0)


async def test_it_stores_a_limited_number_of_messages(
    transport: FreezableTransport,
    below: Below,
    received: list[object],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(internals, "MAX_MESSAGES", 2)
    transport.freeze()
    for number in range(3):
        below.deliver("b", b"%d" % number)
    transport.resume()
    assert received == [("b", b"0"), ("b", b"1")]


async def test_a_frozen_leader_is_replaced_and_follows_when_it_resumes() -> None:
    network = MemoryNetwork()
    config = Config(election_timeout=0.15, heartbeat_interval=0.03)
    transports = {
        name: FreezableTransport(network.transport(), anyio.current_time) for name in "abc"
    }

    def node(name: str) -> Node[KeyValueCommand, str | None]:
        return Node(
            KeyValue(),
            node_id=name,
            storage=MemoryStorage(),
            transport=transports[name],
            config=config,
            bootstrap=name == "a",
            clock=transports[name].clock,
        )

    nodes = {name: node(name) for name in transports}

    def is_settled() -> bool:
        """While the voters change, nobody is elected without the first one."""
        statuses = [one.status() for one in nodes.values()]
        return all(one.settled and len(one.voters) == 3 and one.leader == "a" for one in statuses)

    async with nodes["a"], nodes["b"], nodes["c"]:
        await eventually(is_settled)
        first, second = nodes["a"], nodes["b"]
        transports["a"].freeze()
        await second.propose(Put("colour", "red"))
        assert second.status().leader != "a"
        assert first.status().leader == "a"
        transports["a"].resume()
        await eventually(lambda: first.state == second.state and first.status().leader != "a")


def test_the_incarnation_is_passed_to_a_fencing_transport() -> None:
    fencing = FencingBelow()
    arguments = (7, ("a", "b"), lambda: None)
    FreezableTransport(fencing, lambda: 0.0).set_incarnation(*arguments)
    assert fencing.incarnation == arguments
    FreezableTransport(Below(), lambda: 0.0).set_incarnation(*arguments)
