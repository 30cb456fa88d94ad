"""A node starts, replicates its state with others, and stops."""

import asyncio
import logging
from collections.abc import AsyncIterator, Callable
from typing import Any

import anyio
import anyio.lowlevel
import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, B, C, Member, items, member, three
from tests.unit.core.storages import LossyStorage, SlowStorage
from tests.waiting import eventually
from wraft.core import Config, Environment, Node, NodeId, Role
from wraft.core.errors import (
    InvalidConfig,
    JournalDamaged,
    Stopped,
)
from wraft.core.memory import MemoryNetwork, MemoryStorage, MemoryTransport


class CountingTransport(MemoryTransport):
    """Counts how often it was stopped, and can refuse to start."""

    def __init__(self) -> None:
        super().__init__(MemoryNetwork(), 1024 * 1024)
        self.refuses = False
        self.stopped = 0

    async def start(
        self,
        node_id: NodeId,
        deliver: Callable[[NodeId, bytes], None],
        peers_changed: Callable[[frozenset[NodeId]], None],
    ) -> None:
        if self.refuses:
            raise OSError("no network")
        await super().start(node_id, deliver, peers_changed)

    async def stop(self) -> None:
        await anyio.lowlevel.checkpoint()
        self.stopped += 1
        await super().stop()


def counted() -> tuple[SlowStorage, CountingTransport, Member]:
    """Make a node whose storage and transport count how often they are closed."""
    storage, transport = SlowStorage(), CountingTransport()
    node: Member = Node(KeyValue(), node_id=A, storage=storage, transport=transport, bootstrap=True)
    return storage, transport, node


@pytest.fixture(autouse=True)
async def no_task_is_left() -> AsyncIterator[None]:
    yield
    assert [task for task in asyncio.all_tasks() if "TestRunner" not in repr(task)] == []


# --- constructor --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "arguments,error",
    [
        ({"node_id": ""}, "node_id is '', but must be a non-empty string"),
        ({"storage": None}, "a node with a transport also needs a storage"),
        ({"transport": MemoryNetwork}, "but must be an object with start, send, stop"),
        ({"config": {}}, "config is {}, but must be a Config"),
        ({"bootstrap": "yes"}, "bootstrap is 'yes', but must be True or False"),
        ({"snapshot_on_exit": "no"}, "snapshot_on_exit is 'no', but must be True, False or None"),
        ({"queue": 5}, "queue is 5, but must be an object with items"),
        ({"environment": {}}, "environment is {}, but must be an Environment"),
    ],
)
async def test_wrong_arguments_are_refused(arguments: dict[str, Any], error: str) -> None:
    right: dict[str, Any] = {
        "node_id": A,
        "storage": MemoryStorage(),
        "transport": MemoryNetwork().transport(),
    }
    with pytest.raises(InvalidConfig, match=error):
        Node(KeyValue(), **(right | arguments))


@pytest.mark.parametrize("name", ["rng", "clock", "wall_clock", "applying"])
async def test_a_wrong_environment_is_refused(name: str) -> None:
    arguments: dict[str, Any] = {name: 5}
    with pytest.raises(InvalidConfig, match=f"{name} is 5, but must be a"):
        Environment(**arguments)


@pytest.mark.parametrize(
    "config,largest",
    [
        (Config(), 256 * 1024),
        (Config(max_append_bytes=512 * 1024), 512 * 1024),
    ],
)
async def test_the_transport_must_carry_the_largest_message(config: Config, largest: int) -> None:
    def make(max_payload: int) -> None:
        transport = MemoryNetwork().transport(max_payload=max_payload)
        Node(KeyValue(), node_id=A, storage=MemoryStorage(), transport=transport, config=config)

    needed = largest + 16 * 1024
    make(needed)
    with pytest.raises(InvalidConfig, match=f"must be at least {needed}"):
        make(needed - 1)


# --- start --------------------------------------------------------------------------------------


async def test_a_restarted_cluster_has_its_state_and_accepts_commands() -> None:
    storages = [MemoryStorage() for _ in range(3)]
    async with three(storages) as members:
        for number in range(9):
            await members[number % 3].propose(KeyValue.put(str(number), "before"))
    async with three(storages) as members:
        await members[1].propose(KeyValue.put("k", "after"))
        expected = {str(number): "before" for number in range(9)} | {"k": "after"}
        await eventually(lambda: all(items(node) == expected for node in members))


async def test_a_journal_that_cannot_be_used_prevents_the_start() -> None:
    storage, network = MemoryStorage(), MemoryNetwork()
    storage.records = [b"damaged", b""]
    with pytest.raises(JournalDamaged):
        await member(storage=storage, network=network).__aenter__()
    errors: list[object] = []
    storage.append(b"", errors.append)
    assert "not open" in str(errors)
    async with member(network=network) as node:
        assert node.status().error is None


async def test_if_the_transport_does_not_start_everything_is_closed() -> None:
    storage, transport, node = counted()
    transport.refuses = True
    with pytest.raises(OSError, match="no network"):
        await node.__aenter__()
    assert (storage.closed, transport.stopped) == (1, 1)


async def test_if_the_transport_fails_after_its_first_callback_the_member_halts(
    caplog: pytest.LogCaptureFixture,
) -> None:
    class LateFailure(MemoryTransport):
        async def start(
            self,
            node_id: NodeId,
            deliver: Callable[[NodeId, bytes], None],
            peers_changed: Callable[[frozenset[NodeId]], None],
        ) -> None:
            await super().start(node_id, deliver, peers_changed)
            peers_changed(frozenset([B]))
            await eventually(lambda: node.status().role is Role.LEADER)
            raise OSError("no network")

    transport = LateFailure(MemoryNetwork(), 1024 * 1024)
    node: Member = Node(
        KeyValue(), node_id=A, storage=MemoryStorage(), transport=transport, bootstrap=True
    )
    with pytest.raises(OSError, match="no network"):
        await node.__aenter__()
    assert node.status().error == "this node was stopped"
    assert caplog.records == []


