"""What the network and the storage in memory do beyond their interfaces."""

import asyncio
from collections.abc import Callable
from typing import Any

import anyio
import pytest

from tests.waiting import eventually
from wraft.core.errors import InvalidConfig
from wraft.core.memory import MemoryNetwork, MemoryStorage


class Endpoint:
    """A started transport, and what it has received."""

    def __init__(self, network: MemoryNetwork, name: str) -> None:
        self.name = name
        self.transport = network.transport(max_payload=100)
        self.received: list[tuple[str, bytes]] = []
        self.peers: list[frozenset[str]] = []
        self.on_message: Callable[[str, bytes], None] = lambda peer, payload: None

    async def start(self) -> None:
        await self.transport.start(self.name, self.deliver, self.peers.append)

    def deliver(self, peer: str, payload: bytes) -> None:
        self.received.append((peer, payload))
        self.on_message(peer, payload)


async def connected(*names: str) -> tuple[MemoryNetwork, list[Endpoint]]:
    network = MemoryNetwork()
    endpoints = [Endpoint(network, name) for name in names]
    for endpoint in endpoints:
        await endpoint.start()
    await anyio.wait_all_tasks_blocked()
    return network, endpoints


# --- network ------------------------------------------------------------------------------------


async def test_any_number_of_messages_arrive_in_order() -> None:
    _, (a, b) = await connected("a", "b")
    for number in range(1000):
        assert a.transport.send("b", str(number).encode())
    assert b.received == []
    await eventually(lambda: len(b.received) == 1000)
    assert [payload for _, payload in b.received] == [str(n).encode() for n in range(1000)]


async def test_an_error_of_a_receiver_does_not_stop_the_network() -> None:
    _, (a, b) = await connected("a", "b")
    loop = asyncio.get_running_loop()
    handler = loop.get_exception_handler()
    errors: list[object] = []
    loop.set_exception_handler(lambda loop, context: errors.append(context["exception"]))

    def fail_once(peer: str, payload: bytes) -> None:
        if payload == b"1":
            raise RuntimeError("the receiver's")

    b.on_message = fail_once
    a.transport.send("b", b"1")
    a.transport.send("b", b"2")
    try:
        await eventually(lambda: len(b.received) == 2)
    finally:
        loop.set_exception_handler(handler)
    assert [str(error) for error in errors] == ["the receiver's"]


async def test_messages_between_disconnected_members_are_lost() -> None:
    network, (a, b, c) = await connected("a", "b", "c")
    a.transport.send("b", b"lost")
    network.disconnect("a", "b")
    await eventually(lambda: a.peers[-1] == {"c"} and b.peers[-1] == {"c"})
    assert not a.transport.send("b", b"refused")
    assert a.transport.send("c", b"x")
    network.connect("a", "b")
    await eventually(lambda: a.peers[-1] == {"b", "c"})
    assert a.transport.send("b", b"y")
    await eventually(lambda: bool(b.received) and bool(c.received))
    assert b.received == [("a", b"y")]


async def test_members_can_be_disconnected_before_they_start() -> None:
    network, (a,) = await connected("a")
    network.disconnect("a", "b")
    b = Endpoint(network, "b")
    await b.start()
    await anyio.wait_all_tasks_blocked()
    assert not a.transport.send("b", b"1")
    assert b.peers == a.peers == []


async def test_a_stopped_transport_receives_nothing_and_can_start_again() -> None:
    network, (a, b) = await connected("a", "b")
    a.transport.send("b", b"x")
    network.disconnect("a", "b")
    network.connect("a", "b")
    peers = list(b.peers)
    for _ in range(2):
        await b.transport.stop()
    b.transport.deliver("a", b"late")
    await anyio.wait_all_tasks_blocked()
    assert (b.received, b.peers) == ([], peers)
    assert network.peers("b") == frozenset()
    await b.start()
    await eventually(lambda: a.transport.send("b", b"y"))


async def test_a_member_can_only_be_once_on_a_network() -> None:
    network, (a, _) = await connected("a", "b")
    with pytest.raises(RuntimeError, match="already serves member a"):
        await a.start()
    with pytest.raises(RuntimeError, match="already on this network"):
        await Endpoint(network, "a").start()


async def test_messages_that_cannot_be_sent() -> None:
    network, (a, _) = await connected("a", "b")
    assert not network.transport().send("a", b"x"), "it is not started"
    assert not a.transport.send("a", b"x"), "it is the sender"
    with pytest.raises(ValueError, match="101 bytes, the limit is 100"):
        a.transport.send("b", bytes(101))


# --- storage ------------------------------------------------------------------------------------


async def test_the_free_space_is_the_rest_of_the_quota() -> None:
    storage = MemoryStorage()
    await storage.load()
    assert storage.free_space() is None
    assert storage.can_store_checkpoint(10**9)
    storage.quota = 100
    storage.append(bytes(30), lambda _: None)
    assert storage.free_space() == 70
    assert storage.can_store_checkpoint(100)
    assert not storage.can_store_checkpoint(101)


async def test_a_storage_that_is_not_open_refuses_writes() -> None:
    storage, done = MemoryStorage(), list[object]()
    storage.append(b"1", done.append)
    await storage.load()
    await storage.close()
    storage.checkpoint(b"2", done.append)
    assert ["not open" in str(error) for error in done] == [True, True]
    assert (await storage.load()).records == ()


@pytest.mark.parametrize(
    "make,error",
    [
        (lambda: MemoryStorage(quota="10"), "quota is '10', but must be a whole number"),  # type: ignore[arg-type]
        (lambda: MemoryStorage(may_tear=1), "may_tear is 1, but must be True or False"),  # type: ignore[arg-type]
        (lambda: MemoryNetwork().transport(max_payload=0), "max_payload is 0, but must be"),
        (lambda: MemoryNetwork().disconnect("a", None), "second is None, but must be a non-empty"),  # type: ignore[arg-type] # wrong on purpose
    ],
)
def test_wrong_arguments_are_refused(make: Callable[[], Any], error: str) -> None:
    with pytest.raises(InvalidConfig, match=error):
        make()
