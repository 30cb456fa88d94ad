"""A storage or a transport that breaks its contract gets a diagnosis."""

import asyncio
import logging
from collections.abc import Callable
from threading import Thread
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, B, C, member, three
from wraft.core import InvalidConfig, Journal, NodeId, OutcomeUnknown, StorageError
from wraft.core.errors import StorageFailed, TransportFailed
from wraft.core.memory import Deliver, Done, MemoryNetwork, MemoryStorage, MemoryTransport


def in_a_thread(function: Callable[..., object], *arguments: object) -> None:
    thread = Thread(target=function, args=arguments)
    thread.start()
    thread.join()


async def test_a_send_that_raises_loses_only_its_message(
    caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    send = MemoryTransport.send
    dead: set[NodeId] = set()

    def send_or_raise(self: MemoryTransport, peer: NodeId, payload: bytes) -> bool:
        if peer in dead:
            raise BrokenPipeError("the peer has gone")
        return send(self, peer, payload)

    monkeypatch.setattr(MemoryTransport, "send", send_or_raise)
    async with three() as (a, b, c):
        dead.add(C)
        for node in a, b:
            await node.propose(KeyValue.put(node.node_id, "1"))
            node.send_message(b"hello", to=C)
        await asyncio.sleep(5)
        dead.clear()
        await c.wait(lambda _: len(c.state.items) == 2, timeout=10)
    warnings = [record for record in caplog.records if record.levelno >= logging.WARNING]
    assert sorted(record.getMessage().partition(",")[0] for record in warnings) == [
        f"member {name} lost a message to {C}" for name in (A, B)
    ]
    assert "the peer has gone" in caplog.text


@pytest.mark.parametrize("method", ["append", "checkpoint", "send"])
def test_an_async_method_that_nobody_awaits_is_refused(method: str) -> None:
    async def do_nothing(*_: object) -> None: ...

    storage, transport = MemoryStorage(), MemoryNetwork().transport()
    setattr(transport if method == "send" else storage, method, do_nothing)
    with pytest.raises(InvalidConfig, match=f"{method} is async, but must be a plain def"):
        member(storage=storage, transport=transport)


def raise_an_error(*_: object) -> None:
    raise OSError("no such table")


@pytest.mark.real_clock
@pytest.mark.parametrize(
    "append, kind, message",
    [
        (lambda done: in_a_thread(done, None), InvalidConfig, "call_soon_threadsafe"),
        (lambda done: asyncio.to_thread(done, None), InvalidConfig, "append is async"),
        (lambda done: done(True), InvalidConfig, "done is True, but must be None or an exception"),
        (lambda _: None, InvalidConfig, "append never called done"),
        (raise_an_error, StorageFailed, r"no such table.*instead of calling done\(error\)"),
    ],
)
async def test_a_faulty_append_fails_the_start(
    append: Callable[[Done], object], kind: type[Exception], message: str
) -> None:
    storage: Any = MemoryStorage()
    storage.append = lambda _record, done, sync: append(done)
    with pytest.raises(kind, match=message):
        await member(storage=storage, bootstrap=True).start()


@pytest.mark.real_clock
@pytest.mark.parametrize(
    "append, message",
    [
        (lambda done: in_a_thread(done, None), "called done from another thread"),
        (raise_an_error, "no such table.*instead of calling done"),
    ],
)
async def test_a_faulty_append_stops_a_running_member(
    append: Callable[[Done], object], message: str
) -> None:
    storage: Any = MemoryStorage()
    async with member(storage=storage, bootstrap=True) as node:
        await node.propose(KeyValue.put("a", "1"))
        storage.append = lambda _record, done, sync: append(done)
        with pytest.raises(OutcomeUnknown, match=message):
            await node.propose(KeyValue.put("a", "2"))
        assert node.status().stopped_by(StorageFailed)


async def test_a_start_that_waits_for_its_storage_says_so_and_continues(
    caplog: pytest.LogCaptureFixture,
) -> None:
    class SlowStorage(MemoryStorage):
        async def load(self) -> Journal:
            await asyncio.sleep(60)
            return await super().load()

    async with member(storage=SlowStorage(), bootstrap=True):
        assert f"member {A} has waited 6 s: its storage has not returned from load" in caplog.text


@pytest.mark.parametrize(
    "result, kind, message",
    [
        (KeyError("meta"), StorageError, r"cannot be loaded: KeyError\('meta'\)"),
        ([], InvalidConfig, r"the result of load is \[\], but must be a Journal"),
    ],
)
async def test_a_faulty_load_fails_the_start(
    result: object, kind: type[Exception], message: str
) -> None:
    async def load() -> object:
        if isinstance(result, Exception):
            raise result
        return result

    storage: Any = MemoryStorage()
    storage.load = load
    with pytest.raises(kind, match=message):
        await member(storage=storage).start()


@pytest.mark.real_clock
@pytest.mark.parametrize("callback", ["deliver", "peers_changed"])
async def test_a_transport_that_calls_back_from_a_thread_stops_its_member(callback: str) -> None:
    async def start(_: NodeId, deliver: Deliver, peers_changed: Callable[..., None]) -> None:
        if callback == "deliver":
            in_a_thread(deliver, B, b"")
        else:
            in_a_thread(peers_changed, frozenset({B}))

    transport: Any = MemoryNetwork().transport()
    transport.start = start
    async with member(transport=transport) as node:
        status = await node.wait(lambda status: status.error)
    assert status.stopped_by(TransportFailed)
    assert f"call_soon_threadsafe({callback}, ...)" in str(status.error)


async def test_a_transport_that_cannot_start_raises_our_error() -> None:
    network = MemoryNetwork()
    async with member(network=network):
        with pytest.raises(TransportFailed, match="is already on this network"):
            await member(network=network).start()


@pytest.mark.parametrize(
    "mistake, message",
    [
        (
            lambda deliver, _: deliver(b"peer", b""),
            "deliver(bytes, bytes), not deliver(str, bytes)",
        ),
        (lambda deliver, _: deliver(B, "text"), "deliver(str, str), not deliver(str, bytes)"),
        (lambda _, peers_changed: peers_changed({b"peer"}), "an id that is not a str"),
    ],
)
async def test_a_callback_with_wrong_types_is_named(mistake: Any, message: str) -> None:
    async def start(_: NodeId, *callbacks: object) -> None:
        mistake(*callbacks)

    transport: Any = MemoryNetwork().transport()
    transport.start = start
    async with member(transport=transport) as node:
        assert message in str(node.status().error)


@pytest.mark.parametrize("method, kind", [("close", StorageError), ("stop", TransportFailed)])
async def test_a_part_that_is_slow_to_shut_down_and_then_fails_is_named(
    method: str, kind: type[Exception], caplog: pytest.LogCaptureFixture
) -> None:
    async def fail() -> None:
        await asyncio.sleep(60)
        raise KeyError("socket")

    storage, transport = MemoryStorage(), MemoryNetwork().transport()
    setattr(storage if method == "close" else transport, method, fail)
    with pytest.raises(kind, match=f"{method} raised KeyError"):
        async with member(storage=storage, transport=transport):
            pass
    assert f"{method} has not returned" in caplog.text