async def test_a_cancelled_start_closes_the_storage() -> None:
    storage, transport, node = counted()
    pending: list[object] = []
    storage.append = lambda _, done, **__: pending.append(done)  # type: ignore[method-assign]
    with anyio.move_on_after(0.001) as scope:
        await node.__aenter__()
    assert scope.cancelled_caught
    assert (storage.closed, transport.stopped) == (1, 0)


async def test_a_node_starts_only_once() -> None:
    storage, transport, node = counted()
    with pytest.raises(Stopped, match="not started: use it in an async with block"):
        node.status()
    async with node:
        with pytest.raises(Stopped, match="create a new one, with a new state"):
            await node.__aenter__()
        await node.propose(KeyValue.put("k", "1"))
    with pytest.raises(Stopped, match="create a new one, with a new state"):
        await node.__aenter__()
    assert (storage.closed, transport.stopped) == (1, 1)


# --- stop ---------------------------------------------------------------------------------------


async def test_a_stopped_node_shows_its_state_and_accepts_nothing() -> None:
    storage, transport, node = counted()
    async with node:
        await node.propose(KeyValue.put("k", "1"))
    assert (storage.closed, transport.stopped) == (1, 1)
    assert node.status().error == "this node was stopped"
    assert items(node) == {"k": "1"}
    with pytest.raises(Stopped, match="cannot propose"):
        await node.propose(KeyValue.put("k", "2"))


async def test_errors_in_the_block_are_raised_unchanged() -> None:
    storage, transport, node = counted()
    with pytest.raises(ValueError, match="in the block"):
        async with node:
            raise ValueError("in the block")
    assert (storage.closed, transport.stopped) == (1, 1)


async def test_a_cancelled_node_is_closed() -> None:
    storage, transport, node = counted()
    with anyio.CancelScope() as scope:
        async with node:
            await eventually(lambda: node.status().role is Role.LEADER)
            scope.cancel()
            await anyio.sleep_forever()
    assert scope.cancelled_caught
    assert (storage.closed, transport.stopped) == (1, 1)


async def test_a_task_that_is_cancelled_again_and_again_closes_its_node() -> None:
    storage, transport, node = counted()
    started = asyncio.Event()

    async def run() -> None:
        async with node:
            started.set()
            await asyncio.sleep(1000)

    task = asyncio.ensure_future(run())
    await started.wait()
    while not task.done():
        task.cancel()
        await asyncio.sleep(0)
    assert task.cancelled()
    assert (storage.closed, transport.stopped) == (1, 1)


# --- storage ------------------------------------------------------------------------------------


async def test_the_only_member_shows_its_data_if_it_starts_with_a_full_storage() -> None:
    storage = MemoryStorage()
    async with member(bootstrap=True, storage=storage) as node:
        await node.propose(KeyValue.put("k", "v"))
    storage.quota = 0
    async with member(storage=storage) as node:
        assert "refused a write" in str(node.status().error)
        assert items(node) == {"k": "v"}


async def test_the_only_member_continues_after_a_loss_and_warns(
    caplog: pytest.LogCaptureFixture,
) -> None:
    storage = LossyStorage()
    async with member(bootstrap=True, storage=storage) as node:
        await node.propose(KeyValue.put("k", "v"))
    storage.lose(kept=3)
    with caplog.at_level(logging.WARNING, logger="wraft.core"):
        async with member(storage=storage) as node:
            assert (items(node), node.status().role) == ({}, Role.LEADER)
    assert "may have lost its newest records" in caplog.text


async def test_a_member_of_three_recovers_after_a_loss() -> None:
    storage, network = LossyStorage(), MemoryNetwork()
    recovering: list[bool] = []
    async with three([MemoryStorage(), MemoryStorage(), storage], network) as members:
        await members[0].propose(KeyValue.put("k", "v"))
        await members[2].__aexit__(None, None, None)
        storage.lose(kept=0)
        back = member(C, storage=storage, network=network)
        back.observe_status(lambda status: recovering.append(status.recovering))
        async with back:
            await eventually(lambda: items(back) == {"k": "v"})
            await eventually(lambda: not back.status().recovering)
    assert (recovering[0], recovering[-1]) == (True, False)


async def test_a_failed_start_does_not_hide_a_loss() -> None:
    storage, transport = LossyStorage(), CountingTransport()
    storage.unclean_shutdown = transport.refuses = True
    node: Member = Node(KeyValue(), node_id=A, storage=storage, transport=transport)
    with pytest.raises(OSError, match="no network"):
        await node.__aenter__()
    assert storage.unclean_shutdown


# --- observers ----------------------------------------------------------------------------------


async def test_observers_are_called_until_they_are_removed() -> None:
    calls: list[str] = []
    node = member(bootstrap=True)
    removals = [
        node.observe_applied(lambda _command, _result: calls.append("applied")),
        node.observe_state(lambda: calls.append("state")),
        node.observe_status(lambda _status: calls.append("status")),
        node.observe_events(lambda _event: calls.append("event")),
    ]
    async with node:
        await node.propose(KeyValue.put("k", "1"))
        assert set(calls) == {"applied", "state", "status", "event"}
        for remove in removals:
            remove()
        calls.clear()
        await node.propose(KeyValue.put("k", "2"))
    assert calls == []
